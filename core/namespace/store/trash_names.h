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
// is that log entry's position among the entries of all metadata groups.
TrashStamp next_trash_stamp(Tables& tables, LogIndex index, uint64_t order, InodeId trash,
                            InodeId removed);
// The timestamp for this metadata group's new trash entries. raise_stamp_clock() advances it.
uint64_t stamp_clock(const Tables& tables);
void raise_stamp_clock(Tables& tables, uint64_t clock);

// For the root group: whether the trash is on, but not yet partitioned among the metadata groups.
bool trash_needs_spreading(const Tables& tables);
void spread_trash(Tables& tables, InodeId trash);

// The next trash entry after `after` that this metadata group is responsible for expiring.
std::optional<NamedDentry> next_to_expire(const Tables& tables, InodeId trash,
                                          std::string_view after);
// How many of the expired trash entries `due` one log entry may remove.
size_t trash_step(const Tables& tables, const std::vector<NamedDentry>& due);

}  // namespace dogfs::metadata
