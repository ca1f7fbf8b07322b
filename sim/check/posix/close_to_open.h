#pragma once
// The times of changes and of reads, and the rule of close-to-open that the models of this folder
// share (README.md). Times are those of the run, and no two are equal. Plain values.

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace dogfs::sim::posix {

// Identifies one incarnation of a mount. 0 stands for a client that is not a mount.
using MountId = uint32_t;

struct ChangeTimes {
  MountId mount = 0;
  Instant began;
  Instant returned = kNever;  // when the call returned success
  // When a later fsync or close succeeded. Without one, the change may apply at any time, or never.
  Instant confirmed = kNever;

  bool is_confirmed() const { return confirmed != kNever; }
  bool precedes(const ChangeTimes& later) const {
    return confirmed < later.began ||
           (mount != 0 && mount == later.mount && is_confirmed() && returned < later.began);
  }
};

struct ReadTimes {
  MountId mount = 0;
  Instant fresh_from;  // when the reader began its open or requested its lock
  Instant began = {};
  Instant ended = {};

  bool may_see(const ChangeTimes& change) const { return change.began < ended; }
  // Whether the read must see this change or a later change.
  bool must_see(const ChangeTimes& change) const {
    return change.confirmed < fresh_from || (mount != 0 && mount == change.mount &&
                                             change.is_confirmed() && change.returned < began);
  }
};

// Returns the changes whose value the read may return. All `changes` are to one value, and have a
// member `times`. Null stands for the initial value.
template <class Change>
std::vector<const Change*> visible_changes(const std::vector<const Change*>& changes,
                                           const ReadTimes& read) {
  std::vector<const Change*> binding;
  for (const Change* change : changes)
    if (read.must_see(change->times)) binding.push_back(change);
  std::vector<const Change*> visible;
  if (binding.empty()) visible.push_back(nullptr);
  for (const Change* change : changes) {
    const auto hides = [&](const Change* other) { return change->times.precedes(other->times); };
    if (read.may_see(change->times) && std::none_of(binding.rbegin(), binding.rend(), hides))
      visible.push_back(change);
  }
  return visible;
}

// Describes a read for reports, as in "mount 3, fresh from 2.104 s".
std::string describe(const ReadTimes& read);
// Describes a change for reports, as in "mount 2 at 1.870 s, confirmed at 1.902 s".
std::string describe(const ChangeTimes& change);
std::string in_seconds(Instant when);

}  // namespace dogfs::sim::posix
