#pragma once
// The stamps that order the names in the trash, and the number of names that one log entry may
// remove. Both depend on whether the cluster has one log or several.

#include <optional>
#include <string_view>
#include <vector>

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

inline constexpr std::string_view kTrashName = ".trash";
inline constexpr size_t kClockDigits = 12;
inline constexpr std::string_view kHex = "0123456789abcdef";

struct TrashStamp {
  uint64_t clock = 0;
  uint64_t index = 0;
};

// The trash clock at the removal, read from a name in the trash. Nothing if the name has no stamp.
std::optional<uint64_t> clock_of(std::string_view name);
// The stamp for a file or a directory that the log entry at `index` moves into the trash. `order`
// is that log entry's position among the entries of all groups.
TrashStamp next_trash_stamp(Tables& tables, LogIndex index, uint64_t order, InodeId trash,
                            InodeId removed);
// The clock for this group's new stamps. raise_stamp_clock() advances it to another group's clock.
uint64_t stamp_clock(const Tables& tables);
void raise_stamp_clock(Tables& tables, uint64_t clock);

// For the root group: the trash is on, but the groups do not have their parts of it yet.
bool trash_needs_spreading(const Tables& tables);
void spread_trash(Tables& tables, InodeId trash);

// The first entry after `after` among those that this group expires.
std::optional<NamedDentry> next_to_expire(const Tables& tables, InodeId trash,
                                          std::string_view after);
// How many of the expired trash entries `due` one log entry may remove.
size_t trash_step(const Tables& tables, const std::vector<NamedDentry>& due);

}  // namespace dogfs::metadata
