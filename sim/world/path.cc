#include "sim/world/path.h"

#include <algorithm>

namespace dogfs::sim {
namespace {

constexpr Duration kWindowMattersFrom = 1ms;
constexpr Duration kUsableDelayMax = 100ms;
constexpr size_t kIpAndTcpHeaderBytes = 52;
constexpr size_t kFrameHeaderBytes = kIpAndTcpHeaderBytes + 14;
constexpr size_t kQueuedPacketsMin = 10;  // the minimum queue depth at any bandwidth

}  // namespace

std::optional<Instant> Bottleneck::pass(size_t bytes, Instant now) {
  const auto time_of = [this](size_t payload) {
    const size_t framed = payload + packets_in(payload) * kFrameHeaderBytes;
    return Duration(framed * 1'000'000'000 / bytes_per_second);
  };
  const Instant turn = std::max(busy_until, now);
  const Duration depth = std::max(queue, time_of(kQueuedPacketsMin * kPacketBytes));
  // Only the first packet must fit, or else a long segment would never get into a busy queue.
  if (turn - now + time_of(std::min(bytes, kPacketBytes)) > depth) return std::nullopt;
  busy_until = turn + time_of(bytes);
  return busy_until;
}

bool Path::needs_window() const {
  return from->up.bytes_per_second > 0 || to->down.bytes_per_second > 0 || trunk != nullptr ||
         !trouble.bottlenecks.empty() || latency() >= kWindowMattersFrom;
}

Path::Queues Path::queues() const {
  Queues all;
  const auto add = [&all](Bottleneck* queue) {
    if (queue != nullptr && queue->bytes_per_second > 0) all.push_back(queue);
  };
  add(&from->up);
  add(trunk.get());
  for (const auto& bottleneck : trouble.bottlenecks) add(bottleneck.get());
  add(&to->down);
  return all;
}

Duration Path::backlog(Instant now) const {
  Duration wait{};
  for (const Bottleneck* queue : queues()) wait += std::max(queue->busy_until, now) - now;
  return wait;
}

bool Path::is_impaired() const {
  return blocked || extra > kUsableDelayMax || !trouble.bottlenecks.empty() ||
         (trouble.lost_per_million | trouble.changed_per_million | trouble.packet_bytes_max) != 0;
}

bool Path::drops_for_size(size_t bytes) const {
  return trouble.packet_bytes_max > 0 &&
         std::min(bytes, kPacketBytes) + kIpAndTcpHeaderBytes > trouble.packet_bytes_max;
}

}  // namespace dogfs::sim
