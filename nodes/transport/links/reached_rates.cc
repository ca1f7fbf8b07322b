#include "nodes/transport/links/reached_rates.h"

#include <algorithm>
#include <vector>

#include "nodes/transport/links/link_rules.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kProbeRest = 1min;

}  // namespace

// No byte of the transfer moves during its handshake, or in one of its round trips.
void ReachedRates::note(NodeId server, const rpc::LinkEstimate& link, const Transfer& transfer) {
  const Duration time = transfer.ended - std::max(transfer.begun, link.connected);
  const uint64_t rate =
      rate_of(transfer.link_bytes, std::max(time - link.round_trip_min, time / 2));
  samples_[server] = {rate, transfer.ended};
  if (has_spare_capacity(probed_.rate, rate)) probed_.at = Instant::min();
}

OtherServers ReachedRates::among(std::span<const Server> servers, Instant since) const {
  std::vector<uint64_t> rates;
  std::vector<Duration> round_trips;
  for (const Server& server : servers) {
    if (server.round_trip > Duration()) round_trips.push_back(server.round_trip);
    const auto sample = samples_.find(server.node);
    if (sample == samples_.end() || sample->second.at < since) continue;
    // The rate of a busy connection is more recent, and shows a link that has narrowed since.
    const uint64_t all_alike = server.connection_rate * (servers.size() + 1);
    rates.push_back(std::min(sample->second.rate, all_alike == 0 ? UINT64_MAX : all_alike));
  }
  std::ranges::sort(rates);
  std::ranges::sort(round_trips);
  // Of two servers the better one counts, since the other may be slow, too.
  return {rates.empty() ? 0 : rates[rates.size() / 2],
          round_trips.empty() ? Duration() : round_trips[(round_trips.size() - 1) / 2]};
}

bool ReachedRates::take_probe_turn(uint64_t link_rate, Instant now) {
  if (now < probed_.at + kProbeRest && !has_spare_capacity(link_rate, probed_.rate)) return false;
  probed_ = {link_rate, now};
  return true;
}

}  // namespace dogfs::nodes
