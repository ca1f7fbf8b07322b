#include "sim/check/service/service_oracles.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "sim/check/service/service_record.h"

namespace dogfs::sim {
namespace {

std::vector<TimeWindow> whole_windows(const ServiceRecord& record, const ServiceLimit& limit) {
  using During = ServiceLimit::During;
  std::vector<TimeWindow> windows;
  if (limit.fault_at || limit.during == During::kFaults) {
    for (const FaultWindow& fault : record.faults)
      if (fault.time && (!limit.fault_at || std::ranges::count(fault.planned, *limit.fault_at) > 0))
        windows.push_back(*fault.time);
  } else if (limit.during == During::kRecovery) {
    if (const auto recovery = record.recovery()) windows.push_back(*recovery);
  } else {
    windows.push_back({.until = limit.during == During::kBaseline ? record.first_fault() : kNever});
  }
  return windows;
}

std::vector<TimeWindow> checked_windows(const ServiceRecord& record, const ServiceLimit& limit) {
  std::vector<TimeWindow> windows = whole_windows(record, limit);
  std::erase_if(windows, [](const TimeWindow& window) { return window.from == kNever; });
  for (TimeWindow& window : windows) {
    window.from = std::max(window.from, Instant(limit.from.value_or(0s))) + limit.settle;
    if (limit.until) window.until = std::min(window.until, Instant(*limit.until));
  }
  return windows;
}

// Returns the time from the start of the window until each group that elected during the window, or
// during its longest pause, had its first new leader.
Duration election_length(const ServiceRecord& record, const ServiceMeasure& found) {
  const Instant from = found.window.from;
  const Instant until = std::max(found.window.until, found.pause_began + found.pause);
  std::map<GroupId, Duration> firsts;
  for (const auto& [group, won] : record.elections) {
    if (won <= from || won > until) continue;
    Duration& first = firsts.try_emplace(group, won - from).first->second;
    first = std::min(first, won - from);
  }
  Duration longest{};
  for (const auto& [group, first] : firsts) longest = std::max(longest, first);
  return longest;
}

// Checks one measurement against one service limit.
class LimitChecker {
 public:
  struct Subject {
    size_t number;    // the limit's index in `expect.service`
    std::string who;  // for example "the clients" or "client-2 (put)"
    ServiceMeasure found;
    std::optional<ServiceMeasure> calm;
    Duration election;
  };
  LimitChecker(Subject subject, Violations& violations)
      : subject_(std::move(subject)), violations_(violations) {}

  void check_limit(const ServiceLimit& limit) {
    const ServiceMeasure& found = subject_.found;
    const ServiceMeasure calm = subject_.calm.value_or(ServiceMeasure());
    check_rate(limit, calm);
    check_latency("median", found.median, limit.median_max);
    check_latency("p99", found.p99, limit.p99_max);
    check_growth("median", found.median, calm.median, limit.median_percent_max);
    check_growth("p99", found.p99, calm.p99, limit.p99_percent_max);
    check_pause(limit);
    if (limit.refused_max && found.refused > *limit.refused_max)
      report("refused_max", std::to_string(*limit.refused_max),
             fmt::format("{} operations were refused", found.refused));
    if (limit.unknown_max && found.unknown > *limit.unknown_max)
      report("unknown_max", std::to_string(*limit.unknown_max),
             fmt::format("{} operations had an unknown outcome", found.unknown));
  }

 private:
  void check_rate(const ServiceLimit& limit, const ServiceMeasure& calm) {
    const double rate = subject_.found.rate;
    if (limit.rate_min && rate < static_cast<double>(*limit.rate_min))
      report("rate_min", std::to_string(*limit.rate_min),
             fmt::format("{:.1f} operations a second were served", rate));
    if (!limit.rate_percent_min) return;
    if (!calm.can_be_compared_with(subject_.found)) return lacks_baseline("rate_percent_min");
    const double percent = 100 * rate / calm.rate;
    if (percent < static_cast<double>(*limit.rate_percent_min))
      report("rate_percent_min", fmt::format("{} %", *limit.rate_percent_min),
             fmt::format("{:.1f} operations a second were served, {:.0f} % of the calm {:.1f}",
                         rate, percent, calm.rate));
  }

  void check_latency(std::string_view name, std::optional<Duration> latency,
                     std::optional<Duration> most) {
    if (!most || (latency && *latency <= *most)) return;
    if (lacks_latency(fmt::format("{}_max", name))) return;
    report(fmt::format("{}_max", name), limit_text(*most), latency_words(name, latency));
  }

  void check_growth(std::string_view name, std::optional<Duration> latency,
                    std::optional<Duration> calm, std::optional<uint64_t> percent) {
    if (!percent) return;
    const std::string member = fmt::format("{}_percent_max", name);
    if (!calm) return lacks_baseline(member);
    if (lacks_latency(member)) return;
    if (latency && *latency * 100.0 <= *calm * static_cast<double>(*percent)) return;
    report(member, fmt::format("{} %", *percent),
           fmt::format("{}; the calm {} was {}", latency_words(name, latency), name,
                       latency_text(*calm)));
  }

