#include "core/namespace/rules/rewriting/weakening.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/slots.h"
#include "core/namespace/rules/rewriting/conversions.h"
#include "core/namespace/rules/rewriting/marks.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {
namespace {

// Raises a block's weaker mark to what the files that are asked demand.
class DemandOfFiles {
 public:
  DemandOfFiles(const Tables& tables, const BlockRow& block)
      : tables_(tables), block_(block), policy_(*block.converts_to) {}

  // A span has no directory, so it stands for the files of this group that lead to it.
  void ask(FileHandle first) {
    for (std::vector<FileHandle> left{first}; !left.empty();) {
      const FileHandle file = left.back();
      left.pop_back();
      const auto row = asked_.insert(file).second ? tables_.file(file) : std::nullopt;
      if (!row) continue;
      // A span that files share is not lowered, though its own blocks may have been.
      if (file == first || row->state != FileState::kSpan) demand(row->policy);
      if (row->state == FileState::kPublished) ask_names(file, *row);
      if (row->state != FileState::kSpan || !block_.snapshots.agreed) continue;
      const auto& parents = tables_.local().snapshots().span_parents;
      for (auto at = parents.lower_bound({file, {}}); at != parents.end() && at->first == file;
           ++at)
        if (tables_.local().owns(at->second.file) && names_span(at->second, file))
          left.push_back(at->second);
    }
  }

  // An unshared block does not know its file. If the mark's holder has lost it, nobody can be
  // asked.
  void ask_holder(BlockId id) {
    const AgreedWeakening agreed = block_.snapshots.agreed.value_or(AgreedWeakening());
    const auto row = agreed.holder.file ? tables_.file(agreed.holder) : std::nullopt;
    if (!row || std::ranges::count(row->extents, id, &Extent::block) == 0)
      return demand(block_.unmarked_policy());
    ask(agreed.holder);
    if (agreed.file.file) ask(agreed.file);
  }

  placement::Policy policy() const { return policy_; }

 private:
  void demand(const placement::Policy& policy) { policy_ = stronger_policy(policy_, policy); }

  bool names_span(FileHandle parent, FileHandle span) const {
    const auto row = tables_.file(parent);
    return row && std::ranges::count(row->spans(), span) > 0;
  }

  void ask_names(FileHandle file, const FileRow& row) {
    const InodeId directory = directory_of_file(tables_.unguarded(), file);
    if (!tables_.directory(directory)) return;
    demand(policy_of_names(tables_, directory, row));
    // A file that was removed meanwhile may be restored to any place.
    if (block_.snapshots.agreed && !block_.shared &&
        top_name_above(tables_, directory) == kTrashName)
      demand(block_.unmarked_policy());
  }

  const Tables& tables_;
  const BlockRow& block_;
  placement::Policy policy_;
  std::set<FileHandle> asked_;
};

void withdraw_weaker_mark(Tables& tables, BlockId id, BlockRow& block) {
  set_block_mark(tables, block, block.unmarked_policy(), std::nullopt);
  tables.put(id, block);
}

// Hands the block to the leader's census if a snapshot is newer than its last verdict.
bool waits_for_later_snapshots(Tables& tables, BlockId id, BlockRow& block) {
  const AgreedWeakening& agreed = *block.snapshots.agreed;
  if (tables.local().snapshots().newest() <= agreed.asked_until) return false;
  block.unchecked_from = InodeId();
  block.snapshots.wait = {.until = agreed.until, .holder = agreed.holder};
  ++block.snapshots.weakenings;
  tables.put(id, block);
  return true;
}

}  // namespace

bool weakenings_ask_again(const Tables& tables) {
  return has_cluster_version(tables, kNeededDataVersion);
}

placement::Policy policy_of_names(const Tables& tables, InodeId directory, const FileRow& row) {
  if (row.posix.place) directory = row.posix.place->directory;
  placement::Policy policy = layout_in(tables, directory).policy;
  for (const FileHandle link : row.posix.links)
    policy = stronger_policy(policy,
                             layout_in(tables, tables.file(link)->posix.place->directory).policy);
  return policy;
}

FileDemands ask_files(const Tables& tables, BlockId id, const BlockRow& block, InodeId from) {
  DemandOfFiles demand(tables, block);
  if (!block.shared && block.held_since == 0 && block.snapshots.agreed) demand.ask_holder(id);
  // Each file of another metadata group costs a round of the transaction.
  const size_t most = in_transaction(tables) ? 2 : limits::kConversionStepMax;
  auto file = tables.first_referrer(id, from);
  for (size_t seen = 0; file && seen < most; ++seen) {
    demand.ask(*file);
    file = tables.first_referrer(id, InodeId(file->file.value + 1));
  }
  return {demand.policy(), file ? std::optional(file->file) : std::nullopt};
}

bool confirm_weakening(Tables& tables, BlockId id, BlockRow block) {
  if (block.unchecked_from) return false;
  if (!block.snapshots.agreed) block.snapshots.agreed.emplace();  // a mark from before the upgrade
  const FileDemands files = ask_files(tables, id, block, block.snapshots.agreed->next_file);
  if (files.policy != block.converts_to) {
    withdraw_weaker_mark(tables, id, block);
    return false;
  }
  if (!files.next) return !waits_for_later_snapshots(tables, id, block);
  block.snapshots.agreed->next_file = *files.next;
  tables.put(id, block);
  return false;
}

void confirm_weakening_by_move(Tables& tables, BlockId id, FileHandle file) {
  BlockRow block = *tables.block(id);
  if (!block.destined_policy().is_weaker_than(block.unmarked_policy())) return;
  if (!block.snapshots.agreed) block.snapshots.agreed.emplace();
  DemandOfFiles demand(tables, block);
  demand.ask(file);
  if (demand.policy() != block.converts_to)
    withdraw_weaker_mark(tables, id, block);
  else
    waits_for_later_snapshots(tables, id, block);
}

Response apply(Tables& tables, const EntryContext& entry, const CancelPostponed& operation) {
  TRY_VOID(enter_conversion_slot(tables, entry.asker, operation.slot));
  const auto& postponed = tables.local().snapshots().postponed;
  const auto marks = postponed.find(operation.conversion);
  if (marks == postponed.end()) return StepTaken{};
  const bool more = marks->second.blocks.size() > limits::kConversionStepMax;
  std::vector<BlockId> step;
  std::ranges::copy(marks->second.blocks | std::views::take(limits::kConversionStepMax),
                    std::back_inserter(step));
  for (const BlockId id : step)
    if (auto block = tables.block(id); block && block->is_postponed())
      withdraw_weaker_mark(tables, id, *block);
  return StepTaken{.entries = static_cast<uint32_t>(step.size()), .more = more};
}

}  // namespace dogfs::metadata
