#include "nodes/transport/append_sealer.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <tuple>

#include "core/base/backoff.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/proto/append.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/transport/append_replica.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/open_commands.h"
#include "nodes/transport/server_name.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kReplicaLimit = waits::kDiskAnswer;
constexpr Duration kStragglerLimit =
    waits::kQuickHedge;  // for the others, once a quorum has answered
constexpr Duration kCatchUpLimit = waits::kProcedure;
constexpr Duration kSpareLogLimit = waits::kHedge;  // for copies that nobody was promised
constexpr Duration kPause = 200ms;                  // doubled each time: each try costs log entries
constexpr Duration kSealPauseMax = 1s;
constexpr Duration kSealTryLimit = waits::kQuickHedge;
constexpr Duration kCloseLimit = kReplicaLimit + 1s;  // for one server that seals for a user

// Those of the block's servers that have left the cluster; none if the leader does not say soon.
Task<std::set<NodeId>> gone_servers(AppendSealer::Parts parts, metadata::FileHandle file,
                                    BlockId block) {
  Session session(parts.env, parts.calls, kSealTryLimit, std::nullopt);
  const auto located = co_await session.query_for<metadata::FileLocation>(
      metadata::LocateQuery{.path = {},
                            .file = file,
                            .offset = UINT64_MAX,
                            .length = 0,
                            .reading = metadata::Reading::kStored});
  std::set<NodeId> gone;
  if (!located || located->value.blocks.empty()) co_return gone;
  const metadata::LocatedBlock& tail = located->value.blocks.back();
  for (const metadata::LocatedShard& replica : tail.shards)
    if (tail.block == block && replica.state == placement::NodeState::kGone)
      gone.insert(replica.node);
  co_return gone;
}

// Gives the replicas the present addresses of their servers, if the leader tells them soon.
Task<> renew_addresses(AppendSealer::Parts parts, std::vector<metadata::PlacedShard>& replicas) {
  ServerAddresses& addresses = parts.calls.chunk_servers();
  if (!co_await addresses.renew()) co_return;
  for (metadata::PlacedShard& replica : replicas)
    replica.address = addresses.of(replica.node, replica.address, Instant::min());
}

}  // namespace

struct AppendSealer::Round {
  Round(Env& env, metadata::SealBegun b) : begun(std::move(b)), changed(env) {}

