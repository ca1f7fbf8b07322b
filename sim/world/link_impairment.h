#pragma once
// LinkImpairment: the impairments of a directed link, short of a partition. A Connection shows them
// as TCP would: a lost packet as a delay, low bandwidth as a queue, a changed byte as a changed
// byte.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/time.h"

namespace dogfs::sim {

// The payload of one TCP segment on Ethernet.
inline constexpr size_t kPacketBytes = 1448;
// Linux's minimum retransmission timeout. It doubles with each retransmission.
inline constexpr Duration kRetransmitAfter = std::chrono::milliseconds(200);
inline constexpr uint32_t kDoublingsMax = 9;
inline constexpr Duration kUsualQueue = std::chrono::milliseconds(100);

inline size_t packets_in(size_t bytes) {
  return std::max<size_t>(1, (bytes + kPacketBytes - 1) / kPacketBytes);
}

// A limit of bandwidth, with one first-in, first-out queue for all paths that share it.
struct Bottleneck {
  // Queues `bytes` plus headers, and returns when they will have passed. Nothing if it is full.
  std::optional<Instant> pass(size_t bytes, Instant now);

  uint64_t bytes_per_second = 0;
  Duration queue = kUsualQueue;  // packets that would take longer are dropped
  Instant busy_until{};
};

struct LinkImpairment {
  uint32_t lost_per_million = 0;     // packets lost per million
  uint32_t changed_per_million = 0;  // packets with a changed byte that TCP's checksum misses
  std::vector<std::shared_ptr<Bottleneck>> bottlenecks{};
  uint32_t packet_bytes_max = 0;  // the MTU (a full packet has 1500 bytes); 0: no limit
};

}  // namespace dogfs::sim
