#pragma once
// MountClock: the time that a mount gives to written files. It is the machine's time, unless that
// is behind the timestamps in the cluster's replies: lifecycle rules would expire such files early.
// Owned by MountParts; one thread.

#include <optional>

#include "core/base/time.h"
#include "core/env/env.h"

namespace dogfs::mount {

class MountClock {
 public:
  explicit MountClock(Env& env) : env_(env) {}

  // Records the timestamp of a reply that has just come. After an outage it may be old.
  void hear(WallTime date, Instant asked) {
    if (date == WallTime() || (env_.now() - asked > kTolerance && date < cluster_now())) return;
    date_ = date;
    heard_ = env_.now();
  }

  WallTime now() const {
    const WallTime own = env_.wall_now();
    if (!heard_) return own;
    const Duration behind(cluster_now().nanoseconds - own.nanoseconds);
    const Duration drift = (env_.now() - *heard_) / 100;
    // A change must be dated later than the answer before it, even if no time has passed since.
    return behind > kTolerance + drift ? WallTime{cluster_now().nanoseconds + 1} : own;
  }

 private:
  static constexpr Duration kTolerance = 2s;

  WallTime cluster_now() const {
    return heard_ ? WallTime{date_.nanoseconds + (env_.now() - *heard_).count()} : WallTime();
  }

  Env& env_;
  WallTime date_;
  std::optional<Instant> heard_;
};

}  // namespace dogfs::mount
