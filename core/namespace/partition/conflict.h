#pragma once
// Conflict: why an operation cannot continue in this metadata group now. A RowGuard throws it from
// within a read or a write. README.md says why it is an exception and not a Result.

#include <optional>
#include <tuple>
#include <vector>

#include "core/namespace/api/operations/groups.h"
#include "core/namespace/store/groups/group_rows.h"

namespace dogfs::metadata {

// A lock that a transaction needs in each metadata group that overlaps `slots`.
struct WantedLock {
  enum class Kind : uint8_t {
    kRows,   // a shared lock on the first few rows in `keys`
    kScan,   // a shared lock on a page of the rows in `keys`, and their subtrees
    kWrite,  // an exclusive lock on `keys`
    kSum,    // the usage total of `directory`
    kAll,    // a shared lock on the whole group; no row is sent
  };
  SlotRange slots;
  Kind kind = Kind::kRows;
  KeyInterval keys = {};
  InodeId directory = {};
  auto fields(this auto& self) {
    return std::tie(self.slots, self.kind, self.keys, self.directory);
  }
};
constexpr std::pair<WantedLock::Kind, WantedLock::Kind> choices(WantedLock::Kind) {
  return {WantedLock::Kind::kRows, WantedLock::Kind::kAll};
}

// The intent lock that a writer takes to change the directory's usage total (key::intent).
inline WantedLock intent_lock_of(SlotRange slots, InodeId directory) {
  return {slots, WantedLock::Kind::kRows, KeyInterval::of(key::intent(directory))};
}

struct Conflict {
  bool locked = false;  // true: a transaction holds a lock; false: other groups' rows are needed
  std::optional<Elsewhere> elsewhere = {};  // redirects the operation to another metadata group
  std::vector<WantedLock> wants = {};
  bool changed = false;  // a row changed after the read point of a multi-group read
};

[[noreturn]] void throw_conflict(Conflict conflict);

// Runs `work`, and returns the Conflict that it throws, or nothing if `work` completed.
template <class Work>
std::optional<Conflict> catch_conflict(Work&& work) {
  try {
    work();
    return std::nullopt;
  } catch (Conflict& conflict) {
    return std::move(conflict);
  }
}

}  // namespace dogfs::metadata
