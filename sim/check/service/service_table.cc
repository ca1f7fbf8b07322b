#include "sim/check/service/service_table.h"

#include <algorithm>
#include <set>

#include "core/base/check.h"
#include "sim/check/service/service_record.h"

namespace dogfs::sim {
namespace {

ServiceTable::Values table_values(const ServiceMeasure& found,
                                  const std::optional<ServiceMeasure>& calm) {
  const bool compared = calm && calm->can_be_compared_with(found);
  return {.rate = found.rate,
          .share = compared ? std::optional(found.rate / calm->rate) : std::nullopt,
          .median = found.median,
          .p99 = found.p99,
          .pause = found.pause,
          .refused = found.refused,
          .unknown = found.unknown};
}

void keep_worst(ServiceTable::Values& worst, const ServiceTable::Values& other) {
  worst.rate = std::min(worst.rate, other.rate);
  if (other.share) worst.share = std::min(worst.share.value_or(*other.share), *other.share);
  worst.median = std::max(worst.median, other.median);
  worst.p99 = std::max(worst.p99, other.p99);
  worst.pause = std::max(worst.pause, other.pause);
  worst.refused = std::max(worst.refused, other.refused);
  worst.unknown = std::max(worst.unknown, other.unknown);
}

}  // namespace

ServiceTable ServiceTable::of(const ServiceRecord& record) {
  ServiceTable table;
  table.runs = 1;
  std::vector<std::optional<TimeWindow>> windows;
  const auto add_row = [&](const std::string& name, std::optional<TimeWindow> window) {
    table.rows.push_back({name, {}});
    windows.push_back(window);
  };
  add_row("calm", TimeWindow{.until = record.first_fault()});
  for (const FaultWindow& fault : record.faults) add_row(fault.name, fault.time);
  add_row("recovery", record.recovery());

  std::set<std::string_view> kinds = {""};
  for (const Sample& sample : record.samples) kinds.insert(sample.kind);
  for (const std::string_view kind : kinds) {
    const Series series(record.samples, {.kind = kind}, record.first_fault());
    const auto calm = series.baseline_measure();
    for (size_t i = 0; i < windows.size(); ++i)
      if (const auto found = windows[i] ? series.measure(*windows[i]) : std::nullopt)
        table.rows[i].kinds.emplace(kind.empty() ? kAllKinds : kind, table_values(*found, calm));
  }
  for (const std::string& miss : record.misses) table.misses[miss] = 1;
  return table;
}

void ServiceTable::merge(const ServiceTable& other) {
  if (other.runs == 0) return;
  if (runs == 0) rows = other.rows;
  CHECK(rows.size() == other.rows.size(), "{} rows, then {}", rows.size(), other.rows.size());
  runs += other.runs;
  for (size_t i = 0; i < rows.size(); ++i)
    for (const auto& [kind, values] : other.rows[i].kinds)
      keep_worst(rows[i].kinds.try_emplace(kind, values).first->second, values);
  for (const auto& [miss, count] : other.misses) misses[miss] += count;
}

}  // namespace dogfs::sim
