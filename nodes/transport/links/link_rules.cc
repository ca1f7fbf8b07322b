#include "nodes/transport/links/link_rules.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

// A link counts as full from this share of the rate that it has reached. One connection alone may
// get only half of a link, and a server that is excused at this share costs less than three times.
constexpr uint64_t kFullLinkPercent = 40;
constexpr uint64_t kUnmeasurableRate = 16 * limits::kGiB;
// The round trips to start a transfer: three for handshakes, seven for slow start to reach 1 MiB.
constexpr int kRoundTripsOfStart = 10;

Duration time_for(uint64_t bytes, uint64_t rate) {
  return 1us * static_cast<int64_t>(bytes * 1'000'000 / std::max<uint64_t>(rate, 1));
}

}  // namespace

bool is_detour_quicker(const Straggler& straggler, const Detour& detour) {
  return has_spare_capacity(straggler.link_rate, detour.reached_rate) &&
         detour.delay + time_for(detour.bytes, detour.reached_rate) <
             time_for(straggler.bytes_left, straggler.rate);
}

bool has_spare_capacity(uint64_t rate, uint64_t reached_rate) {
  return rate * 100 < reached_rate * kFullLinkPercent;
}

uint64_t bytes_left_of(uint64_t length, uint64_t carried) {
  return std::max(length, carried) - std::min(length, carried);
}

uint64_t reported_bytes(uint64_t rate, Duration time, Duration look_interval) {
  // On a narrow link, the server reports only when a record of TLS is whole.
  constexpr uint64_t kRecordsBytes = 32 * limits::kKiB;
  return std::min(bytes_within(time, rate), bytes_within(look_interval, rate) + kRecordsBytes);
}

uint64_t median_rate(std::vector<uint64_t> rates) {
  if (rates.empty()) return 0;
  std::ranges::replace(rates, uint64_t{0}, kUnmeasurableRate);
  std::ranges::sort(rates);
  return rates[(rates.size() - 1) / 2];
}

Duration distance_allowance(Duration round_trip) { return kRoundTripsOfStart * round_trip; }

Duration congestion_allowance(const rpc::LinkEstimate& link, uint64_t rate) {
  return std::min(waits::kRoundTrips * link.round_trip, waits::kStall) + rpc::stall_allowance(rate);
}

uint64_t bytes_within(Duration time, uint64_t rate) {
  return std::min(rate, kUnmeasurableRate) / 1000 * static_cast<uint64_t>(time / 1us) / 1000;
}

uint64_t rate_of(uint64_t bytes, Duration time) {
  return bytes * 1'000'000 / static_cast<uint64_t>(time / 1us + 1);
}

}  // namespace dogfs::nodes
