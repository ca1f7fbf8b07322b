#include "nodes/metadata/leader/deletion.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/limits.h"
#include "core/env/hold_up.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/adoption.h"
#include "core/placement/reserve.h"

namespace dogfs::nodes {
namespace {
constexpr Duration kLookAtGarbageEvery = 1s;
constexpr size_t kOrdersPerEntry = 512;
// Every replica applies the entries of a mass removal between those of clients. So the loop rests
// for each name or block, and longer while the log is slow or clients write.
constexpr Duration kRestPerRemoved = 100us;
constexpr int kRestsBesideClients = 2;
constexpr int64_t kRemovedPerCommitOfRest = 256;
constexpr Duration kLeastDeletionRest = 1ms;
constexpr Duration kRestAfterGarbageBudget = 10ms;
constexpr Duration kLeastReservation = 20s;
// The simulator lets the commit of a move race with the order to delete its reserved block.
constexpr std::string_view kReservationsEndEarly = "the reservations of blocks end early";
constexpr Duration kShortGrace = 5s;  // when disks are full
constexpr Duration kGraceWhileWritersWait = 1s;
// Readers of a converted pack ask for its new shards, and an import adopts those.
constexpr Duration kPackLogGrace = 30s;
constexpr Duration kHeldBlocksCheckedWithin = 4s;
constexpr size_t kLingeringCountedMax = 256;
// The cluster's clock says of an age up to so much more than is true.
constexpr Duration kClockError = 1min;

// With so much of a disk free garbage has all of its grace, with so little next to none.
constexpr int64_t kPlentyPercent = 20;
constexpr int64_t kScarcePercent = 5;

Duration shortened(Duration grace, Duration least, int64_t free_percent) {
  if (free_percent >= kPlentyPercent || grace <= least) return grace;
  const int64_t above = std::max(free_percent, kScarcePercent) - kScarcePercent;
  return least + (grace - least) / (kPlentyPercent - kScarcePercent) * above;
}

// This cluster's first attempt to convert an imported block has the generation of the old
// cluster's, whose shards may be all that is left. They stay until the block is converted.
bool awaits_adoption(const metadata::Tables& tables, BlockId block, Generation generation) {
  return generation == metadata::kLogGeneration.next() &&
         metadata::is_converted_since(
             tables, {.block = block, .generation = generation, .placement = {}, .node = {}});
}

placement::NodeState state_of_holder(const placement::ClusterMap& map, NodeId node) {
  const placement::Node* known = map.find(node);
  return known == nullptr ? placement::NodeState::kGone : known->state;
}

}  // namespace

bool Deletion::is_active() const { return in_term() && !current().tables().settings().importing; }

void Deletion::row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) {
  clients_wrote_ |= key.tag == metadata::Tag::kSession;
  if (sign < 0 ? key.tag == metadata::Tag::kOldRow
               : key.tag == metadata::Tag::kBlock && metadata::peek_held(value))
    held_in_doubt_until_ = env_.now() + kHeldBlocksCheckedWithin;
  if (key.tag != metadata::Tag::kBlock || sign < 0 || !in_term()) return;
  if (metadata::peek_block_state(value) == metadata::BlockState::kGarbage ||
      metadata::peek_append(value))
    changed_.insert(BlockId(key.id));
}

Task<> Deletion::turn(Term) {
  rest_owed_ = kLeastDeletionRest;
  has_more_ = false;
  if (is_active()) co_await take_removal_step();
  if (is_active()) queue_new_garbage();
  if (is_active()) co_await order_what_is_due();
  if (is_active()) {
    auto lost = shards_of_gone_server();
    if (!lost) lost = shards_that_hold_up();
    const size_t count = lost ? lost->shards.size() : 0;
    if (lost && co_await propose(*std::move(lost), count)) has_more_ = true;
  }
  if (std::exchange(clients_wrote_, false)) rest_owed_ *= kRestsBesideClients;
  pause_ = has_more_ ? std::min(rest_owed_, kLookAtGarbageEvery) : kLookAtGarbageEvery;
}