  size_t quorum() const {
    return begun.quorum > 0 ? begun.quorum
                            : metadata::append_seal_quorum(begun.block.shards.size());
  }
  const metadata::PlacedShard& longest() const {
    const auto found =
        std::ranges::max_element(begun.block.shards, {}, [&](const metadata::PlacedShard& shard) {
          const auto held = lengths.find(shard.index);
          return std::tuple(held != lengths.end(), held == lengths.end() ? 0 : held->second,
                            !damaged.contains(shard.index));
        });
    return *found;
  }
  // Nobody is left who could know of more.
  bool all_said() const {
    return std::ranges::all_of(begun.block.shards, [&](const metadata::PlacedShard& shard) {
      const bool given_up =
          gone.contains(shard.node) && std::ranges::count(begun.lost, shard.index) > 0;
      return lengths.contains(shard.index) || cut.contains(shard.index) ||
             without.contains(shard.index) || given_up;
    });
  }
  // Replicas that have spoken, or may yet. A log is given up only once its loss is recorded.
  size_t left() const {
    return std::ranges::count_if(begun.block.shards, [&](const metadata::PlacedShard& shard) {
      if (lengths.contains(shard.index) || cut.contains(shard.index)) return true;
      const bool recorded = std::ranges::count(begun.lost, shard.index) > 0;
      return !gone.contains(shard.node) && !(recorded && without.contains(shard.index));
    });
  }
  // Sound logs count first; others when there are too few of them.
  void choose() {
    if (lengths.size() < quorum()) lengths.insert(damaged.begin(), damaged.end());
    if (lengths.size() < quorum() && all_said()) lengths.insert(cut.begin(), cut.end());
    damaged.insert(cut.begin(), cut.end());
  }
  std::vector<uint32_t> holders() const {
    std::vector<uint32_t> indexes;
    for (const auto& [index, held] : lengths)
      if (held >= length) indexes.push_back(index);
    return indexes;
  }
  // Too few replicas have all of the longest log, and the others are a full quorum of sound logs:
  // one of those has every acknowledged record, too.
  bool can_spare_longest() const {
    const auto sound = [&](const auto& held) { return !damaged.contains(held.first); };
    return holders().size() < quorum() &&
           lengths.size() > metadata::append_seal_quorum(begun.block.shards.size()) &&
           std::ranges::all_of(lengths, sound);
  }
  // As many sound logs have all of it as an acknowledgement needs.
  bool can_spare_copies() const {
    return damaged.empty() &&
           holders().size() >= metadata::append_quorum(begun.block.shards.size());
  }
  // Goes on as if the longest log had not answered, if it can be spared.
  bool pass_over_longest() {
    if (!can_spare_longest()) return false;
    lengths.erase(longest().index);
    length = lengths.at(longest().index);
    return true;
  }
  // For a log of two replicas whose row does not own its length, as before cluster version 20: an
  // end that both replicas have, after every acknowledged record. Its primary has stored each entry
  // first, and raised its commit mark last. So either replica alone can tell such an end.
  std::optional<uint64_t> end_on_both() const {
    if (begun.block.shards.size() != 2 || begun.quorum > 0 || !damaged.empty() || !without.empty())
      return std::nullopt;
    if (!lengths.contains(0)) return lengths.at(1);
    // A replica that is shorter than the mark has lost its end to damage.
    const bool has_mark = !lengths.contains(1) || lengths.at(1) >= commit_mark;
    return has_mark ? commit_mark : std::nullopt;
  }
  // The servers that did not say that they have all of it.
  std::string lacking() const {
    std::string names;
    for (const metadata::PlacedShard& shard : begun.block.shards) {
      const auto held = lengths.find(shard.index);
      if (held != lengths.end() && held->second >= length) continue;
      names += (names.empty() ? "" : ", ") + server_name(shard);
    }
    return names;
  }
  Error too_few() const {
    return {Code::kUnavailable,
            fmt::format("too few of the chunk servers that have its bytes answer; start them and "
                        "try again: {}",
                        lacking())};
  }
  proto::AppendReplica name(const metadata::PlacedShard& shard) const {
    return append_replica(begun.block.block, begun.block.generation, shard.index, shard.node);
  }

  const metadata::SealBegun begun;
  std::map<uint32_t, uint64_t> lengths;  // of those that answered, by index
  std::map<uint32_t, uint64_t> damaged;  // likewise, of logs that may not be read to their end
  // Likewise, of logs that were judged damaged in an earlier life of their server: if it was their
  // end, opening them has cut it off. A log that is shorter than its commit mark was cut, too.
  std::map<uint32_t, uint64_t> cut;
  std::set<uint32_t> without;  // whose servers have lost the log
  std::set<NodeId> gone;       // servers that have left the cluster, if too few replicas answered
  size_t answers = 0;          // errors included
  size_t catching_up = 0;      // replicas that copy from the longest log
  uint64_t length = 0;         // that was chosen
  std::optional<uint64_t> commit_mark;  // of the primary
  Event changed;
};

Task<Result<void>> AppendSealer::seal(metadata::FileHandle file, BlockId block, Duration limit) {
  const Instant deadline = parts_.env.now() + limit;
  for (Backoff backoff(kPause, kSealPauseMax);;) {
    const Duration pause = backoff.next();
    const Duration left = deadline - parts_.env.now();
    auto sealed = co_await try_once(file, block, std::max(left, kSealTryLimit));
    if (sealed) co_return Result<void>();
    if (sealed.error().is(Code::kNotFound)) co_return Result<void>();
    if (sealed.error().is(Code::kCorrupt)) co_return fail(std::move(sealed).error());
    if (parts_.env.now() + pause + kSealTryLimit > deadline)
      co_return fail(Code::kUnavailable, sealed.error(), "append block {} is not sealed: {}", block,
                     sealed.error().message);
    co_await parts_.env.sleep(pause);
  }
}

UnsealedBlock UnsealedBlock::of(const metadata::AppendOpened& opened) {
  const metadata::PlacedBlock& block = opened.block;
  return {opened.file, block.block, block.generation, opened.epoch, block.shards};
}

