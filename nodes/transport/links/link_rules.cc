#include "nodes/transport/links/link_rules.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kUnfairnessMax = 16;
constexpr uint64_t kUnmeasurableRate = 16 * limits::kGiB;
// The round trips to start a transfer: three for handshakes, seven for slow start to reach 1 MiB.
constexpr int kRoundTripsOfStart = 10;
// Below this rate, a few retransmitted packets dominate a connection's throughput.
constexpr uint64_t kComparableRateMin = 512 * limits::kKiB;

}  // namespace

uint64_t median_rate(std::vector<uint64_t> rates) {
  if (rates.empty()) return 0;
  std::ranges::replace(rates, uint64_t{0}, kUnmeasurableRate);
  std::ranges::sort(rates);
  return rates[(rates.size() - 1) / 2];
}

bool is_far_slower(uint64_t rate, uint64_t usual) {
  return rate != 0 && usual >= kComparableRateMin && rate < usual / kUnfairnessMax;
}

Duration distance_allowance(const rpc::LinkEstimate& link) {
  return kRoundTripsOfStart * link.round_trip_min;
}

Duration congestion_allowance(const rpc::LinkEstimate& link, uint64_t rate) {
  return std::min(waits::kRoundTrips * link.round_trip, waits::kStall) + rpc::stall_allowance(rate);
}

uint64_t bytes_within(Duration time, uint64_t rate) {
  return std::min(rate, kUnmeasurableRate) / 1000 * static_cast<uint64_t>(time / 1us) / 1000;
}

}  // namespace dogfs::nodes
