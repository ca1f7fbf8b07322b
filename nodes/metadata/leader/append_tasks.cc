#include "nodes/metadata/leader/append_tasks.h"

#include <algorithm>
#include <tuple>

#include "core/namespace/store/tables.h"
#include "core/placement/placement.h"
#include "core/placement/room.h"
#include "core/repair/need.h"

namespace dogfs::nodes {
namespace {

using metadata::AppendBlock;
using metadata::AppendTask;
using metadata::AppendTaskKind;
using metadata::LocatedState;
using placement::NodeState;

constexpr size_t kPage = 256;
constexpr Duration kSealingAfter = 2s;     // whoever began may be at it
constexpr Duration kSuspiciousAfter = 3s;  // with a replica that is suspect
constexpr Duration kMoveOnAfter =
    2s;  // open with a slow replica; its writer may have had no choice
constexpr Duration kUnusedAfter = 1min;  // open, and its primary never asked
constexpr Duration kOpenAfter = 1h;      // its primary should have sealed it, idle
constexpr Duration kSealAgainAfter = 10s;
constexpr Duration kConvertAgainAfter = 30s;
constexpr size_t kTasksPerServer = 8;  // at a time

AppendTaskKind kind_of(const AppendBlock& block) {
  return block.state == LocatedState::kSealed ? AppendTaskKind::kConvert : AppendTaskKind::kSeal;
}

// The directory got its policy while the block was open. Sealed, the file takes no more records.
bool is_now_encrypted(const metadata::Tables& tables, metadata::FileHandle file) {
  const auto named = tables.unsealed().find(file);
  if (named == tables.unsealed().end() || named->second == tables.packs()) return false;
  for (InodeId directory = named->second; directory; directory = tables.parent(directory))
    if (const auto& key = tables.layout(directory).encryption_key) return !key->empty();
  return false;
}

// The group of the block does not know where the file's name is. It finishes a seal that is begun.
Task<> seal_for_other_groups(MetadataGroup& group) {
  std::vector<metadata::BeginSeal> seals;
  const metadata::Tables& tables = group.state().tables();
  for (const auto& [file, directory] : tables.unsealed())
    if (!tables.group().slots.contains(slot_of(file.file)) && is_now_encrypted(tables, file))
      seals.push_back({file, tables.file(file)->extents.back().block});
  for (const metadata::BeginSeal& seal : seals)
    (void)co_await group.propose(seal);  // else at the next look
}

}  // namespace

Task<> AppendTasks::turn(Term) {
  look();
  co_await seal_for_other_groups(group_);
}

// Blocks that are gone, or converted, are forgotten with their tasks.
void AppendTasks::look() {
  std::map<BlockId, Watched> seen;
  std::vector<AppendBlock> idle;
  at_work_.clear();
  for (BlockId after;;) {
    const auto page = group_.state().append_blocks(after, kPage);
    if (page.empty()) break;
    after = page.back().block;
    for (const AppendBlock& block : page) {
      const auto known = watched_.find(block.block);
      const bool same = known != watched_.end() && known->second.state == block.state;
      Watched& watched = seen[block.block];
      watched = same ? known->second : Watched{.state = block.state, .since = env_.now()};
      if (!needs_work(block, watched)) continue;
      if (is_given(watched)) {
        ++at_work_[watched.given_to];
      } else {
        idle.push_back(block);
      }
    }
  }
  watched_ = std::move(seen);
  for (const AppendBlock& block : idle) give(block, watched_[block.block]);
}

bool AppendTasks::needs_work(const AppendBlock& block, Watched& watched) {
  switch (block.state) {
    case LocatedState::kSealed: return true;
    case LocatedState::kSealing: return env_.now() - watched.since >= kSealingAfter;
    case LocatedState::kAppending: return needs_sealing(block, watched);
  }
  return false;
}

// An open block that lost a replica could lose what is acknowledged with the next one.
bool AppendTasks::needs_sealing(const AppendBlock& block, Watched& watched) {
  if (block.damaged || could_be_wider(block)) return true;
  if (is_now_encrypted(group_.state().tables(), block.file)) return true;
  NodeState worst = NodeState::kLive;
  for (const auto& shard : block.shards) worst = std::max(worst, state_of(shard.node));
  if (worst > NodeState::kSuspect) return true;
  if (worst == NodeState::kLive) watched.suspicious.reset();
  if (worst == NodeState::kSuspect) {
    if (!watched.suspicious) watched.suspicious = env_.now();
    if (env_.now() - *watched.suspicious >= kSuspiciousAfter) return true;
  }
  const Duration open = env_.now() - watched.since;
  if (open >= kMoveOnAfter && could_be_quicker(block)) return true;
  return open >= kOpenAfter || (block.activation == 0 && open >= kUnusedAfter);
}

// It was opened while servers were away or full, and they are back.
bool AppendTasks::could_be_wider(const AppendBlock& block) const {
  const auto& state = group_.state();
  if (block.shards.size() >= limits::kAppendReplicas) return false;
  const auto row = state.tables().block(block.block);
  if (!row || !repair::is_narrow(*row)) return false;
  return placement::servers_with_room(state.cluster_map(), limits::kBlockBytesMin) >
         block.shards.size();
}

// A block that was opened now would lie on fewer slow servers.
bool AppendTasks::could_be_quicker(const AppendBlock& block) const {
  const auto slow = std::ranges::count_if(
      block.shards, [this](const auto& shard) { return is_slow(shard.node); });
  if (slow == 0) return false;
  const metadata::Tables& tables = group_.state().tables();
  const auto next =
      tables.strategy().choose(tables.map(), {.count = static_cast<uint32_t>(block.shards.size()),
                                              .exclude = {},
                                              .seed = block.block.value,
                                              .shard_bytes = limits::kBlockBytesMin,
                                              .only_with_room = true});
  return next.size() == block.shards.size() &&
         std::ranges::count_if(next, [this](NodeId node) { return is_slow(node); }) < slow;
}

bool AppendTasks::is_slow(NodeId node) const {
  const placement::Node* known = group_.state().cluster_map().find(node);
  return known != nullptr && known->slow != placement::Slowness::kNone;
}

bool AppendTasks::is_given(const Watched& watched) const {
  const bool seal = watched.task.kind == AppendTaskKind::kSeal;
  const Duration patience = seal ? kSealAgainAfter : kConvertAgainAfter;
  return watched.given_to && env_.now() - watched.given_at < patience;
}

void AppendTasks::give(const AppendBlock& block, Watched& watched) {
  const NodeId node = chosen(block, watched.given_to);
  if (!node) return;
  watched.given_to = node;
  watched.given_at = env_.now();
  watched.taken = false;
  watched.task = {.file = block.file,
                  .block = block.block,
                  .generation = block.generation,
                  .kind = kind_of(block)};
  ++at_work_[node];
}

// The live replica with the least to do, another one than before and a quick one if there is any.
NodeId AppendTasks::chosen(const AppendBlock& block, NodeId before) const {
  NodeId best;
  std::tuple<bool, bool, size_t> least;
  for (const auto& shard : block.shards) {
    const NodeState state = state_of(shard.node);
    if (state != NodeState::kLive && state != NodeState::kDraining) continue;
    const auto found = at_work_.find(shard.node);
    const size_t busy = found == at_work_.end() ? 0 : found->second;
    const std::tuple load{shard.node == before, is_slow(shard.node), busy};
    if (busy >= kTasksPerServer || (best && load >= least)) continue;
    best = shard.node;
    least = load;
  }
  return best;
}

NodeState AppendTasks::state_of(NodeId node) const {
  const placement::Node* known = group_.state().cluster_map().find(node);
  return known == nullptr ? NodeState::kGone : known->state;
}

std::vector<AppendTask> AppendTasks::take(NodeId node) {
  std::vector<AppendTask> tasks;
  if (!in_term() || !at_work_.contains(node)) return tasks;
  for (auto& [block, watched] : watched_) {
    if (watched.given_to != node || watched.taken) continue;
    watched.taken = true;
    tasks.push_back(watched.task);
  }
  return tasks;
}

}  // namespace dogfs::nodes
