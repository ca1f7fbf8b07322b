#include "nodes/metadata/leader/repair.h"

#include <algorithm>
#include <climits>

#include "core/base/backoff.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/mutation.h"
#include "core/base/words.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/tables.h"
#include "core/repair/rows.h"
#include "nodes/metadata/leader/liveness.h"
#include "nodes/metadata/leader/orphans.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kPagePause = 1ms;
constexpr Duration kSurveyAgainAfter = 1s;
constexpr int kLooksWhileBusy = 5;  // the loop runs this many times as often while tasks are out
constexpr int kSurveyShare = 20;    // triggered surveys take at most 1/20 of the time
constexpr size_t kLookedAtPerTurn = 4096;
constexpr size_t kLookedAtPerHeartbeat = 128;
constexpr uint32_t kFailingAfter = 2;  // attempts
constexpr size_t kTroubleBytesMax = 512;
constexpr int kRepairPatienceFactorMax = 32;
constexpr size_t kMovesMax = 10'000;     // that one survey proposes
constexpr size_t kUnreadableMax = 1000;  // that are remembered
constexpr int kLast = INT_MAX;           // the rank of blocks that are only moved
constexpr Duration kClientsRecent = 2s;
constexpr Duration kLeftCounts = 45s;  // an orphan's grace, plus the time to report its deletion
// Tasks travel with heartbeats, so a server needs more small ones than large ones to stay busy.
constexpr size_t kLargeWeight = 8;
constexpr uint64_t kBytesPerWeight = limits::kBlockBytesDefault / kLargeWeight;

// The block's rank in the queue. Only urgent blocks get 0.
int rank_of(const repair::Need& need) {
  if (MUTANT("M112")) return 1;
  return need.urgent() || !need.salvage.empty() ? 0 : std::max(need.margin, 1);
}

bool needs_work(const repair::Need& need) { return need.any() || !need.salvage.empty(); }

size_t weight_of(const metadata::BlockRow& row) {
  return std::clamp<size_t>(row.length / kBytesPerWeight, 1, kLargeWeight);
}

}  // namespace

Duration Repair::pause() const {
  return options_.look_every / (given_.empty() ? 1 : kLooksWhileBusy);
}

Task<> Repair::begin_term() {
  // A new leader may not have applied the last losses that the one before it recorded.
  while (in_term() && !co_await group_.host().read_barrier())
    co_await env_.sleep(options_.look_every);
}

Task<> Repair::turn(Term term) {
  if (group_.state().settings().cluster_version < metadata::kPlacementsVersion) co_return;
  look_at_servers();
  review();
  if (survey_due()) co_await survey(term);
  if (!in_term()) co_return;
  review();
  dispatch(kLookedAtPerTurn);
  // The other groups may report after the survey that they do not need a server.
  if (group_.state().tables().partitioned()) co_await forget_empty();
}

void Repair::look_at_servers() {
  silence_ = {};
  for (const auto& [id, node] : group_.state().cluster_map().nodes()) {
    if (node.kind != placement::NodeKind::kChunk) continue;
    if (node.state == placement::NodeState::kDraining && liveness_.silent(id))
      silence_.suspect.insert(id);
    const bool emptied = node.state == placement::NodeState::kDraining && liveness_.dead(id);
    if (node.state != placement::NodeState::kDead && !emptied) {
      dead_.erase(id);
      continue;
    }
    if (emptied) silence_.dead.insert(id);
    const Instant since = dead_.emplace(id, env_.now()).first->second;
    if (env_.now() - since < options_.rebuild_after) silence_.awaited.insert(id);
  }
  const uint64_t signs = server_signs();
  if (std::exchange(server_signs_seen_, signs) != signs) unsalvageable_.clear();
}

// A digest that changes whenever a block may have come to need repair.
uint64_t Repair::signs() const {
  Digest digest;
  digest.add(group_.state().counters().blocks_below_full_width).add(shard_changes_);
  return digest.add(server_signs()).value();
}

