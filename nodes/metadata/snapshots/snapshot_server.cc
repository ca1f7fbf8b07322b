#include "nodes/metadata/snapshots/snapshot_server.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/env/nursery.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/snapshots/block_census.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"
#include "nodes/metadata/leader/exports.h"
#include "nodes/metadata/partition/coordinator.h"
#include "nodes/metadata/snapshots/held_blocks.h"
#include "nodes/metadata/snapshots/snapshot_reader.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kSnapshotWaitsForTransactions = std::chrono::milliseconds(200);
constexpr Duration kLookAtTransactionsEvery = std::chrono::milliseconds(1);
constexpr size_t kSealsPerSnapshotCall = 256;

// Builds the path locally, since a group holds all ancestors of the directories that it has names
// in.
bool is_directory_below(const metadata::Tables& tables, InodeId directory, std::string_view top) {
  const std::vector<InodeId> above = metadata::directories_from(tables, directory);
  std::string path;
  for (size_t i = above.size() - 1; i-- > 0;)
    path.append("/").append(tables.unguarded().name_of_directory(above[i]).value_or(""));
  return above.back() == metadata::kRootDirectory &&
         metadata::is_at_or_below(path.empty() ? "/" : path, top);
}

// Starts sealing an open append block. A failure is ignored, since the snapshot's taker asks again.
Task<> begin_seal_for_snapshot(MetadataGroup& group, OpenAppendBlock open) {
  if (const auto current = group.current())
    (void)co_await current->propose(metadata::BeginSeal{open.file, open.block});
}

}  // namespace

Task<Result<std::string>> SnapshotServer::serve_packed(std::string request) {
  CO_TRY(unpacked, metadata::unpack<snapshot_call::Request>(request));
  CO_TRY(answered, co_await serve(std::move(unpacked)));
  co_return metadata::pack(answered);
}

Task<Result<SnapshotServer::Reply>> SnapshotServer::serve(snapshot_call::Request request) {
  CO_TRY(current, co_await parts_.group.catch_up());
  if (current.tables().settings().importing)
    co_return fail(Code::kUnavailable, "an import is under way; try again later");
  co_return co_await std::visit([this](auto& call) { return answer(std::move(call)); }, request);
}

SnapshotServer::Reply SnapshotServer::reply() const {
  return {.slots = tables().local().slots(), .clock = tables().settings().trash_clock};
}

Task<bool> SnapshotServer::outcomes_arrived() {
  std::vector<metadata::TransactionId> writers;
  for (const auto& [id, lock] : tables().local().groups().locks())
    if (!lock.claim.exclusive.empty()) writers.push_back(id);
  const Instant end = parts_.env.now() + parts_.group.host().stretched(
                                             kSnapshotWaitsForTransactions, round_trips::kCommit);
  for (const metadata::TransactionId& writer : writers)
    while (tables().local().groups().locks().contains(writer))
      if (!co_await parts_.group.stepped().wait_until(end)) co_return false;
  co_return true;
}

// --- Reads ---

// A replica that has begun a snapshot has all its rows, so only live rows need a read barrier.
Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::Rows call) {
  const auto is_begun = [this](const metadata::SnapshotRowRequest& want) {
    return tables().local().snapshots().records.contains(want.snapshot);
  };
  if (!std::ranges::all_of(call.wants, is_begun))
    CO_TRY_VOID(co_await parts_.group.host().read_barrier());
  CO_TRY(rows,
         metadata::rows_for_snapshot_read(tables(), std::move(call.wants), parts_.group.budget()));
  Reply out = reply();
  out.rows = std::move(rows);
  co_return out;
}

Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(PartialAnswerRequest call) {
  CO_TRY_VOID(co_await parts_.group.host().read_barrier());
  co_return co_await parts_.reader.share(std::move(call));
}

