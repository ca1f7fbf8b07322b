#include "nodes/metadata/snapshots/snapshot_census.h"

#include <algorithm>
#include <utility>

#include "core/namespace/rules/rewriting/weakening.h"
#include "core/namespace/rules/snapshots/references.h"
#include "core/namespace/snapshots/block_census.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {
namespace {

// A pack with many files is counted again after each removal, so counting rests in proportion.
constexpr Duration kRestPerCountedFile = std::chrono::microseconds(50);
constexpr size_t kExclusiveCountsPerEntry = 16384;

}  // namespace

struct SnapshotCensus::Batch {
  proto::SnapshotUsersRequest request;
  std::vector<metadata::BlockRow> rows;
  int64_t files = 0;
  std::optional<metadata::SnapshotNumber> asked_until;
};

void SnapshotCensus::row_changed(const metadata::key::Parsed& key, std::string_view value,
                                 int sign) {
  using enum metadata::Tag;
  if (key.tag != kTreeSnapshot && key.tag != kBlock && key.tag != kReferrer) return;
  if (!in_term() || !has_snapshot_references(tables())) return;
  const metadata::SnapshotIndex& index = tables().local().snapshots();
  if (key.tag == kTreeSnapshot) {
    // A record that is only replaced, as for a hold, changes no count. An incomplete snapshot was
    // never counted, but only the root group knows which are.
    const metadata::SnapshotNumber number = metadata::key::id_of(key.tail);
    if (sign < 0 && number != 0 &&
        (group_.id() != kRootGroup || metadata::decode<metadata::TreeSnapshot>(value)->directory))
      changed_records_.insert(number);
    return;
  }
  const BlockId block(key.id);
  const bool is_counted = key.tag == kReferrer
                              ? index.any() && index.counted_blocks.contains(block)
                              : metadata::peek_held(value) || metadata::peek_pack_block(value) ||
                                    metadata::peek_recoding(value);
  if (is_counted) changed_.try_emplace(block, current().state().applied());
}

// Guesses from the block's first file whether an export has the block.
SnapshotAdvice SnapshotCensus::advise(BlockId block, LogIndex since) const {
  if (!in_term()) return SnapshotAdvice::kWaitForCount;
  if (!redirects_snapshots(tables())) return SnapshotAdvice::kMove;
  const auto is_outdated = [&](const auto& blocks) {
    const auto found = blocks.find(block);
    return found != blocks.end() && found->second <= since;
  };
  if (!has_passed_ || is_outdated(changed_) || is_outdated(counting_))
    return SnapshotAdvice::kWaitForCount;
  metadata::BlockRow moved = *tables().block(block);
  metadata::BlockSnapshots& part = moved.snapshots;
  part.moved_after = part.reserved_after;
  part.moved_until = UINT64_MAX;
  if (const auto file = tables().first_referrer(block, {}); file && part.bytes == 0)
    part.moved_after =
        std::max(part.moved_after, previous_old_row(tables().local(), metadata::key::file(*file)));
  return exports_keeping(tables(), root_.state().tables(), moved).empty()
             ? SnapshotAdvice::kMove
             : SnapshotAdvice::kStaysForExport;
}

// A count that a deleted snapshot has outdated is too high, so compaction need not wait for it.
void SnapshotCensus::continue_pass() {
  for (const metadata::SnapshotNumber number : std::exchange(changed_records_, {}))
    needs_pass_ = needs_pass_ || !tables().local().snapshots().records.contains(number);
  if (!pass_ && std::exchange(needs_pass_, false)) pass_ = BlockId();
  const std::set<BlockId>& all = tables().local().snapshots().counted_blocks;
  for (size_t i = 0; pass_ && i < batch_blocks_; ++i) {
    const auto next = all.upper_bound(*pass_);
    pass_ = next != all.end() ? std::optional(*next) : std::nullopt;
    if (pass_) changed_.try_emplace(*pass_, has_passed_ ? current().state().applied() : LogIndex());
  }
  has_passed_ = has_passed_ || !pass_;
}

