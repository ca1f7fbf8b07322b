#include "nodes/metadata/snapshots/old_row_pruner.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "core/namespace/rules/snapshots/holds.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/snapshots/pruning.h"
#include "core/namespace/store/tables.h"
#include "nodes/metadata/snapshots/snapshot_reader.h"
#include "nodes/metadata/snapshots/snapshot_taker.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kFreshOldRowsMax = 1 << 18;
constexpr size_t kPrunedBytesPerEntry = limits::kProposalBytesMax / 4;
constexpr uint64_t kExportSnapshotSeconds = uint64_t{7} * 24 * 3600;

}  // namespace

struct OldRowPruner::Verdicts {
  size_t fresh = 0;
  std::optional<std::string> pass;
  std::vector<std::string> unneeded;
};

void OldRowPruner::row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) {
  if (key.tag == metadata::Tag::kTreeSnapshot && in_term() && metadata::key::id_of(key.tail) != 0)
    snapshots_.insert(metadata::key::id_of(key.tail));
  if (key.tag != metadata::Tag::kOldRow || sign < 0 || needs_pass_ || !in_term() ||
      metadata::is_needed_everywhere(metadata::key::tag_of(key.tail), !value.empty()))
    return;
  if (fresh_.size() < kFreshOldRowsMax)
    fresh_.push_back(*metadata::key::old_key_in(key.tail));
  else
    needs_pass_ = true;
}

// The minute begins anew in each term, and after the entry, so it is never counted short.
Task<> OldRowPruner::age_holds() {
  const auto is_held = [](const auto& numbered) { return !numbered.second.holds.empty(); };
  if (group_.id() != kRootGroup ||
      std::ranges::none_of(current().tables().local().snapshots().records, is_held))
    co_return holds_aged_at_.reset();
  if (holds_aged_at_ && env_.now() - *holds_aged_at_ < 1min) co_return;
  if (holds_aged_at_)
    (void)co_await current().propose(metadata::StepTreeSnapshots{.ages_holds = true});
  holds_aged_at_ = env_.now();
}

Task<Result<void>> OldRowPruner::end_snapshots() {
  const metadata::Tables& root = root_.state().tables();
  const bool is_root = group_.id() == kRootGroup;
  metadata::StepTreeSnapshots step;
  for (const auto& [number, record] : current().tables().local().snapshots().records) {
    if (is_root ? !record.directory && !taker_.is_busy() : metadata::is_snapshot_gone(root, number))
      if (step.forget.size() < metadata::kTreeSnapshotsMax) step.forget.push_back(number);
    if (is_root && record.origin == metadata::SnapshotOrigin::kExport &&
        root.settings().trash_clock > record.clock + kExportSnapshotSeconds &&
        metadata::check_unneeded(root, record, metadata::Deleter::kCluster, group_.time()))
      step.remove = number;
  }
  if (step != metadata::StepTreeSnapshots())
    CO_TRY_VOID(co_await current().propose(std::move(step)));
  std::vector<metadata::SnapshotNumber> now;
  for (const auto& [number, record] : current().tables().local().snapshots().records)
    now.push_back(number);
  if (!std::ranges::includes(now, snapshots_)) needs_pass_ = true;
  snapshots_ = {now.begin(), now.end()};
  co_return Result<void>();
}

// An incomplete snapshot needs every old row, so rows checked now would have to be checked again.
bool OldRowPruner::are_all_complete() const {
  const auto& complete = root_.state().tables().local().snapshots().records;
  return std::ranges::all_of(current().tables().local().snapshots().records, [&](const auto& own) {
    const auto known = complete.find(own.first);
    return known != complete.end() && known->second.directory;
  });
}

OldRowPruner::Verdicts OldRowPruner::classify_batch(metadata::SnapshotSource& source) {
  metadata::UnneededRowFinder judge(source, root_.state().tables());
  const metadata::RowBudget budget = group_.budget();
  Verdicts out{.pass = pass_, .unneeded = {}};
  for (; out.fresh < fresh_.size() && budget.left(); ++out.fresh)
    judge.collect_unneeded(fresh_[out.fresh], out.unneeded);
  for (const std::string end = metadata::key::all_old_rows().end; out.pass && budget.left();) {
    const metadata::Cursor at = source.own().local().tree().seek(*out.pass);
    out.pass.reset();
    if (!at.valid() || at.key() >= end) break;
    const metadata::OldKey old = metadata::key::old_key_of(at.key());
    judge.collect_unneeded(old, out.unneeded);
    out.pass = metadata::key::old_row(old.key, UINT64_MAX) + '\0';
  }
  return out;
}

Task<Result<void>> OldRowPruner::prune(bool all) {
  while (unneeded_.size() >= (all ? 1 : limits::kRemoveStepMax) && in_term()) {
    metadata::StepTreeSnapshots step;
    for (size_t bytes = 0; !unneeded_.empty() && step.prune.size() < limits::kRemoveStepMax &&
                           bytes < kPrunedBytesPerEntry;) {
      step.prune.push_back(std::move(unneeded_.extract(unneeded_.begin()).value()));
      bytes += step.prune.back().size();
    }
    CO_TRY_VOID(co_await current().propose(std::move(step)));
  }
  co_return Result<void>();
}

Task<> OldRowPruner::turn(Term) {
  // After an import, this server's replica of the root group may still have the state before.
  const bool is_behind =
      root_.state().settings().incarnation < current().state().settings().incarnation;
  if (current().tables().settings().importing) needs_pass_ = true;
  if (is_behind || current().tables().settings().importing) co_return;
  co_await age_holds();
  if (!in_term() || !co_await end_snapshots() || !in_term()) co_return;
  const uint32_t version = current().state().settings().cluster_version;
  if (std::exchange(cluster_version_, version) != version) needs_pass_ = true;
  if (!pass_ && std::exchange(needs_pass_, false)) {
    fresh_.clear();
    if (current().state().counters().old_rows > 0) pass_ = metadata::key::all_old_rows().begin;
  }
  if (fresh_.empty() && !pass_ && unneeded_.empty()) co_return;
  std::optional<Verdicts> verdicts;
  const auto judged = co_await reader_.read([&](metadata::SnapshotSource& source) {
    verdicts = are_all_complete() ? std::optional(classify_batch(source)) : std::nullopt;
    return Result<void>();
  });
  if (!judged || !verdicts) co_return;
  fresh_.erase(fresh_.begin(), fresh_.begin() + static_cast<ptrdiff_t>(verdicts->fresh));
  pass_ = std::move(verdicts->pass);
  std::ranges::move(verdicts->unneeded, std::inserter(unneeded_, unneeded_.end()));
  const bool has_more = pass_ || !fresh_.empty();
  if (!co_await prune(!has_more))
    needs_pass_ = true;
  else if (has_more)
    continue_soon();
}

}  // namespace dogfs::nodes