// `entries`: the size of the operation, unless its answer tells it.
Task<Result<metadata::Reply>> Deletion::propose(metadata::Operation operation, size_t entries) {
  const Instant begun = env_.now();
  auto done = co_await current().propose(std::move(operation));
  if (!done) env_.log().debug("deletion: {}", done.error());
  if (const auto* step = done ? std::get_if<metadata::StepTaken>(&*done) : nullptr)
    entries = step->entries;
  rest_owed_ += static_cast<int64_t>(entries) *
                std::max(kRestPerRemoved, (env_.now() - begun) / kRemovedPerCommitOfRest);
  co_return done;
}

Task<> Deletion::take_removal_step() {
  if (env_.now() < next_removal_) co_return;
  bool advanced = false;
  if (current().state().removal_pending()) {
    const auto step = co_await propose(metadata::RemoveStep{options_.step_entries}, 0);
    const auto* taken = step ? std::get_if<metadata::StepTaken>(&*step) : nullptr;
    advanced = taken != nullptr && taken->entries > 0;
  }
  if (in_term() && current().state().old_versions_pending() &&
      co_await propose(metadata::MoveVersions{options_.step_entries}, 0))
    advanced = true;
  // A step that did nothing waits for other groups.
  if (!advanced) next_removal_ = env_.now() + kLookAtGarbageEvery / 2;
  has_more_ |= advanced;
}

void Deletion::queue_new_garbage() {
  if (swept_ == BlockId()) changed_ = {};  // a whole pass begins
  for (auto budget = group_.budget(); swept_ || !changed_.empty(); budget.spend()) {
    if (!budget.left()) {
      has_more_ = true;
      rest_owed_ += kRestAfterGarbageBudget;
      return;
    }
    BlockId block = changed_.take();
    if (swept_ && block > *swept_) continue;  // the pass will come to it
    if (!block) swept_ = block = garbage().waiting().next(*swept_);
    if (!block) swept_.reset();
    for (const Waiting& waiting : waiting_in(block)) queue(waiting, known_since(waiting));
  }
}

std::vector<Deletion::Waiting> Deletion::waiting_in(BlockId block) const {
  std::vector<Waiting> all;
  if (!garbage().waiting().contains(block)) return all;
  const metadata::StateMachine& state = current().state();
  const BlockId before(block.value - 1);
  if (!state.tables().local().work().formers().contains(block)) {
    for (metadata::GarbageBlock& found : state.garbage(before, 1)) {
      Grace grace = Grace::kByRoom;
      if (found.waste == metadata::Waste::kUnread) grace = Grace::kNone;
      if (found.waste == metadata::Waste::kReserved) grace = Grace::kReservation;
      all.push_back({{found.block, {}}, found.clock, grace, std::move(found.shards)});
    }
    return all;
  }
  for (metadata::FormerBlock& former : state.formers(before, 1)) {
    if (former.ordered || awaits_adoption(state.tables(), block, former.name.generation)) continue;
    const bool is_pack_log =
        former.name.generation == metadata::kLogGeneration && state.tables().block(block)->pack;
    const Grace usual = is_pack_log ? Grace::kPackLog : Grace::kByRoom;
    // Nobody has read an abandoned conversion. It gets no grace once it stands in the way of the
    // next attempt, which a log that lacks a replica may wait for.
    const Grace grace = garbage().blocked_conversions().contains(block) ? Grace::kNone : usual;
    all.push_back({former.name, former.clock, grace, std::move(former.shards)});
  }
  return all;
}

void Deletion::queue(const Waiting& waiting, Instant since) {
  if (waiting.grace != Grace::kNone) since = std::chrono::ceil<std::chrono::seconds>(since);
  const auto add_for = [&](NodeId node) {
    Batch& batch = queues_[{node, waiting.grace}][since];
    if (waiting.name.generation)
      batch.formers.insert(waiting.name);
    else
      batch.garbage.insert(waiting.name.block);
  };
  if (waiting.grace == Grace::kNone || waiting.shards.empty()) return add_for({});
  for (const metadata::GarbageShard& shard : waiting.shards) add_for(shard.node);
}

// What this leader has just seen others may have counted for a while.
Instant Deletion::known_since(const Waiting& waiting) const {
  const uint64_t clock = current().state().trash_clock();
  const Duration counted =
      std::chrono::seconds(clock - std::min(clock, waiting.clock.value_or(clock)));
  return env_.now() - std::max(Duration(0), counted - kClockError);
}

