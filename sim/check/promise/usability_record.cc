#include "sim/check/promise/usability_record.h"

#include <algorithm>
#include <iterator>

namespace dogfs::sim {
namespace {

template <class Item>
void unite_sorted(std::vector<Item>& into, const std::vector<Item>& more) {
  if (into == more) return;
  std::vector<Item> both;
  std::ranges::set_union(into, more, std::back_inserter(both));
  into = std::move(both);
}

}  // namespace

bool Conditions::is_cut(uint32_t one, uint32_t other) const {
  return std::ranges::binary_search(cut, Pair(std::min(one, other), std::max(one, other)));
}

void Conditions::worsen(const Conditions& other) {
  machines.resize(std::max(machines.size(), other.machines.size()), {Hindrance::kNotStarted});
  for (uint32_t id = 0; id < machines.size(); ++id) machines[id].add(other.of(id));
  unite_sorted(cut, other.cut);
  unite_sorted(voters, other.voters);
  unite_sorted(of_other_class, other.of_other_class);
  round_trip = std::max(round_trip, other.round_trip);
  sync = std::max(sync, other.sync);
  write_servers = std::max(write_servers, other.write_servers);
  stand_in_servers = std::max(stand_in_servers, other.stand_in_servers);
  spare_servers = std::min(spare_servers, other.spare_servers);
  is_forming = is_forming || other.is_forming;
  changes_groups = changes_groups || other.changes_groups;
  has_several_groups = has_several_groups || other.has_several_groups;
  has_old_version = has_old_version || other.has_old_version;
}

uint32_t UsabilityRecord::id_of(std::string_view name) const {
  const auto found = std::ranges::find(machines_, name, &Machine::name);
  return found == machines_.end() ? 0 : static_cast<uint32_t>(found - machines_.begin());
}

void UsabilityRecord::note(Instant now, const Conditions& conditions) {
  const Instant last = periods_.empty() ? now : std::exchange(periods_.back().until, now);
  if (periods_.empty() || periods_.back().conditions != conditions)
    periods_.push_back({last, now, conditions});
}

void UsabilityRecord::note_busy_link(uint32_t machine, Instant now, Duration time) {
  busy_.push_back({now, time, machine});
}

UsabilityRecord::Range UsabilityRecord::range(Instant from, Instant until) const {
  const auto index = [this](auto place) { return static_cast<size_t>(place - periods_.begin()); };
  const size_t first = std::min(index(std::ranges::lower_bound(periods_, from, {}, &Period::until)),
                                periods_.size() - 1);
  const size_t end = index(std::ranges::upper_bound(periods_, until, {}, &Period::from));
  return {first, std::max(first + 1, end)};
}

Conditions UsabilityRecord::worst(Range range) const {
  Conditions worst = periods_[range.first].conditions;
  for (size_t i = range.first + 1; i < range.second; ++i) worst.worsen(periods_[i].conditions);
  return worst;
}

Duration UsabilityRecord::busy_time(const std::function<bool(uint32_t)>& counts, Instant from,
                                    Instant until) const {
  Duration total{};
  Instant counted = from;
  for (auto busy = std::ranges::upper_bound(busy_, from, {}, &BusyLink::until);
       busy != busy_.end() && busy->until <= until; ++busy) {
    if (busy->until == counted || !counts(busy->machine)) continue;
    total += busy->time;
    counted = busy->until;
  }
  return total;
}

}  // namespace dogfs::sim