UnsealedBlock UnsealedBlock::of(metadata::FileHandle file, const metadata::LocatedBlock& tail) {
  UnsealedBlock out{file, tail.block, tail.generation, tail.epoch, {}};
  for (const metadata::LocatedShard& shard : tail.shards)
    out.replicas.push_back({shard.index, shard.node, shard.address, shard.name, shard.capability});
  return out;
}

// The primary is asked last: its silence is the most common reason to seal.
Task<Result<bool>> AppendSealer::close(UnsealedBlock block, Duration limit) {
  std::erase_if(block.replicas, [](const auto& replica) { return replica.capability.empty(); });
  if (block.replicas.empty()) {
    CO_TRY_VOID(co_await seal(block.file, block.block, limit));
    co_return true;
  }
  const Instant deadline = parts_.env.now() + limit;
  std::string trouble;
  for (const metadata::PlacedShard& replica : block.replicas | std::views::reverse) {
    const Duration left = std::clamp(deadline - parts_.env.now(), kSealTryLimit, kCloseLimit);
    auto closed = co_await ask_to_close(block, replica, left);
    if (closed) co_return true;
    if (closed.error().is(Code::kCorrupt)) co_return fail(std::move(closed).error());
    trouble += fmt::format("; {}", closed.error().in(server_name(replica)).message);
    const auto address = Address::parse(replica.address);
    if (address && !parts_.rpc.is_connected(*address) && parts_.env.now() < deadline)
      co_await renew_addresses(parts_, block.replicas);
  }
  if (parts_.env.now() + kPause + kSealTryLimit > deadline)
    co_return fail(Code::kUnavailable, "append block {} is not sealed{}", block.block, trouble);
  co_await parts_.env.sleep(kPause);
  co_return false;
}

Task<Result<void>> AppendSealer::ask_to_close(UnsealedBlock block, metadata::PlacedShard replica,
                                              Duration limit) {
  CO_TRY(address, Address::parse(replica.address));
  proto::AppendCloseRequest request;
  *request.mutable_replica() =
      append_replica(block.block, block.generation, replica.index, replica.node);
  request.set_home(block.file.home.value);
  request.set_file(block.file.file.value);
  request.set_epoch(block.epoch.value);
  request.set_capability(replica.capability);
  CO_TRY_VOID(co_await parts_.rpc.call<proto::AppendCloseReply>(address, rpc::Method::kAppendClose,
                                                                std::move(request), limit));
  co_return Result<void>();
}

// kUnavailable: too few replicas had something to say.
Task<Result<void>> AppendSealer::try_once(metadata::FileHandle file, BlockId block,
                                          Duration limit) {
  CO_TRY(reply, co_await execute_openly(parts_.calls,
                                        metadata::BeginSeal{.file = file, .block = block}, limit));
  if (std::holds_alternative<metadata::Done>(reply)) co_return Result<void>();
  auto* begun = std::get_if<metadata::SealBegun>(&reply);
  if (begun == nullptr || begun->block.shards.empty())
    co_return fail(Code::kCorrupt,
                   "the metadata server sent an answer that does not fit the request");
  auto round = std::make_shared<Round>(parts_.env, std::move(*begun));
  co_await nursery(parts_.env, [&](Nursery& children) { return ask_all(children, round); });
  if (round->lengths.size() + round->damaged.size() < round->quorum())
    round->gone = co_await gone_servers(parts_, file, block);
  round->choose();
  if (round->lengths.size() < round->quorum()) {
    const size_t left = round->left();
    if (left >= round->quorum()) co_return fail(round->too_few());
    co_return fail(Code::kCorrupt,
                   "append block {} is lost: {} of its {} copies left, and {} are needed to find "
                   "its end. Give back the lost disks, or replace or remove the file. Missing: {}",
                   block, left, round->begun.block.shards.size(), round->quorum(),
                   round->lacking());
  }
  round->length = round->lengths.at(round->longest().index);
  co_await nursery(parts_.env, [&](Nursery& children) { return catch_up_all(children, round); });
  if (round->pass_over_longest())
    co_await nursery(parts_.env, [&](Nursery& children) { return catch_up_all(children, round); });
  metadata::FixAppend fix{.file = file,
                          .block = block,
                          .epoch = round->begun.epoch,
                          .length = round->length,
                          .holders = round->holders()};
  if (const auto end = round->end_on_both(); end && fix.holders.size() == 1) {
    fix.length = *end;
    fix.holders = {0, 1};
  }
  if (fix.holders.size() < round->quorum()) co_return fail(round->too_few());
  CO_TRY_VOID(co_await execute_openly(parts_.calls, std::move(fix), limit));
  co_return Result<void>();
}