Duration Deletion::grace_in(const QueueName& queue) const {
  const auto [node, kind] = queue;
  if (kind == Grace::kNone) return {};
  const SpacePressure& pressure = group_.space_pressure();
  const bool is_awaited = pressure.wanted_bytes(node, env_.now()) > 0;
  const int64_t free = is_awaited ? 0 : free_percent(node);
  if (kind == Grace::kReservation) {
    const Duration moving = env_.now() - pressure.oldest_move().value_or(env_.now());
    return shortened(std::max(options_.grace, kLeastReservation), kLeastReservation + moving, free);
  }
  return shortened(
      kind == Grace::kPackLog ? std::min(options_.grace, kPackLogGrace) : options_.grace,
      is_awaited ? kGraceWhileWritersWait : kShortGrace, free);
}

// Of servers that are not heard nothing is known, and nothing would be freed there now.
int64_t Deletion::free_percent(NodeId node) const {
  const placement::Node* known = current().state().cluster_map().find(node);
  const bool heard = known != nullptr && (known->state == placement::NodeState::kLive ||
                                          known->state == placement::NodeState::kDraining);
  if (!heard || known->capacity_bytes < 100) return 100;
  const uint64_t percent = placement::free_bytes_for(*known, placement::SpaceUse::kNewData) /
                           (known->capacity_bytes / 100);
  return static_cast<int64_t>(std::min<uint64_t>(100, percent));
}

// A name in a queue may be ordered already. A reserved block may be in use by now, or garbage of
// another kind.
std::map<metadata::FormerName, Deletion::Waiting> Deletion::take_due() {
  std::map<metadata::FormerName, Waiting> due;
  auto budget = group_.budget();
  for (auto& [queue, batches] : queues_) {
    const bool ends_early = ends_reservation_early_ && queue.second == Grace::kReservation;
    const Instant latest = ends_early ? kNever : env_.now() - grace_in(queue);
    for (; !batches.empty() && batches.begin()->first <= latest; budget.spend()) {
      if (!budget.left() || due.size() == kOrdersPerEntry) {
        has_more_ = true;
        return due;
      }
      Batch& batch = batches.begin()->second;
      const metadata::FormerName name = batch.formers.empty()
                                            ? metadata::FormerName{batch.garbage.take(), {}}
                                            : batch.formers.extract(batch.formers.begin()).value();
      if (batch.garbage.empty() && batch.formers.empty()) batches.erase(batches.begin());
      if (due.contains(name)) continue;
      for (Waiting& waiting : waiting_in(name.block))
        if (waiting.name == name && waiting.grace == queue.second)
          due.emplace(name, std::move(waiting));
    }
  }
  return due;
}

Task<> Deletion::order_what_is_due() {
  ends_reservation_early_ |= env_.buggify(kReservationsEndEarly);
  const auto due = take_due();
  std::erase_if(queues_, [](const auto& queue) { return queue.second.empty(); });
  if (due.empty()) co_return;
  metadata::OrderDeletion order;
  for (const auto& [name, waiting] : due)
    name.generation ? order.former.push_back(name) : order.blocks.push_back(name.block);
  const auto is_reserved = [](const auto& one) { return one.second.grace == Grace::kReservation; };
  if (std::ranges::any_of(due, is_reserved) && std::exchange(ends_reservation_early_, false))
    co_await env_.sleep(kHoldUpStep);
  while (env_.buggify(kLeaderHeldUp)) co_await env_.sleep(kHoldUpStep);
  (void)co_await propose(std::move(order), due.size());
  // The entry may have failed, or passed over a block.
  for (const auto& [name, waiting] : due)
    if (garbage().waiting().contains(name.block))
      queue(waiting, env_.now() + kLookAtGarbageEvery - grace_in({{}, waiting.grace}));
}

// A server that is gone confirms nothing, so the leader does so in its place.
std::optional<metadata::AckDeleted> Deletion::shards_of_gone_server() const {
  const bool named =
      current().state().settings().cluster_version >= metadata::kGenerationsDeletedVersion;
  for (const auto& [node, server] : garbage().servers()) {
    if (server.ordered.empty() ||
        state_of_holder(current().state().cluster_map(), node) != placement::NodeState::kGone)
      continue;
    metadata::AckDeleted lost{node, {}};
    for (const Order& order : orders_for(node, limits::kDeletionsPerHeartbeatMax))
      lost.shards.push_back({order.block, order.shard, named ? order.generation : Generation()});
    return lost;
  }
  return std::nullopt;
}

