#include "sim/run/faults/link_faults.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {

std::function<void()> LinkFaults::begin(const Fault& fault, Host& host, std::vector<Host*> peers) {
  std::erase(peers, &host);
  if (peers.empty()) return {};
  world_.trace().act(host.name(), "has trouble with its network: {}", fault_in_words(fault));
  const auto active =
      active_.insert(active_.end(), {.kind = fault.kind, .amount = fault.amount, .ways = {}});
  const auto in = std::make_shared<Bottleneck>(Bottleneck{.bytes_per_second = fault.amount});
  const auto out = std::make_shared<Bottleneck>(*in);
  // A change wakes connections, so its order must not depend on the hosts' memory addresses.
  std::vector<DirectedLink> ways;
  for (const Host* peer : peers) {
    if (fault.direction != Direction::kOut) active->ways[ways.emplace_back(peer, &host)] = in;
    if (fault.direction != Direction::kIn) active->ways[ways.emplace_back(&host, peer)] = out;
  }
  for (const DirectedLink& way : ways) apply(way);
  return [this, active, ways] {
    active_.erase(active);
    for (const DirectedLink& way : ways) apply(way);
  };
}

void LinkFaults::apply(const DirectedLink& way) {
  std::map<FaultKind, uint64_t> worst;
  LinkImpairment trouble;
  for (const Active& active : active_) {
    const auto found = active.ways.find(way);
    if (found == active.ways.end()) continue;
    worst[active.kind] = std::max(worst[active.kind], active.amount);
    if (active.kind == FaultKind::kMtu &&
        (trouble.packet_bytes_max == 0 || active.amount < trouble.packet_bytes_max))
      trouble.packet_bytes_max = static_cast<uint32_t>(active.amount);
    if (active.kind == FaultKind::kBandwidth) trouble.bottlenecks.push_back(found->second);
  }
  trouble.lost_per_million = static_cast<uint32_t>(worst[FaultKind::kPacketLoss]);
  trouble.changed_per_million = static_cast<uint32_t>(worst[FaultKind::kCorruption]);
  world_.fabric().clog(*way.first, *way.second, std::chrono::milliseconds(worst[FaultKind::kClog]));
  world_.fabric().set_trouble(*way.first, *way.second, std::move(trouble));
}

}  // namespace dogfs::sim