// --- The consistent cut across groups ---

Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::FindAppends call) {
  CO_TRY_VOID(co_await parts_.group.host().read_barrier());
  Reply out = reply();
  for (const auto& [file, directory] : tables().local().usage().unsealed())
    if (directory != tables().local().usage().packs() &&
        is_directory_below(tables(), directory, call.path))
      out.open.push_back({file, tables().file(file)->extents.back().block});
  co_return out;
}

Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::SealAppends call) {
  CO_TRY_VOID(co_await parts_.group.host().read_barrier());
  Reply out = reply();
  std::vector<OpenAppendBlock> appending;
  for (const OpenAppendBlock& open : call.blocks) {
    const auto block = tables().block(open.block);
    if (!block || !block->unsealed()) continue;
    out.open.push_back(open);
    if (block->state == metadata::BlockState::kAppending &&
        appending.size() < kSealsPerSnapshotCall)
      appending.push_back(open);
  }
  co_await nursery(parts_.env, [&](Nursery& seals) {
    for (const OpenAppendBlock& open : appending)
      seals.spawn(begin_seal_for_snapshot(parts_.group, open));
    return seals.join();
  });
  co_return out;
}

Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::Hold call) {
  parts_.group.holds().place(call.hold, {});
  const Instant end = parts_.env.now() + parts_.group.host().stretched(
                                             kSnapshotWaitsForTransactions, round_trips::kCommit);
  while (!parts_.coordinator.is_idle() && parts_.env.now() < end)
    co_await parts_.env.sleep(kLookAtTransactionsEvery);
  co_return reply();
}

Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::Begin call) {
  CO_TRY(record, metadata::decode<metadata::TreeSnapshot>(call.record));
  CO_TRY(current, co_await parts_.group.catch_up());
  if (record.number > current.tables().local().snapshots().highest)
    CO_TRY_VOID(co_await current.propose(metadata::StepTreeSnapshots{.begin = record}));
  co_return reply();
}

// All groups begin the snapshot before any is asked to confirm it. So if none has changed since it
// began, their states form a consistent cut.
Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::Confirm call) {
  CO_TRY_VOID(co_await parts_.group.host().read_barrier());
  const bool is_settled = co_await outcomes_arrived();
  const metadata::SnapshotIndex& own = tables().local().snapshots();
  Reply out = reply();
  out.confirmed = is_settled && own.highest == call.number && own.records.contains(call.number) &&
                  own.is_steady;
  if (!call.freeze) co_return out;
  // An export covers all rows, not only the snapshot's tree, so none may be changed or locked.
  parts_.exports.close(call.freeze->replaces);
  out.confirmed = out.confirmed && tables().local().groups().locks().empty() &&
                  !tables().store().journal().any_change(own.begun_at);
  if (out.confirmed) CO_TRY_VOID(parts_.exports.open(call.freeze->export_id));
  co_return out;
}

Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::Release call) {
  parts_.group.holds().release(call.hold);
  co_return reply();
}

// --- Held blocks ---

// Waits for pending transactions first: one may yet save a snapshot row that references the block.
Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::NamedBlocks call) {
  if (tables().local().partitioned()) CO_TRY_VOID(co_await parts_.group.host().read_barrier());
  if (!co_await outcomes_arrived())
    co_return fail(Code::kUnavailable, "a transaction keeps rows locked; try again");
  Reply out = reply();
  for (const BlockId block : call.blocks)
    if (is_in_old_rows(tables().store(), block)) out.blocks.push_back(block);
  out.position = parts_.held.end_of_releases();
  co_return out;
}

Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::ReleasedBlocks call) {
  Reply out = reply();
  out.position = parts_.held.releases(call, out.blocks);
  co_return out;
}

Task<Result<SnapshotServer::Reply>> SnapshotServer::answer(snapshot_call::Users call) {
  proto::SnapshotUsersRequest request;
  CO_TRY_VOID(proto::from_wire(call, request));
  if (tables().local().partitioned()) CO_TRY_VOID(co_await parts_.group.host().read_barrier());
  if (!request.blocks.empty() && !co_await outcomes_arrived())
    co_return fail(Code::kUnavailable, "a transaction keeps rows locked; try again");
  Reply out;
  CO_TRY_VOID(co_await parts_.reader.read([&](metadata::SnapshotSource& source) -> Result<void> {
    const metadata::Tables& root = parts_.root.state().tables();
    if (!request.blocks.empty() && settled_snapshots(tables(), root) != request.snapshots_digest)
      return fail(Code::kUnavailable, "a snapshot is being taken or deleted; try again");
    auto budget = parts_.group.budget();
    proto::SnapshotUsersReply users{find_block_users(source, root, request.blocks, budget)};
    for (const metadata::FileHandle span : request.spans) {
      users.spans.push_back({own_span_parents(tables(), span)});
      budget.spend(users.spans.back().rows.size());
      if (!budget.left()) break;
    }
    out = reply();
    out.answer = proto::to_wire(users);
    return {};
  }));
  co_return out;
}

}  // namespace dogfs::nodes