// A dead server confirms no deletion, and does not count as gone while a block needs it. So a block
// whose conversion waits for that deletion would wait for ever. A server that dies during its drain
// keeps that state. Should the server return, its report shows these shards as orphans. Older
// builds report no append logs, so those keep their orders. One generation alone holds nothing up.
std::optional<metadata::AckDeleted> Deletion::shards_that_hold_up() {
  const metadata::StateMachine& state = current().state();
  if (state.settings().cluster_version < metadata::kGenerationsDeletedVersion) return std::nullopt;
  for (const auto budget = group_.budget(); budget.left();) {
    const BlockId block = garbage().blocked_conversions().next(held_up_seen_);
    held_up_seen_ = block;
    if (!block) break;
    for (const auto& shard : metadata::ordered_shards(*state.tables().block(block))) {
      if (shard.generation == metadata::kLogGeneration) continue;
      const placement::NodeState holder = state_of_holder(state.cluster_map(), shard.node);
      if (holder == placement::NodeState::kDead || holder == placement::NodeState::kDraining)
        return metadata::AckDeleted{shard.node, {{block, shard.index, shard.generation}}};
    }
  }
  return std::nullopt;
}

proto::FreeingReport Deletion::freeing(NodeId node) const {
  if (!is_active()) return {};
  const auto server = garbage().servers().find(node);
  if (server == garbage().servers().end()) return {};
  proto::FreeingReport report{.waiting_bytes = server->second.waiting_bytes,
                              .ordered_bytes = server->second.ordered_bytes};
  if (report.waiting_bytes == 0) return report;
  std::vector<Duration> ends;
  for (auto at = queues_.lower_bound({node, Grace::kNone});
       at != queues_.end() && at->first.first == node; ++at)
    for (const Instant since : {at->second.begin()->first, at->second.rbegin()->first})
      ends.push_back(std::min(since, env_.now()) + grace_in(at->first) - env_.now());
  if (ends.empty()) ends.push_back(grace_in({node, Grace::kByRoom}));  // not in a queue yet
  const auto seconds = [](Duration left) {
    return static_cast<uint64_t>(
        std::chrono::ceil<std::chrono::seconds>(std::max<Duration>(left, 1s)).count());
  };
  report.next_seconds = seconds(std::ranges::min(ends));
  report.last_seconds = seconds(std::ranges::max(ends));
  return report;
}

// A removed file lingers for mounts that may have it open, so no shortage may cut that time.
uint64_t Deletion::releasing_bytes() const {
  const SpacePressure& pressure = group_.space_pressure();
  if (!is_active() || !pressure.has_waiting_writers(env_.now())) return 0;
  const metadata::Tables& tables = current().tables();
  const auto& lingering = tables.local().posix().lingering();
  if (lingering.size() > kLingeringCountedMax) return limits::kFileBytesMax;
  uint64_t bytes = pressure.is_compacting(env_.now()) ? tables.local().rewrites().dead_bytes() : 0;
  if (env_.now() < held_in_doubt_until_) bytes += tables.local().counters().held_bytes;
  for (const metadata::FileHandle file : lingering)
    if (const auto row = tables.file(file); row && !row->is_inline()) bytes += row->data_bytes();
  return std::min(bytes, limits::kFileBytesMax);
}

bool Deletion::has_orders() const {
  return is_active() && std::ranges::any_of(garbage().servers(), [](const auto& server) {
           return !server.second.ordered.empty();
         });
}

bool Deletion::has_orders_for(NodeId node) const {
  if (!is_active()) return false;
  const auto server = garbage().servers().find(node);
  return server != garbage().servers().end() && !server->second.ordered.empty();
}

// No generation that is ordered deleted ever comes back, so its shards go whatever placed them.
std::vector<Deletion::Order> Deletion::orders_for(NodeId node, size_t limit) const {
  std::vector<Order> orders;
  if (!has_orders_for(node)) return orders;
  const metadata::BlockSet& blocks = garbage().servers().at(node).ordered;
  for (BlockId block = blocks.next({}); block && orders.size() < limit; block = blocks.next(block))
    for (const auto& shard : metadata::ordered_shards(*current().tables().block(block)))
      if (shard.node == node && orders.size() < limit)
        orders.push_back({block, shard.index, shard.generation, kAnyPlacement});
  return orders;
}

}  // namespace dogfs::nodes
