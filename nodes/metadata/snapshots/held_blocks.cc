#include "nodes/metadata/snapshots/held_blocks.h"

#include <utility>

#include "core/env/hold_up.h"
#include "core/namespace/snapshots/block_census.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {

static constexpr size_t kReleasedBlocksKept = 1 << 16;

void HeldBlocks::row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) {
  if (key.tag == metadata::Tag::kBlock && sign > 0 && metadata::peek_held(value) && in_term())
    candidates_.emplace(key.id);
  if (key.tag != metadata::Tag::kOldRow || sign > 0 || !group_.leading()) return;
  for (const BlockId block : metadata::blocks_of_old_row(key, value)) released_.push_back(block);
  for (; released_.size() > kReleasedBlocksKept; ++forgotten_) released_.pop_front();
}

// A split may have moved snapshot rows away, so make all other groups recheck their held blocks.
void HeldBlocks::rows_replaced() {
  needs_pass_ = true;
  forgotten_ += released_.size() + 1;
  released_.clear();
}

std::optional<ReleasePosition> HeldBlocks::releases(const snapshot_call::ReleasedBlocks& wanted,
                                                    std::vector<BlockId>& blocks) const {
  if (wanted.since.term != group_.term() || wanted.since.count < forgotten_) return std::nullopt;
  for (uint64_t i = wanted.since.count - forgotten_; i < released_.size(); ++i)
    if (wanted.slots.contains(slot_of(released_[i]))) blocks.push_back(released_[i]);
  return end_of_releases();
}

Task<> HeldBlocks::fetch_releases() {
  for (const auto& [group, since] : std::map(watched_)) {
    const snapshot_call::ReleasedBlocks wanted{current().tables().local().slots(), since};
    const auto reply = co_await calls_.ask(group, wanted);
    if (!reply) continue;
    candidates_.insert(reply->blocks.begin(), reply->blocks.end());
    needs_pass_ = needs_pass_ || !reply->position;
    reply->position ? void(watched_[group] = *reply->position) : void(watched_.erase(group));
  }
}

void HeldBlocks::take_candidates(std::vector<metadata::HeldBlock>& batch) {
  const metadata::Tables& tables = current().tables();
  const metadata::SnapshotIndex& own = tables.local().snapshots();
  for (auto budget = group_.budget(); budget.left() && batch.size() < metadata::kHeldBlocksPerEntry;
       budget.spend()) {
    if (candidates_.empty() && pass_) {
      const auto next = own.held_blocks.upper_bound(*pass_);
      pass_ = next != own.held_blocks.end() ? std::optional(*next) : std::nullopt;
      if (pass_) candidates_.insert(*pass_);
    }
    if (candidates_.empty()) return;
    const BlockId block = candidates_.extract(candidates_.begin()).value();
    if (!own.held_blocks.contains(block)) continue;
    if (is_in_old_rows(tables.store(), block))
      watched_.try_emplace(group_.id(), end_of_releases());
    else if (!exports_keeping(tables, root_.state().tables(), *tables.block(block)).empty())
      exported_.insert(block);
    else
      batch.push_back({block, tables.block(block)->held_since});
  }
}

// Every group knows each complete snapshot, so without any here, no other group needs to be asked.
Task<Result<void>> HeldBlocks::free_unreferenced(std::vector<metadata::HeldBlock> batch) {
  if (current().tables().local().snapshots().any()) {
    snapshot_call::NamedBlocks asked;
    for (const metadata::HeldBlock& held : batch) asked.blocks.push_back(held.block);
    CO_TRY(replies, co_await calls_.ask_all(std::move(asked)));
    std::set<BlockId> named;
    for (const snapshot_call::Reply& reply : replies) {
      if (reply.blocks.empty()) continue;
      named.insert(reply.blocks.begin(), reply.blocks.end());
      watched_.try_emplace(reply.slots.group(), reply.position.value_or(ReleasePosition()));
    }
    std::erase_if(batch, [&](const auto& held) { return named.contains(held.block); });
  }
  while (!batch.empty() && env_.buggify(kFreeingHeldUp)) co_await env_.sleep(kHoldUpStep);
  if (!batch.empty() && in_term())
    CO_TRY_VOID(co_await current().propose(metadata::FreeHeldBlocks{std::move(batch)}));
  co_return Result<void>();
}

Task<> HeldBlocks::turn(Term) {
  const metadata::Tables& tables = current().tables();
  if (tables.settings().importing) co_return;
  if (tables.local().snapshots().held_blocks.empty()) {
    candidates_.clear();
    watched_.clear();
    co_return;
  }
  // A lost group reports no released blocks, so scan all held blocks when the last snapshot goes.
  if (std::exchange(had_snapshots_, tables.local().snapshots().any()) && !had_snapshots_)
    needs_pass_ = true;
  co_await fetch_releases();
  const auto digest = settled_snapshots(current().tables(), root_.state().tables());
  if (std::exchange(snapshots_digest_, digest) != digest)
    candidates_.merge(std::exchange(exported_, {}));
  if (!pass_ && std::exchange(needs_pass_, false)) pass_ = BlockId();
  std::vector<metadata::HeldBlock> batch;
  take_candidates(batch);
  const bool has_more = pass_ || !candidates_.empty();
  if (!batch.empty() && !co_await free_unreferenced(batch)) {
    for (const metadata::HeldBlock& held : batch) candidates_.insert(held.block);
  } else if (has_more) {
    continue_soon();
  }
}

}  // namespace dogfs::nodes
