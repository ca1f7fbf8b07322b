#include "sim/check/promise/promised_operations.h"

#include <algorithm>
#include <map>

#include "sim/check/promise/promise.h"

namespace dogfs::sim {

Tally check_promised_operations(const UsabilityRecord& record, const std::vector<Sample>& samples,
                                const std::vector<std::pair<Instant, Instant>>& faults,
                                Violations& violations) {
  PromiseRule rule(record);
  uint64_t judged = 0;
  uint64_t in_faults = 0;
  uint64_t judged_in_faults = 0;
  std::map<std::string_view, uint64_t> excused;
  for (const Sample& sample : samples) {
    const uint32_t caller = record.id_of(sample.client);
    const Promise& promise =
        rule.promise(caller, needs_of(sample.kind), sample.began, sample.ended);
    const bool in_fault = std::ranges::any_of(faults, [&sample](const auto& fault) {
      return fault.first <= sample.began && sample.began < fault.second;
    });
    in_faults += in_fault ? 1 : 0;
    if (!promise.holds()) {
      ++excused[promise.depends_on_blocks ? "shards" : promise.broken_need];
      continue;
    }
    ++judged;
    judged_in_faults += in_fault ? 1 : 0;
    const Duration took = sample.ended - sample.began;
    if (took <= kPromisedTimeMin) continue;
    if (const Duration limit = rule.time_limit(caller, sample.began, sample.ended); took > limit)
      violations.add(
          {.oracle = Oracle::kLiveness, .when = sample.began + limit, .limit = limit_text(limit)},
          "all that it needs was usable, but {} of {}, begun at {} ms, took {} ms", sample.kind,
          sample.client, to_ms(sample.began.time_since_epoch()), to_ms(took));
  }
  Tally figures{{"promise.operations", samples.size()},
                {"promise.judged", judged},
                {"promise.operations_in_faults", in_faults},
                {"promise.judged_in_faults", judged_in_faults}};
  for (const auto& [need, count] : excused)
    figures[fmt::format("promise.excused_by.{}", need)] = count;
  return figures;
}

std::string PromisedShares::text() const {
  return fmt::format(
      "P8 judged {:.1f} % of the operations, and {:.1f} % of those that began during a fault",
      of_all, during_faults);
}

std::optional<PromisedShares> promised_shares(const Tally& figures) {
  const auto count = [&figures](const char* name) {
    const auto found = figures.find(name);
    return found == figures.end() ? 0.0 : static_cast<double>(found->second);
  };
  if (count("promise.operations") == 0) return std::nullopt;
  return PromisedShares{.of_all = 100 * count("promise.judged") / count("promise.operations"),
                        .during_faults = 100 * count("promise.judged_in_faults") /
                                         std::max(count("promise.operations_in_faults"), 1.0)};
}

}  // namespace dogfs::sim