Task<> AppendSealer::ask_all(Nursery& children, std::shared_ptr<Round> round) {
  const size_t all = round->begun.block.shards.size();
  for (const auto& replica : round->begun.block.shards) children.spawn(ask(round, replica));
  while (round->lengths.size() < round->quorum() && round->answers < all)
    co_await round->changed.wait();
  Duration farthest{};
  for (const auto& replica : round->begun.block.shards)
    if (const auto address = Address::parse(replica.address))
      farthest = std::max(farthest, parts_.rpc.estimate(*address).round_trip_min);
  const Instant until = parts_.env.now() + kStragglerLimit + farthest;
  while (round->answers < all && co_await round->changed.wait_until(until)) {
  }
}

Task<> AppendSealer::ask(std::shared_ptr<Round> round, metadata::PlacedShard replica) {
  Result<rpc::Answer<proto::AppendSealReply>> answer = fail(Code::kUnavailable, "no address");
  if (const auto address = Address::parse(replica.address)) {
    proto::AppendSealRequest request;
    *request.mutable_replica() = round->name(replica);
    request.set_epoch(round->begun.epoch.value);
    request.set_ordinal(round->begun.ordinal);
    request.set_file_offset(round->begun.block.file_offset);
    answer = co_await parts_.rpc.call<proto::AppendSealReply>(*address, rpc::Method::kAppendSeal,
                                                              std::move(request), kReplicaLimit);
  }
  if (answer && !answer->message.begun()) {
    round->without.insert(replica.index);
    answer = fail(Code::kCorrupt, "it has lost the log");
  }
  if (answer) {
    const bool lost =
        std::ranges::find(round->begun.lost, replica.index) != round->begun.lost.end();
    const bool is_cut = lost || answer->message.length() < answer->message.acknowledged();
    auto& others = is_cut ? round->cut : round->lengths;
    auto& lengths = answer->message.damaged() ? round->damaged : others;
    lengths[replica.index] = answer->message.length();
    if (answer->message.has_acknowledged()) round->commit_mark = answer->message.acknowledged();
  } else {
    parts_.env.log().info("append block {}, sealing: replica {} at {}: {}",
                          round->begun.block.block, replica.index, server_name(replica),
                          answer.error());
  }
  ++round->answers;
  round->changed.notify();
}

Task<> AppendSealer::catch_up_all(Nursery& children, std::shared_ptr<Round> round) {
  round->catching_up = 0;
  for (const auto& replica : round->begun.block.shards) {
    const auto held = round->lengths.find(replica.index);
    if (held == round->lengths.end() || held->second >= round->length) continue;
    ++round->catching_up;
    children.spawn(catch_up(round, replica));
  }
  // The longest log may be that of a slow primary, which its writers are about to leave. A replica
  // that is slow to catch up is left out like a dead replica.
  const Instant until = parts_.env.now() + kSpareLogLimit;
  while (round->catching_up > 0) {
    if (!round->can_spare_longest() && !round->can_spare_copies())
      co_await round->changed.wait();
    else if (!co_await round->changed.wait_until(until))
      co_return;
  }
  co_await children.join();
}

Task<> AppendSealer::catch_up(std::shared_ptr<Round> round, metadata::PlacedShard replica) {
  const metadata::PlacedShard& source = round->longest();
  const Address address = Address::parse(replica.address).value_or(Address());
  proto::AppendCatchUpRequest request;
  *request.mutable_replica() = round->name(replica);
  *request.mutable_source() = round->name(source);
  request.set_source_address(source.address);
  request.set_length(round->length);
  auto answer = co_await parts_.rpc.call<proto::AppendCatchUpReply>(
      address, rpc::Method::kAppendCatchUp, std::move(request), kCatchUpLimit);
  --round->catching_up;
  round->changed.notify();
  if (answer)
    round->lengths[replica.index] = answer->message.length();
  else
    parts_.env.log().info("append block {}, sealing: replica {} at {} did not catch up with {}: {}",
                          round->begun.block.block, replica.index, server_name(replica),
                          server_name(source), answer.error());
}

}  // namespace dogfs::nodes
