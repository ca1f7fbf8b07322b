// The reads of StateMachine that give the leader's loops their work, a page at a time.

#include "core/namespace/rules/blocks/blocks.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

GarbageBlock garbage_of(BlockId id, const BlockRow& row, const OutboxRow& waiting) {
  GarbageBlock out{.block = id,
                   .generation = row.generation,
                   .placement_version = row.placement_version,
                   .since = waiting.since,
                   .waste = waiting.waste,
                   .clock = {},
                   .ordered = row.state == BlockState::kOrdered,
                   .shards = garbage_shards(row)};
  if (waiting.waste != Waste::kUnsaid) out.clock = waiting.clock;
  return out;
}

// Collects a slot's garbage blocks with ids above `after`, until `out` has `limit` blocks.
void collect_garbage(const Tables& tables, Slot slot, BlockId after, size_t limit,
                     std::vector<GarbageBlock>& out) {
  const std::string from = key::outbox(slot, OutboxKind::kGarbage, after.value + 1);
  for (auto at = tables.local().tree().seek(from); at.valid() && out.size() < limit; at.next()) {
    const auto parsed = key::parse(at.key());
    if (slot_of(InodeId(parsed->id)) != slot || parsed->tag != Tag::kOutbox) return;
    if (key::outbox_kind_of(parsed->tail) != OutboxKind::kGarbage) return;
    const BlockId id(key::outbox_id_of(parsed->tail));
    out.push_back(garbage_of(id, *tables.block(id), *decode<OutboxRow>(at.value())));
  }
}

}  // namespace

std::vector<OpenUpload> StateMachine::uploads(FileHandle after, size_t limit) const {
  std::vector<OpenUpload> out;
  if (tables_->settings().importing) return out;
  const auto& all = tables_->local().leases().uploads();
  for (auto at = all.upper_bound(after); at != all.end() && out.size() < limit; ++at) {
    out.push_back(at->second);
  }
  return out;
}

std::vector<FormerBlock> StateMachine::formers(BlockId after, size_t limit) const {
  std::vector<FormerBlock> out;
  if (tables_->settings().importing) return out;
  const auto& all = tables_->local().work().formers();
  for (auto at = all.upper_bound(after); at != all.end() && out.size() < limit; ++at) {
    const auto row = tables_->block(*at);
    for (const FormerRow& former : row->append->former) {
      FormerBlock& one = out.emplace_back();
      one.name = {.block = *at, .generation = former.generation};
      one.placement_version = row->placement_version;
      one.clock = former.clock;
      one.ordered = former.ordered;
      one.shards = former_shards(*row, former);
    }
  }
  return out;
}

std::vector<AppendBlock> StateMachine::append_blocks(BlockId after, size_t limit) const {
  std::vector<AppendBlock> out;
  if (tables_->settings().importing) return out;
  const auto& all = tables_->local().work().appends();
  for (auto at = all.upper_bound(after); at != all.end() && out.size() < limit; ++at) {
    const auto row = tables_->block(*at);
    AppendBlock& one = out.emplace_back();
    one.block = *at;
    one.file = row->append->file;
    one.generation = row->generation;
    one.state = located_state(*row);
    one.activation = row->append->activation;
    for (uint32_t i = 0; i < row->shards.size(); ++i) {
      const ShardRow& shard = row->shards[i];
      one.damaged = one.damaged || shard.lost;
      if (row->unsealed() || shard.durable || shard.lost)
        one.shards.push_back({.index = i, .node = shard.node, .generation = row->generation});
    }
  }
  return out;
}

std::vector<OpenSession> StateMachine::sessions(ClientId after, size_t limit) const {
  std::vector<OpenSession> out;
  const auto& all = tables_->local().leases().sessions();
  for (auto at = all.upper_bound(after); at != all.end() && out.size() < limit; ++at) {
    out.push_back({.client = at->first, .epoch = at->second.epoch});
  }
  return out;
}

std::vector<GarbageBlock> StateMachine::garbage(BlockId after, size_t limit) const {
  std::vector<GarbageBlock> out;
  if (tables_->settings().importing) return out;
  const auto& slots = tables_->local().work().garbage_slots();
  for (auto at = slots.lower_bound(slot_of(after)); at != slots.end() && out.size() < limit; ++at) {
    const bool first = at->first == slot_of(after);
    collect_garbage(*tables_, at->first, first ? after : BlockId(0), limit, out);
  }
  return out;
}

}  // namespace dogfs::metadata