SnapshotCensus::Batch SnapshotCensus::take_batch() {
  const metadata::SnapshotIndex& index = tables().local().snapshots();
  Batch batch;
  if (weakenings_ask_again(tables())) batch.asked_until = index.newest();
  for (auto budget = group_.budget(); budget.left() && batch.rows.size() < batch_blocks_;
       budget.spend()) {
    const auto next = changed_.upper_bound(last_taken_);
    last_taken_ = next != changed_.end() ? next->first : BlockId();
    if (!last_taken_) break;
    const BlockId block = last_taken_;
    auto change = changed_.extract(next);
    const bool is_known_shared = with_files_.erase(block) > 0;
    if (!index.counted_blocks.contains(block)) continue;
    counting_.insert(std::move(change));
    batch.rows.push_back(*tables().block(block));
    const bool with_files =
        index.any() && (is_known_shared || batch.rows.back().snapshots.bytes > 0 ||
                        is_in_old_rows(tables().store(), block));
    batch.request.blocks.push_back(ask_for_block_users(tables(), block, with_files));
    batch.files += std::ssize(batch.request.blocks.back().files);
  }
  return batch;
}

// Every group knows each complete snapshot, so without any here, no other group needs to be asked.
Task<Result<void>> SnapshotCensus::count(Batch batch) {
  std::vector<metadata::BlockUsersAnswer> answers(batch.rows.size());
  if (tables().local().snapshots().any()) {
    CO_TRY(reply, co_await calls_.ask_for_users(batch.request));
    answers = std::move(reply.blocks);
  }
  batch_blocks_ =
      std::min(metadata::kHeldBlocksPerEntry,
               answers.size() < batch.rows.size() ? answers.size() + 1 : 2 * batch_blocks_);
  metadata::RecordSnapshotUse record;
  std::vector<BlockId> counted;
  size_t done = 0;
  for (size_t counts = 0; done < answers.size() && counts < kExclusiveCountsPerEntry; ++done) {
    const metadata::BlockUsersQuestion& question = batch.request.blocks[done];
    const metadata::BlockRow& row = batch.rows[done];
    if (question.files.empty() && row.held_since == 0 && !answers[done].ranges.empty()) {
      with_files_.insert(question.block);
      continue;
    }
    counted.push_back(question.block);
    auto use = sum_snapshot_use(question.block, row, std::move(answers[done]),
                                exports_keeping(tables(), root_.state().tables(), row));
    if (row.snapshots.wait) use.asked_until = batch.asked_until;
    counts += use.exclusive.size();
    if (with_snapshot_use(row, use) != row) record.blocks.push_back(std::move(use));
  }
  if (done > 0 && done < batch.rows.size()) last_taken_ = batch.request.blocks[done - 1].block;
  if (!record.blocks.empty() && in_term())
    CO_TRY_VOID(co_await current().propose(std::move(record)));
  for (const BlockId block : counted) counting_.erase(block);
  co_return Result<void>();
}

Task<> SnapshotCensus::turn(Term) {
  if (!has_snapshot_references(tables()) || tables().settings().importing) co_return;
  continue_pass();
  if (changed_.empty()) co_return;
  const auto digest = settled_snapshots(tables(), root_.state().tables());
  if (!digest) co_return;
  Batch batch = take_batch();
  batch.request.snapshots_digest = *digest;
  const Duration rest = batch.files * kRestPerCountedFile;
  Result<void> counted;
  if (!batch.rows.empty()) counted = co_await count(std::move(batch));
  for (const auto& [block, since] : std::exchange(counting_, {})) changed_[block] = since;
  if (rest > Duration()) co_await env_.sleep(rest);
  if (counted && (pass_ || last_taken_)) continue_soon();
}

}  // namespace dogfs::nodes
