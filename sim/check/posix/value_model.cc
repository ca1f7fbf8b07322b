#include "sim/check/posix/value_model.h"

#include <algorithm>
#include <utility>

namespace dogfs::sim::posix {

ChangeTimes& ValueModel::change(ChangeTimes times, std::string value) {
  return changes_.emplace_back(times, std::move(value)).times;
}

void ValueModel::read(ReadTimes times, std::string value) {
  reads_.push_back({times, std::move(value)});
}

void ValueModel::find_violations(std::string_view name, Violations& violations) const {
  std::vector<const Change*> all;
  all.reserve(changes_.size());
  for (const Change& change : changes_) all.push_back(&change);
  for (const Read& read : reads_) {
    const std::vector<const Change*> visible = visible_changes(all, read.times);
    const auto gives_it = [&](const Change* change) {
      return change == nullptr ? read.value.empty() : change->value == read.value;
    };
    if (std::ranges::any_of(visible, gives_it)) continue;
    const Change* last = visible.back();
    violations.add({.oracle = Oracle::kPosixModel, .when = read.times.ended},
                   "{} was read as {:?} by {}; the model has {}", name, read.value,
                   describe(read.times),
                   last == nullptr ? "no value"
                                   : fmt::format("{:?} of {}", last->value, describe(last->times)));
  }
}

}  // namespace dogfs::sim::posix
