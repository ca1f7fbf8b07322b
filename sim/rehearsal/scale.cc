#include "sim/rehearsal/scale.h"

#include <algorithm>

namespace dogfs::sim {
namespace {

constexpr double kStepSeconds = 10;
constexpr Duration kSimulatedWaitMax = 12s;
constexpr double kBytesMax = 0x1p56;

// Returns the step's duration if the busiest server worked without a pause.
double ideal_seconds(const Rehearsal& rehearsal) {
  double staying = 0;  // the remaining servers' throughput, in bytes per second
  double lost = 0;
  double held = 0;
  double seconds = 0;
  for (const Rehearsal::Server& server : rehearsal.servers) {
    held += static_cast<double>(server.shard_bytes);
    if (server.fate == Rehearsal::Fate::kLost) lost += static_cast<double>(server.shard_bytes);
    if (server.fate == Rehearsal::Fate::kStays)
      staying += static_cast<double>(server.bytes_per_second);
  }
  for (const Rehearsal::Server& server : rehearsal.servers) {
    const double bytes = server.fate == Rehearsal::Fate::kAdded
                             ? held / static_cast<double>(rehearsal.servers.size())
                             : static_cast<double>(server.shard_bytes);
    if (server.fate == Rehearsal::Fate::kDrained || server.fate == Rehearsal::Fate::kAdded)
      seconds = std::max(seconds, bytes / static_cast<double>(server.bytes_per_second));
  }
  if (staying == 0) return seconds;
  return std::max(seconds, lost * (rehearsal.policy.data_shards() + 1) / staying);
}

}  // namespace

Scale::Scale(const Rehearsal& rehearsal)
    : time(std::max(1.0, ideal_seconds(rehearsal) / kStepSeconds)),
      loses_(std::ranges::count(rehearsal.servers, Rehearsal::Fate::kLost,
                                &Rehearsal::Server::fate) > 0) {
  const uint64_t servers = rehearsal.servers.size();
  const uint64_t shards = servers * std::clamp<uint64_t>(6000 / servers, 24, 100);
  blocks = std::max<uint64_t>(1, shards / rehearsal.policy.width());
  double held = 0;
  for (const Rehearsal::Server& server : rehearsal.servers)
    held += static_cast<double>(server.shard_bytes);
  data = held / static_cast<double>(shards * kShardBytes);
  rebuild_after =
      std::min(kSimulatedWaitMax, std::chrono::round<Duration>(rehearsal.rebuild_after / time));
  wait_left_out_ = rehearsal.rebuild_after - std::chrono::round<Duration>(rebuild_after * time);
}

uint64_t Scale::simulated_bytes(uint64_t real_bytes) const {
  return static_cast<uint64_t>(std::min(kBytesMax, static_cast<double>(real_bytes) / data));
}

uint64_t Scale::simulated_rate(uint64_t real_bytes_per_second) const {
  const double rate = static_cast<double>(real_bytes_per_second) * time / data;
  return static_cast<uint64_t>(std::clamp(rate, 1.0, kBytesMax));
}

Duration Scale::real_time(Duration simulated) const {
  constexpr double kNanosecondsMax = 0x1p62;
  const Duration unscaled = loses_ ? std::min(simulated, kDeadAfter) : 0s;
  const bool waited = loses_ && simulated > kDeadAfter + rebuild_after;
  const double scaled = static_cast<double>((simulated - unscaled).count()) * time;
  return unscaled + Duration(static_cast<int64_t>(std::min(scaled, kNanosecondsMax))) +
         (waited ? wait_left_out_ : 0s);
}

}  // namespace dogfs::sim