uint64_t Repair::server_signs() const {
  Digest digest;
  for (const auto& [id, node] : group_.state().cluster_map().nodes())
    if (node.kind == placement::NodeKind::kChunk)
      digest.add(uint64_t{id.value})
          .add(static_cast<uint64_t>(node.state))
          .add(static_cast<uint64_t>(node.slow))
          .add(std::string_view(node.zone))
          .add(std::string_view(node.address))
          .add(uint64_t{silence_.awaited.contains(id)})
          .add(uint64_t{silence_.dead.contains(id)})
          .add(uint64_t{silence_.suspect.contains(id)});
  return digest.value();
}

bool Repair::survey_due() const {
  if (!report_.surveyed) return true;
  const Duration since = env_.now() - surveyed_at_;
  if (since >= options_.survey_every) return true;
  const bool finished = given_.empty() && report_.repaired != repaired_seen_;
  if (finished && since >= kSurveyShare * survey_took_) return true;
  // A block's need also ends when the block is converted or removed.
  const bool done = given_.empty() && report_.blocks + report_.moving + report_.exposed > 0;
  return (done || signs() != signs_seen_) &&
         since >= std::max<Duration>(kSurveyAgainAfter, kSurveyShare * survey_took_);
}

Task<> Repair::survey(Term term) {
  const Instant begun = env_.now();
  const uint64_t signs_before = signs();
  const uint64_t repaired = report_.repaired;
  needed_.clear();
  Survey found{.balance = balance(),
               .domains = placement::FailureDomains(group_.state().cluster_map()),
               .queue = {},
               .moves = {},
               .unreadable = {},
               .report = {}};
  Queue urgent;
  for (BlockId after;;) {
    after = repair::visit_blocks(
        group_.state(), after,
        [&](BlockId block, const metadata::BlockRow& row) { count(block, row, found); });
    if (!after) break;
    // Blocks without a margin are handed out before the survey ends.
    if (!found.queue.empty() && found.queue.begin()->first <= 0) {
      while (!found.queue.empty() && found.queue.begin()->first <= 0) {
        urgent.insert(*found.queue.begin());
        queue_.insert(found.queue.extract(found.queue.begin()));
      }
      review();
      dispatch(kLookedAtPerTurn);
    }
    co_await env_.sleep(kPagePause);
    if (!group_.leads(term)) co_return;
  }
  found.queue.merge(urgent);
  std::map<BlockId, uint32_t> attempts;
  for (const auto& [margin, block] : found.queue)
    if (const auto known = attempts_.find(block); known != attempts_.end()) attempts.insert(*known);
  attempts_ = std::move(attempts);
  queue_ = std::move(found.queue);
  moves_ = std::move(found.moves);
  unreadable_ = std::move(found.unreadable);
  without_place_.clear();
  without_room_.clear();
  found.report.repaired = report_.repaired;
  report_ = std::move(found.report);
  report_.surveyed = true;
  signs_seen_ = signs_before;
  repaired_seen_ = repaired;
  surveyed_at_ = env_.now();
  survey_took_ = surveyed_at_ - begun;
  dispatch(kLookedAtPerTurn);  // at once, so that the report counts the blocks without a place
  unneeded_.clear();
  for (const auto& [id, since] : dead_)
    if (!needed_.contains(id)) unneeded_[id] = group_.state().cluster_map().find(id)->changed;
  co_await forget_empty();
}

// Declares dead servers gone that no block needs, unless the cluster would then be too small for
// its storage policy.
Task<> Repair::forget_empty() {
  if (held_ || !others_do_without_) co_return;
  for (const auto& [id, changed] : std::map(unneeded_)) {
    const auto& map = group_.state().cluster_map();
    const auto* node = map.find(id);
    const bool spare = map.registered(placement::NodeKind::kChunk) >
                       group_.state().settings_in_force().policy.width();
    if (silence_.awaited.contains(id) || !spare) continue;
    if (node == nullptr || node->state != placement::NodeState::kDead) continue;
    if (node->changed != changed || !others_do_without_(*node)) continue;
    const metadata::SetNodeState gone{id, placement::NodeState::kGone, node->changed};
    env_.log().info("{} is dead and no block needs it: it counts as gone", node->name);
    co_await group_.propose(gone);  // refused when it has come back
  }
}

