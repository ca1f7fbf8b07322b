#include "sim/shrink/point_of_no_return.h"

#include <algorithm>

namespace dogfs::sim {
namespace {

ContinuationResults run_continuations_from(Instant moment, uint32_t each,
                                           const ContinuationRunner& go_on) {
  std::vector<Divergence> divergences;
  divergences.reserve(size_t{2} * each);
  for (uint32_t i = 0; i < 2 * each; ++i)
    divergences.push_back({.at = moment, .variant = i + 1, .calm = i >= each});
  const std::vector<bool> failed = go_on(divergences);
  ContinuationResults prospect{.from = moment, .each = each};
  for (size_t i = 0; i < failed.size(); ++i)
    (divergences[i].calm ? prospect.failed_without_faults : prospect.failed_as_planned) +=
        failed[i] ? 1 : 0;
  return prospect;
}

}  // namespace

PointOfNoReturn find_inevitability(const InevitabilityOptions& options,
                                   const ContinuationRunner& go_on) {
  PointOfNoReturn result;
  const auto is_inevitable = [&](Instant moment) {
    return result.prospects.emplace_back(run_continuations_from(moment, options.each, go_on))
        .is_inevitable();
  };
  Instant low;
  Instant high = options.noticed;
  // Also searches after `noticed`, since some violations are dated at the start of their operation.
  if (is_inevitable(low)) {
    high = low;
  } else {
    for (Duration step = 250ms; result.found && !is_inevitable(high); step *= 2) {
      result.found = high < options.ended;
      low = std::exchange(high, std::min(high + step, options.ended));
    }
  }
  while (result.found && high - low > options.precision) {
    const Instant middle = low + (high - low) / 2;
    (is_inevitable(middle) ? high : low) = middle;
  }
  result.avoidable_at = low;
  result.inevitable_at = high;
  std::ranges::sort(result.prospects, {}, &ContinuationResults::from);
  return result;
}

}  // namespace dogfs::sim
