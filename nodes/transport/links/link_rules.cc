#include "nodes/transport/links/link_rules.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kUnfairnessMax = 16;
constexpr uint64_t kUnmeasurableRate = 16 * limits::kGiB;
// Three for the handshakes, and seven until TCP's window holds a cell of 1 MiB.
constexpr int kRoundTripsOfStart = 10;
// TLS hands over whole records of 16 KiB, and one lost packet holds up the records behind it.
constexpr uint64_t kUnseenBytesMax = 64 * limits::kKiB;

}  // namespace

uint64_t median_rate(std::vector<uint64_t> rates) {
  if (rates.empty()) return 0;
  std::ranges::replace(rates, uint64_t{0}, kUnmeasurableRate);
  std::ranges::sort(rates);
  return rates[(rates.size() - 1) / 2];
}

bool is_far_slower(uint64_t rate, uint64_t usual) {
  return rate != 0 && rate < usual / kUnfairnessMax;
}

Duration distance_allowance(const rpc::LinkEstimate& link) {
  return kRoundTripsOfStart * link.round_trip_min;
}

Duration congestion_allowance(const rpc::LinkEstimate& link, uint64_t rate) {
  const Duration unseen = 1ms * static_cast<int64_t>(rate == 0 ? 0 : 1000 * kUnseenBytesMax / rate);
  return std::min(waits::kRoundTrips * link.round_trip + unseen, waits::kConnectionSilence);
}

uint64_t bytes_within(Duration time, uint64_t rate) {
  return std::min(rate, kUnmeasurableRate) / 1000 * static_cast<uint64_t>(time / 1us) / 1000;
}

}  // namespace dogfs::nodes
