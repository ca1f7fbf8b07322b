#include "nodes/transport/links/pace.h"

#include <algorithm>
#include <utility>

#include "core/rpc/waits.h"

namespace dogfs::nodes {

// A slow server's round trip may include its own queue, so that of the others counts if it is less.
Duration Pace::period(Duration least, Duration round_trip, const OtherServers& others) {
  const Duration distance = distance_allowance(std::min(round_trip, others.round_trip));
  return least + std::max(distance, round_trip) +
         std::min(rpc::stall_allowance(others.reached_rate), waits::kHedge);
}

void Pace::update(Instant now, Bytes bytes, Duration period) {
  if (now - since_ < period) return;
  if (bytes.own <= before_.own) {
    // A stall says nothing of the server, but the link may have emptied meanwhile.
    if (earlier_rates_) earlier_rates_->link = rate_of(bytes.link - before_.link, now - since_);
    return;
  }
  const Duration time = now - std::exchange(since_, now);
  const Bytes rates{rate_of(bytes.own - before_.own, time),
                    rate_of(bytes.link - before_.link, time)};
  earlier_rates_ = std::exchange(latest_rates_, rates);
  before_ = bytes;
  const bool has_fallen = has_spare_capacity(rates.own, best_rate_);
  if (has_fallen) slowed_down_ = now;
  if (has_fallen || rates.own > best_rate_) best_rate_ = rates.own;
}

std::optional<Straggler> Pace::steady(uint64_t bytes_left) const {
  if (!earlier_rates_ || !latest_rates_ || latest_rates_->own > earlier_rates_->own * 5 / 4)
    return std::nullopt;
  return Straggler{.bytes_left = bytes_left,
                   .rate = std::max(earlier_rates_->own, latest_rates_->own),
                   .link_rate = std::max(earlier_rates_->link, latest_rates_->link)};
}

std::optional<Straggler> Pace::latest(uint64_t bytes_left) const {
  if (!latest_rates_) return std::nullopt;
  return Straggler{bytes_left, latest_rates_->own, latest_rates_->link};
}

}  // namespace dogfs::nodes
