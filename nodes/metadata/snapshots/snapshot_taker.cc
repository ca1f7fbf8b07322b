#include "nodes/metadata/snapshots/snapshot_taker.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/outcome.h"
#include "core/env/hold_up.h"
#include "core/namespace/api/snapshots/snapshot_limits.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/store/tables.h"
#include "nodes/metadata/snapshots/snapshot_calls.h"
#include "nodes/metadata/snapshots/snapshot_reader.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kWaitForOtherSnapshot = std::chrono::seconds(2);
constexpr Duration kWaitForSeals = std::chrono::seconds(15);
constexpr Duration kLookAtSealsEvery = std::chrono::milliseconds(100);
constexpr int kCutAttemptsMax = 4;

Task<> propose_tree_snapshot(MetadataGroup& group, metadata::CreateTreeSnapshot wanted,
                             Result<metadata::Reply>& outcome) {
  const auto current = co_await group.catch_up();
  if (current)
    outcome = co_await current->propose(metadata::StepTreeSnapshots{.create = std::move(wanted)});
  else
    outcome = fail(current.error());
}

Result<void> check_snapshot_reserve(const metadata::Tables& root, metadata::SnapshotOrigin origin) {
  const auto count = std::ranges::count_if(
      root.local().snapshots().records,
      [](const auto& numbered) { return static_cast<bool>(numbered.second.directory); });
  if (std::cmp_less(count, metadata::snapshot_limit(origin))) return {};
  return fail(Code::kTooLarge,
              "the cluster has {} snapshots, and the rest of its {} are reserved for backups{}; {}",
              count, metadata::kTreeSnapshotsMax,
              origin == metadata::SnapshotOrigin::kRestore ? "" : " and restores",
              metadata::kFewerSnapshotsAdvice);
}

}  // namespace

Task<Result<metadata::TreeSnapshotCreated>> SnapshotTaker::create(
    metadata::CreateTreeSnapshot wanted, FrozenGroups* frozen) {
  CO_TRY_VOID(group_.check_version({.operation = wanted}));
  if (!group_.host().core().has_room())
    co_return fail(Code::kNoSpace, "the disks of the metadata servers are full; free some space");
  Result<metadata::Reply> outcome;
  const auto propose = [&](metadata::SnapshotCut made) {
    wanted.cut = made;
    // Make the snapshot's name unique, since the request for an export may be sent twice.
    if (frozen != nullptr) wanted.name += fmt::format("-{}", made.number);
    return propose_tree_snapshot(group_, wanted, outcome);
  };
  CO_TRY_VOID(co_await cut(wanted, propose, frozen));
  if (!outcome) co_return fail(std::move(outcome).error());
  co_return std::get<metadata::TreeSnapshotCreated>(*outcome);
}

Task<Result<void>> SnapshotTaker::cut(metadata::CreateTreeSnapshot wanted, Proposer propose,
                                      FrozenGroups* frozen) {
  const Duration patience =
      group_.host().stretched(kWaitForOtherSnapshot, round_trips::kTransaction);
  for (const Instant end = env_.now() + patience; busy_;)
    if (!co_await turn_ended_.wait_until(end))
      co_return fail(Code::kUnavailable, "another snapshot is being taken; try again");
  struct Turn {
    SnapshotTaker& taker;
    ~Turn() {
      taker.busy_ = false;
      taker.turn_ended_.notify();
    }
  } const turn{*this};
  busy_ = true;
  metadata::SnapshotCut made;
  const auto possible = metadata::check_new_snapshot(group_.state().tables(), wanted);
  if (!possible && frozen != nullptr) co_return possible;
  if (possible) {
    CO_TRY_VOID(check_snapshot_reserve(group_.state().tables(), wanted.origin));
    auto done = co_await take_consistent_cut(std::move(wanted), frozen);
    // The cut's own log entries create no snapshot, so an unknown outcome is a definite failure.
    if (!done) done = fail(without_doubt(done.error()));
    // A new leader drops the unfinished snapshots of its predecessor.
    if (!done && done.error().is(ErrorReason::kNoSnapshot))
      co_return fail(Code::kUnavailable,
                     "the metadata leader changed while the snapshot was taken; try again");
    if (!done) co_return fail(std::move(done).error());
    made = *done;
  }
  while (env_.buggify(kCutHeldUp)) co_await env_.sleep(kHoldUpStep);
  co_await propose(made);
  co_return Result<void>();
}