repair::Balance Repair::balance() {
  while (!left_.empty() && env_.now() - left_.front().since >= kLeftCounts) left_.pop_front();
  std::map<NodeId, repair::Space> space;
  for (const auto& [node, server] : servers_) space.emplace(node, server.space);
  for (const Left& left : left_) {
    uint64_t& used = space[left.node].used_bytes;
    used -= std::min(used, left.bytes);
  }
  return {group_.state().cluster_map(), space, options_.apart_percent};
}

void Repair::count(BlockId block, const metadata::BlockRow& row, Survey& found) {
  if (repair::is_unused_pack(group_.state(), block, row)) return;
  const repair::Need need = need_of(block, row);
  // An open pack is sealed from the servers that are left once the dead ones count as gone.
  const bool does_without = row.pack && row.unsealed() && need.margin >= 0;
  if (!dead_.empty() && !row.is_garbage() && !does_without)
    for (const NodeId node : repair::nodes_of(row))
      if (dead_.contains(node)) needed_.insert(node);
  count_need(block, need, found);
  if (need.lacks) return;
  if (const auto domain = repair::exposed_to(row, found.domains)) {
    ++found.report.exposed;
    found.report.exposed_to = found.domains.name(*domain);
  }
  if (need.any() || found.moves.size() >= kMovesMax) return;
  if (group_.state().settings().strategy != placement::StrategyKind::kWeightedSpread) return;
  const auto move = found.balance.move_for(row);
  if (!move) return;
  found.moves.emplace(block, *move);
  found.queue.emplace(kLast, block);
  ++found.report.balancing;
}

void Repair::count_need(BlockId block, const repair::Need& need, Survey& found) {
  proto::RepairReport& report = found.report;
  const bool damaged = !need.salvage.empty() && attempts(block) < kFailingAfter;
  if (need.lacks && need.margin >= 0) {
    const bool first = report.blocks == report.lost + report.unreadable + report.damaged;
    const auto margin = static_cast<uint32_t>(need.margin);
    report.margin = first ? margin : std::min(report.margin, margin);
  }
  report.damaged += damaged;
  report.lost += need.lost && !damaged;
  report.unreadable += need.margin < 0 && !need.lost && !damaged;
  report.at_risk += need.lacks && need.margin == 0;
  report.blocks += need.lacks;
  report.moving += !need.lacks && !need.move.empty();
  if (need.margin < 0 && !damaged && found.unreadable.size() < kUnreadableMax)
    found.unreadable.insert(block);
  if (needs_work(need)) found.queue.emplace(rank_of(need), block);
}

// Workers of older builds would never say that a block cannot be salvaged.
repair::Need Repair::need_of(BlockId block, const metadata::BlockRow& row) const {
  repair::Need need = repair::need_of(row, group_.state().cluster_map(), silence_);
  const bool known = group_.state().settings().cluster_version >= metadata::kTrustedStatusVersion;
  if (!known || unsalvageable_.contains(block)) need.salvage.clear();
  return need;
}

void Repair::unsalvageable(BlockId block) {
  const auto given = given_.find(block);
  if (given == given_.end() || given->second.margin >= 0) return;
  given_.erase(given);
  unsalvageable_.insert(block);
  shards_changed();
}

void Repair::failed(NodeId node, std::string_view trouble) {
  if (const auto* worker = group_.state().cluster_map().find(node))
    trouble_ = fmt::format("{}: {}", worker->name, trouble.substr(0, kTroubleBytesMax));
}

uint64_t Repair::bytes_per_second(NodeId node) const {
  const auto known = servers_.find(node);
  return known == servers_.end() ? 0 : known->second.bytes_per_second;
}

Repair::Heard Repair::heard_of(NodeId node) const {
  const auto known = servers_.find(node);
  if (known == servers_.end()) return {};
  const auto& served = known->second.served_clients;
  return {known->second.space, served && env_.now() - *served < kClientsRecent / 2};
}

void Repair::heard(NodeId node, repair::Space space, bool serves_clients,
                   uint64_t bytes_per_second) {
  Server& server = servers_[node];
  server.space = space;
  server.bytes_per_second = bytes_per_second;
  if (serves_clients) server.served_clients = env_.now();
}

