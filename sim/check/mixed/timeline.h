#pragma once
// Timeline: the values that a setting may have had, inferred only from the operator's requests and
// their answers. A request that was never confirmed may take effect at any later time, or never.
// Pure.

#include <algorithm>
#include <cstdint>
#include <deque>

#include "core/base/time.h"

namespace dogfs::sim::mixed {

struct Interval {
  Instant from;
  Instant until;
};

class Timeline {
 public:
  struct Change {
    uint64_t value = 0;
    Instant began;  // kNever if the request was refused
    Instant confirmed = kNever;
  };
  struct Bounds {
    uint64_t least = UINT64_MAX;
    uint64_t most = 0;
  };

  explicit Timeline(uint64_t first) : changes_{{first, Instant(), Instant()}} {}

  // Records a request to set `value`. The returned reference stays valid.
  Change& begin(uint64_t value, Instant now) { return changes_.emplace_back(Change{value, now}); }

  Bounds during(Interval time) const {
    Instant replaced_before;
    for (const Change& change : changes_)
      if (change.confirmed < time.from) replaced_before = std::max(replaced_before, change.began);
    Bounds bounds;
    for (const Change& change : changes_) {
      if (change.began == kNever || change.began > time.until || change.confirmed < replaced_before)
        continue;
      bounds = {std::min(bounds.least, change.value), std::max(bounds.most, change.value)};
    }
    return bounds;
  }

  // Whether a request for `value` may have taken effect within `time`.
  bool may_become(uint64_t value, Interval time) const {
    return std::ranges::any_of(changes_, [&](const Change& change) {
      return change.value == value && change.began <= time.until && change.confirmed >= time.from;
    });
  }

 private:
  std::deque<Change> changes_;
};

}  // namespace dogfs::sim::mixed
