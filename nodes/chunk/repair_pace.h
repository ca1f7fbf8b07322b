#pragma once
// RepairPace: how fast a chunk server repairs and moves blocks: all of them together at most so
// many bytes a second, and while clients are served here, each with pauses that are longer than its
// work. Owned by the Rebuilder; one thread.

#include <algorithm>

#include "core/base/time.h"
#include "core/env/env.h"
#include "nodes/chunk/client_activity.h"

namespace dogfs::nodes {

class RepairPace {
 public:
  RepairPace(Env& env, const ClientActivity& clients, uint64_t bytes_per_second)
      : env_(env), clients_(clients), bytes_per_second_(std::max<uint64_t>(1, bytes_per_second)) {}

  uint64_t bytes_per_second() const { return bytes_per_second_; }
  // Before so many bytes are read.
  Task<> wait(uint64_t bytes) {
    const auto takes = std::chrono::nanoseconds(bytes * 1'000'000'000 / bytes_per_second_);
    const Instant begin = std::max(next_, env_.now());
    next_ = begin + takes;
    if (begin > env_.now()) co_await env_.sleep_until(begin);
  }
  // Behind work that took so long.
  Task<> give_way(Duration worked) {
    if (!hurried_ && clients_.recent())
      co_await env_.sleep(std::min<Duration>(kGiveWay * worked, kGiveWayMax));
  }
  // While blocks without a margin are repaired, only the limit holds.
  void hurry(bool hurried) { hurried_ = hurried; }

 private:
  static constexpr int kGiveWay = 8;
  static constexpr Duration kGiveWayMax = std::chrono::milliseconds(500);

  Env& env_;
  const ClientActivity& clients_;
  const uint64_t bytes_per_second_;
  Instant next_{};
  bool hurried_ = false;
};

}  // namespace dogfs::nodes
