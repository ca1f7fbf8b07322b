#include "sim/run/faults/fault_log.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "sim/run/scenario/format/fields.h"

namespace dogfs::sim {
namespace {

constexpr size_t kFlapsMin = 3;
constexpr Duration kFaultTimingSlack = 500ms;  // real servers get their faults a little late

// Returns all start times of a fault that repeats at even intervals; otherwise only `fault.at`.
std::vector<Duration> flaps_of(const Fault& fault, const Scenario& scenario) {
  if (fault.every) return times_of(fault, scenario.faults_until);
  std::vector<Duration> times;
  for (Fault other : scenario.faults)
    if (const Duration at = std::exchange(other.at, fault.at); other == fault) times.push_back(at);
  std::ranges::sort(times);
  bool even = times.size() >= kFlapsMin;
  for (size_t i = 2; even && i < times.size(); ++i)
    even = times[i] - times[i - 1] == times[1] - times[0];
  return even ? times : std::vector{fault.at};
}

std::string victim_and_fault(const Fault& fault) {
  return fault.victim.empty() ? fault_in_words(fault)
                              : fmt::format("{}: {}", fault.victim, fault_in_words(fault));
}

std::string and_more_text(size_t faults) {
  return faults > 1 ? fmt::format(", and {} more", faults - 1) : "";
}

// The time in which clients worked; the whole run if the scenario has none.
TimeWindow watched_time(const Scenario& scenario, const std::vector<Sample>& samples) {
  if (samples.empty()) return {};
  return {std::ranges::min_element(samples, {}, &Sample::began)->began,
          std::max(Instant(loads_until(scenario)),
                   std::ranges::max_element(samples, {}, &Sample::ended)->ended)};
}

}  // namespace

size_t FaultLog::begin(const Fault& fault, Instant now) {
  strikes_.push_back({.fault = fault, .time = {.from = now}});
  return strikes_.size() - 1;
}

TimeWindow FaultLog::window_of(const InjectedFault& strike) const {
  if (strike.time.until > strike.time.from) return strike.time;
  const Instant healed(scenario_.faults_until);
  TimeWindow window{strike.time.from, strike.time.from < healed ? healed : kNever};
  for (const InjectedFault& other : strikes_)
    if (other.time.from > window.from && other.fault.at != strike.fault.at)
      window.until = std::min(window.until, other.time.from);
  return window;
}

void FaultLog::add(const Fault& fault, TimeWindow watched, FaultWindow& window,
                   ServiceRecord& record) const {
  bool came = false;
  bool effect = false;
  bool is_cut =
      fault.until && times_of(fault, *fault.until) != times_of(fault, scenario_.faults_until);
  bool is_unwatched = false;
  for (const InjectedFault& strike : strikes_) {
    if (strike.fault != fault) continue;
    came = true;
    effect = effect || strike.effect;
    const TimeWindow time = window_of(strike);
    const Instant due = time.from + fault.duration.value_or(0s) - kFaultTimingSlack;
    is_cut |= strike.time.until > time.from && strike.time.until < due;
    is_unwatched |= time.until < watched.from || std::min(due, time.until) > watched.until;
    const TimeWindow before = window.time.value_or(time);
    window.time = {std::min(before.from, time.from), std::max(before.until, time.until)};
  }
  const auto note = [&](std::string_view flaw) {
    record.misses.push_back(fmt::format("the fault \"{}\" {}", describe(fault), flaw));
  };
  if (!effect) return note(came ? "had no effect" : "had no victim");
  if (is_cut)
    note(fmt::format("was cut short (faults_until is {})", duration_text(scenario_.faults_until)));
  if (is_unwatched) note("went on while no client worked (see the clients' from and until)");
}

void FaultLog::describe_in(ServiceRecord& record) const {
  const TimeWindow watched = watched_time(scenario_, record.samples);
  for (const Workload& load : scenario_.workload)
    if (load.until > scenario_.until && load.until != Workload().until)
      record.misses.push_back(fmt::format("the workload until {} was cut short (until is {})",
                                          duration_text(load.until),
                                          duration_text(scenario_.until)));
  using Key = std::tuple<std::vector<Duration>, std::optional<Duration>, decltype(Fault::after)>;
  std::map<Key, std::vector<const Fault*>> planned;
  for (const Fault& fault : scenario_.faults)
    planned[{flaps_of(fault, scenario_), fault.duration, fault.after}].push_back(&fault);
  for (const auto& [key, faults] : planned) {
    const auto& [times, duration, steps] = key;
    FaultWindow window{.name = "at " + duration_text(times.front()), .planned = times, .time = {}};
    if (duration)
      window.name +=
          " for " + duration_text(std::min(*duration, scenario_.faults_until - times.front()));
    if (times.size() > 1) window.name += fmt::format(", {} times", times.size());
    const size_t entries_of_each = faults.front()->every ? 1 : times.size();
    window.name +=
        ", " + victim_and_fault(*faults.front()) + and_more_text(faults.size() / entries_of_each);
    for (const Fault* fault : faults) add(*fault, watched, window, record);
    record.faults.push_back(std::move(window));
  }
  if (scenario_.lasting.empty()) return;
  FaultWindow window{.name = "lasting, " + victim_and_fault(scenario_.lasting.front()) +
                             and_more_text(scenario_.lasting.size()),
                     .planned = {scenario_.faults_until},
                     .time = {}};
  for (const Fault& fault : scenario_.lasting) add(fault, {}, window, record);
  record.faults.push_back(std::move(window));
}

}  // namespace dogfs::sim