Task<Result<metadata::SnapshotCut>> SnapshotTaker::take_consistent_cut(
    metadata::CreateTreeSnapshot wanted, FrozenGroups* frozen) {
  // This also finds a lost group before any writer is held. An export keeps its open blocks open.
  CO_TRY(unsealed,
         co_await seal_appends(wanted.path, frozen != nullptr ? Duration() : kWaitForSeals));
  metadata::SnapshotCut made{.unsealed_files = unsealed};
  if (!group_.state().tables().local().partitioned() && frozen == nullptr) co_return made;

  const metadata::TransactionId hold{group_.id(), group_.term(), env_.random().next()};
  Result<metadata::SnapshotNumber> number = 0;
  for (int attempt = 0; attempt < kCutAttemptsMax && number && *number == 0; ++attempt)
    number = co_await try_consistent_cut({.name = wanted.name, .path = wanted.path}, hold, frozen);
  (void)co_await calls_.ask_all(snapshot_call::Release{hold});  // on failure the hold expires
  if (!number) co_return fail(std::move(number).error());
  if (*number == 0)
    co_return fail(Code::kUnavailable,
                   "the metadata groups kept changing while the snapshot was taken; try again");
  Result<InodeId> directory;
  CO_TRY_VOID(co_await reader_.read([&](metadata::SnapshotSource& source) {
    return metadata::SnapshotView::run(source, *number, [&](const metadata::SnapshotView& view) {
      directory = metadata::directory_to_snapshot(view.machine().tables(), wanted.path);
    });
  }));
  if (!directory) co_return fail(std::move(directory).error());
  co_return metadata::SnapshotCut{*number, *directory, unsealed};
}

// Only the blocks that are open now are awaited: their writers go on in new blocks.
Task<Result<uint32_t>> SnapshotTaker::seal_appends(std::string path, Duration patience) {
  snapshot_call::Request request = snapshot_call::FindAppends{std::move(path)};
  for (const Instant end = env_.now() + patience;;) {
    CO_TRY(replies, co_await calls_.ask_all(request));
    std::vector<OpenAppendBlock> open;
    for (const snapshot_call::Reply& reply : replies)
      open.insert(open.end(), reply.open.begin(), reply.open.end());
    if (open.empty() || env_.now() >= end) co_return static_cast<uint32_t>(open.size());
    if (std::holds_alternative<snapshot_call::SealAppends>(request))
      co_await env_.sleep(kLookAtSealsEvery);
    request = snapshot_call::SealAppends{std::move(open)};
  }
}

// The root group begins the snapshot first, since other groups drop a snapshot whose number the
// root group has passed without recording it.
Task<Result<metadata::SnapshotNumber>> SnapshotTaker::try_consistent_cut(
    metadata::TreeSnapshot record, metadata::TransactionId hold, FrozenGroups* frozen) {
  CO_TRY(current, co_await group_.catch_up());
  CO_TRY_VOID(co_await calls_.ask_all(snapshot_call::Hold{hold}));
  record.number = metadata::next_snapshot_number(current.tables());
  CO_TRY_VOID(co_await current.propose(metadata::StepTreeSnapshots{.begin = record}));
  const auto& records = current.tables().local().snapshots().records;
  // An entry of an earlier attempt may have taken the number.
  if (!records.contains(record.number) || records.at(record.number) != record) co_return 0;
  CO_TRY_VOID(co_await calls_.ask_all(snapshot_call::Begin{metadata::encode(record)}));
  snapshot_call::Confirm confirm{record.number};
  if (frozen != nullptr) {
    confirm.freeze = {env_.random().next() | 1, frozen->export_id};
    *frozen = {confirm.freeze->export_id, {}, UINT64_MAX};
  }
  CO_TRY(replies, co_await calls_.ask_all(confirm));
  for (const snapshot_call::Reply& reply : replies) {
    if (!reply.confirmed) co_return 0;
    if (frozen == nullptr) continue;
    frozen->groups.push_back(reply.slots.group());
    frozen->earliest_clock = std::min(frozen->earliest_clock, reply.clock);
  }
  co_return record.number;
}

}  // namespace dogfs::nodes