// Recounts the load of each worker, and drops the tasks that are done or abandoned.
void Repair::review() {
  at_work_.clear();
  all_at_work_ = 0;
  planned_.clear();
  for (auto each = given_.begin(); each != given_.end();) {
    const auto& [block, given] = *each;
    const auto row = group_.state().tables().block(block);
    const bool changed = !row || row->placement_version != given.task.placement;
    if (!changed && !is_abandoned(block, given)) {
      at_work_[given.task.shards.front().node] += given.weight;
      all_at_work_ += given.weight;
      for (const auto& shard : given.task.shards) planned_[shard.node] += given.shard_bytes;
      ++each;
      continue;
    }
    if (changed) {
      finish(block, given);
    } else {
      ++attempts_[block];
      env_.log().info("{} did not finish the repair of block {}; it is tried again",
                      group_.state().cluster_map().find(given.task.shards.front().node)->name,
                      block);
    }
    each = given_.erase(each);
  }
  report_.under_way = given_.size();
}

bool Repair::is_abandoned(BlockId block, const Given& given) const {
  const auto* worker = group_.state().cluster_map().find(given.task.shards.front().node);
  // The log takes no shards for such a server.
  if (worker == nullptr || worker->state > placement::NodeState::kSuspect) return true;
  const Backoff patience(options_.again_after, kRepairPatienceFactorMax * options_.again_after);
  return env_.now() - given.at >= patience.after(attempts(block));
}

void Repair::finish(BlockId block, const Given& given) {
  attempts_.erase(block);
  const auto row = group_.state().tables().block(block);
  if (!row || row->placement_version != given.task.placement.next()) return;
  ++report_.repaired;
  for (const auto& [index, node] : given.before) {
    orphans_.suspect(node,
                     {.block = block, .index = index, .generation = row->generation, .until = {}});
    left_.push_back({.since = env_.now(), .node = node, .bytes = given.shard_bytes});
  }
  env_.log().info("block {}, margin {}: {} {}", block, given.margin,
                  given.moves ? "moved" : "rebuilt", counted(given.task.shards.size(), "shard"));
}

// An urgent block that has failed once holds up no others, because it may never succeed.
void Repair::dispatch(size_t looks_max) {
  if (held_) return;
  urgent_left_ = false;
  size_t looked_at = 0;
  for (auto each = queue_.begin(); each != queue_.end() && looked_at < looks_max; ++looked_at) {
    const auto [rank, block] = *each;
    if (rank > 0 && (urgent_left_ || gives_way_)) break;
    const bool wanted = given_.contains(block) || give(block, rank);
    urgent_left_ |= wanted && rank == 0 && attempts(block) == 0;
    each = wanted ? std::next(each) : queue_.erase(each);
  }
  report_.without_place = without_place_.size();
  report_.without_room = without_room_.size();
  report_.under_way = given_.size();
}

// Returns false when the block leaves this place in the queue: it needs no work any more, it has
// become less urgent, or no server can take its shards.
bool Repair::give(BlockId block, int rank) {
  const auto row = group_.state().tables().block(block);
  const auto& map = group_.state().cluster_map();
  if (!row || (attempts(block) > 0 && MUTANT("M26"))) return false;
  const repair::Need need = need_of(block, *row);
  if (need.any() && rank_of(need) > rank) {
    queue_.emplace(rank_of(need), block);
    return false;
  }
  const auto targets = targets_of(block, *row, need);
  if (targets.empty() && !need.any()) return false;
  if (targets.empty()) {
    without_place_.insert(block);
    if (repair::lacks_only_room(*row, map)) without_room_.insert(block);
    return false;
  }
  if (!has_capacity(need, targets.front().node)) return true;
  Given given{.task = {.block = block,
                       .placement = row->placement_version,
                       .shards = {},
                       .urgent = rank_of(need) == 0},
              .before = {},
              .at = env_.now(),
              .margin = need.margin,
              .shard_bytes = repair::shard_bytes(*row),
              .weight = weight_of(*row),
              .moves = need.rebuild.empty() && need.salvage.empty()};
  for (const auto& [index, node] : targets) {
    const metadata::ShardRow& shard = row->shards[index];
    given.task.shards.push_back({.index = index,
                                 .node = node,
                                 .address = map.find(node)->address,
                                 .proven = shard.durable || shard.lost});
    if (shard.node && shard.node != node) given.before.push_back({index, shard.node});
    planned_[node] += given.shard_bytes;
  }
  at_work_[targets.front().node] += given.weight;
  all_at_work_ += given.weight;
  given_.emplace(block, std::move(given));
  return true;
}

