#include "sim/check/loss_date.h"

#include <algorithm>
#include <ranges>

#include "sim/check/tree_model.h"

namespace dogfs::sim {
namespace {

bool may_have_changed(const Operation& operation, const std::string& path) {
  return changes_files(operation.act) && operation.outcome != Outcome::kRefused &&
         std::ranges::any_of(paths_of(operation),
                             [&](const std::string& named) { return lies_within(path, named); });
}

std::optional<Instant> first_like_last(const History& history, const std::string& path, Act act) {
  const Operation* first = nullptr;
  for (const Operation& operation : history.operations() | std::views::reverse) {
    if (first != nullptr && may_have_changed(operation, path)) break;
    if (operation.act != act || operation.path != path || operation.ended == kNever) continue;
    if (first != nullptr && (operation.code != first->code || operation.read != first->read)) break;
    first = &operation;
  }
  return first != nullptr ? std::optional(first->ended) : std::nullopt;
}

}  // namespace

std::optional<Instant> first_read_like_last(const History& history, const std::string& path) {
  const auto get = first_like_last(history, path, Act::kGet);
  return get ? get : first_like_last(history, path, Act::kStat);
}

Violation violation_with_loss_time(Oracle oracle, const std::string& path, const LostAt& lost_at) {
  return {.oracle = oracle, .when = lost_at ? lost_at(path) : std::nullopt};
}

}  // namespace dogfs::sim
