#pragma once
// Backoff: the pauses between the attempts of one operation. They double from a first pause up to a
// longest pause. A plain value: the caller sleeps, and decides when to give up.

#include <cstdint>

#include "core/base/random.h"
#include "core/base/time.h"

namespace dogfs {

class Backoff {
 public:
  constexpr Backoff(Duration first, Duration longest) : first_(first), longest_(longest) {}

  // Returns the delay after `pauses` earlier retries, for a caller that counts retries itself.
  constexpr Duration after(uint64_t pauses) const {
    if (pauses >= 63 || first_.count() > longest_.count() >> pauses) return longest_;
    return first_ * (int64_t{1} << pauses);
  }
  constexpr Duration next() { return after(pauses_++); }
  // The number of calls of next() since the last reset().
  constexpr uint64_t pauses() const { return pauses_; }
  constexpr void reset() { pauses_ = 0; }

 private:
  Duration first_;
  Duration longest_;
  uint64_t pauses_ = 0;
};

// Returns a random 50 to 100% of `pause`, so that callers that failed together retry apart.
inline Duration with_jitter(Duration pause, Random& random) {
  const auto half = static_cast<uint64_t>(pause.count()) / 2;
  return Duration(random.between(half, 2 * half));
}

}  // namespace dogfs