  void check_pause(const ServiceLimit& limit) {
    const ServiceMeasure& found = subject_.found;
    const std::string words = "a client was not served for " + latency_text(found.pause);
    if (limit.pause_max && found.pause > *limit.pause_max)
      report("pause_max", limit_text(*limit.pause_max), words,
             found.pause_began + *limit.pause_max);
    const auto beyond = limit.pause_beyond_election_max;
    if (!beyond || found.pause <= subject_.election + *beyond) return;
    report("pause_beyond_election_max", limit_text(*beyond),
           subject_.election > 0s
               ? fmt::format("{}; the election took {}", words, latency_text(subject_.election))
               : words + "; nobody was elected",
           found.pause_began + subject_.election + *beyond);
  }

  static std::string latency_words(std::string_view name, std::optional<Duration> latency) {
    return latency ? fmt::format("the {} was {}", name, latency_text(*latency))
                   : "no operation was done";
  }

  void report(std::string_view member, std::string limit, const std::string& text,
              std::optional<Instant> when = {}) {
    const TimeWindow window = subject_.found.window;
    violations_.add({.oracle = Oracle::kService,
                     .when = when.value_or(window.until),
                     .expectation = fmt::format("service[{}].{}", subject_.number, member),
                     .limit = std::move(limit)},
                    "for {} from {} to {}, {}", subject_.who,
                    latency_text(window.from.time_since_epoch()),
                    latency_text(window.until.time_since_epoch()), text);
  }

  // A window in which no operation completed and none failed does not show bad service.
  bool lacks_latency(std::string_view member) {
    const ServiceMeasure& found = subject_.found;
    if (found.median || found.refused + found.unknown > 0) return false;
    violations_.add(
        {.oracle = Oracle::kSituation,
         .expectation = fmt::format("service[{}].{}", subject_.number, member)},
        "nothing was judged: from {} to {}, {} had no operation that was done or failed",
        latency_text(found.window.from.time_since_epoch()),
        latency_text(found.window.until.time_since_epoch()), subject_.who);
    return true;
  }

  void lacks_baseline(std::string_view member) {
    violations_.add({.oracle = Oracle::kSituation,
                     .expectation = fmt::format("service[{}].{}", subject_.number, member)},
                    "{} had too few operations to compare; the calm time and the window must each "
                    "be long enough for {}",
                    subject_.who, ServiceMeasure::kTellingCount);
  }

  const Subject subject_;
  Violations& violations_;
};

// Returns the clients to check. An empty name stands for all clients together.
std::set<std::string_view> checked_clients(const ServiceRecord& record, const ServiceLimit& limit) {
  if (!limit.each_client) return {""};
  std::set<std::string_view> clients;
  for (const Sample& sample : record.samples)
    if (limit.operation.empty() || sample.kind == limit.operation) clients.insert(sample.client);
  return clients;
}

}  // namespace

Duration check_service(const ServiceRecord& record, std::span<const ServiceLimit> limits,
                       Violations& violations) {
  Duration judged{};
  for (size_t number = 0; number < limits.size(); ++number) {
    const ServiceLimit& limit = limits[number];
    const std::vector<TimeWindow> windows = checked_windows(record, limit);
    Duration longest{};
    for (const std::string_view client : checked_clients(record, limit)) {
      const Series series(record.samples, {limit.operation, client}, record.first_fault());
      std::string who(client.empty() ? "the clients" : client);
      if (!limit.operation.empty()) who += fmt::format(" ({})", limit.operation);
      Duration length{};
      for (const TimeWindow& window : windows) {
        const auto found = series.measure(window);
        if (!found) continue;
        const bool asked = found->served + found->refused + found->unknown > 0 || found->pause > 0s;
        if (asked) length += found->window.until - found->window.from;
        LimitChecker(
            {number, who, *found, series.baseline_measure(), election_length(record, *found)},
            violations)
            .check_limit(limit);
      }
      longest = std::max(longest, length);
    }
    if (longest == 0s)
      violations.add(
          {.oracle = Oracle::kSituation, .expectation = fmt::format("service[{}]", number)},
          "nothing was judged: the window did not come, is no longer than its settling time, or "
          "has no such operation");
    judged += longest;
  }
  return judged;
}

void check_no_alarms(uint64_t slow_leader_handovers, Violations& violations) {
  if (slow_leader_handovers == 0) return;
  violations.add(Oracle::kFalseAlarm,
                 "a leader handed over for slowness before any fault came (slow_leader_handovers "
                 "is {})",
                 slow_leader_handovers);
}

std::string latency_text(Duration latency) {
  const double ms = std::chrono::duration<double, std::milli>(latency).count();
  if (latency < 1ms) return fmt::format("{} us", latency / 1us);
  if (latency < 10ms) return fmt::format("{:.1f} ms", ms);
  if (latency < 1s) return fmt::format("{:.0f} ms", ms);
  return fmt::format("{:.1f} s", ms / 1000);
}

}  // namespace dogfs::sim