std::vector<repair::Target> Repair::targets_of(BlockId block, const metadata::BlockRow& row,
                                               const repair::Need& need) const {
  const auto& map = group_.state().cluster_map();
  if (need.any())
    return repair::targets_for(row, need, map,
                               placement::strategy_of(group_.state().settings().strategy), block,
                               attempts(block), &planned_);
  std::vector<repair::Target> in_place;
  in_place.reserve(need.salvage.size());
  for (const uint32_t index : need.salvage) in_place.push_back({index, row.shards[index].node});
  if (!in_place.empty()) return in_place;
  const auto move = moves_.find(block);
  if (need.waits || move == moves_.end() || !repair::can_move(row, move->second, map)) return {};
  return {move->second};
}

// Whether the worker, and the cluster as a whole, can take one more task.
bool Repair::has_capacity(const repair::Need& need, NodeId worker) const {
  const auto known = at_work_.find(worker);
  const size_t at_work = known == at_work_.end() ? 0 : known->second;
  if (at_work >=
      kLargeWeight * (need.rebuild.empty() ? options_.moves_per_server : options_.per_server))
    return false;
  const bool waits_for_clients = std::ranges::any_of(servers_, [this](const auto& server) {
    const auto& served = server.second.served_clients;
    return served && env_.now() - *served < kClientsRecent;
  });
  const auto& state = group_.state();
  const size_t live =
      state.cluster_map().count(placement::NodeKind::kChunk, placement::NodeState::kLive);
  const size_t width = std::max(1u, state.settings().policy.width());
  return !waits_for_clients || all_at_work_ < kLargeWeight * std::max<size_t>(1, live / width);
}

std::vector<metadata::RepairTask> Repair::take(NodeId node) {
  std::vector<metadata::RepairTask> tasks;
  if (!in_term() || held_ || !at_work_.contains(node)) return tasks;
  review();
  dispatch(kLookedAtPerHeartbeat);
  for (auto& [block, given] : given_) {
    if (given.taken || given.task.shards.front().node != node) continue;
    given.taken = true;
    tasks.push_back(given.task);
  }
  return tasks;
}

// The number of failed attempts to repair this block.
uint32_t Repair::attempts(BlockId block) const {
  const auto known = attempts_.find(block);
  return known == attempts_.end() ? 0 : known->second;
}

// A survey that found nothing missing counts only while signs() is unchanged.
proto::RepairReport Repair::report() const {
  if (!in_term()) return {};
  proto::RepairReport report = report_;
  if (report.blocks == 0 && signs() != signs_seen_) report.surveyed = false;
  report.failing = static_cast<uint64_t>(std::ranges::count_if(
      attempts_, [](const auto& block) { return block.second >= kFailingAfter; }));
  if (report.failing > 0) report.trouble = trouble_;
  report.absences = absences();
  return report;
}

std::vector<proto::AbsenceReport> Repair::absences() const {
  using std::chrono::seconds;
  std::vector<proto::AbsenceReport> all;
  for (const auto& [id, node] : group_.state().cluster_map().nodes()) {
    const bool away =
        node.state == placement::NodeState::kSuspect || node.state == placement::NodeState::kDead;
    if (node.kind != placement::NodeKind::kChunk || node.state == placement::NodeState::kGone ||
        !(away || liveness_.silent(id)))
      continue;
    const auto dead = dead_.find(id);
    const Duration until_rebuilt =
        options_.rebuild_after +
        (dead == dead_.end() ? liveness_.until_dead(id) : dead->second - env_.now());
    const auto silent = std::chrono::duration_cast<seconds>(liveness_.silence(id)).count();
    all.push_back(
        {.node = id,
         .since_wall_seconds = proto::wall_seconds(env_.wall_now()) - static_cast<uint32_t>(silent),
         .rebuild_in_seconds = static_cast<uint64_t>(
             std::chrono::ceil<seconds>(std::max(until_rebuilt, Duration())).count())});
  }
  return all;
}

}  // namespace dogfs::nodes
