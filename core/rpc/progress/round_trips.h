#pragma once
// RoundTrips: the samples behind the round trips of a LinkEstimate. Both figures are minima,
// because a paused process or a lost packet spoils single samples. Pure; part of a PeerDetector.

#include <algorithm>
#include <utility>

#include "core/base/time.h"

namespace dogfs::rpc {

class RoundTrips {
 public:
  void add(Duration sample, Instant now) {
    sample = std::max(sample, Duration(1));
    if (last_ == Duration()) last_ = least_ = sample;
    before_last_ = std::exchange(last_, sample);
    if (now >= period_ends_) {
      least_before_ = std::exchange(least_, sample);
      period_ends_ = now + kPeriod;
    }
    least_ = std::min(least_, sample);
  }

  // The recent and the minimum round trip. Both are zero before the first sample.
  Duration recent() const { return std::min(last_, before_last_); }
  Duration least() const { return std::min(least_, least_before_); }

 private:
  static constexpr Duration kPeriod = 1min;

  Duration last_{};
  Duration before_last_{};
  Duration least_{};         // the shortest sample of the current period
  Duration least_before_{};  // the shortest sample of the previous period
  Instant period_ends_ = Instant::min();
};

}  // namespace dogfs::rpc
