#include "nodes/metadata/partition/read_server.h"

#include <algorithm>

#include "core/namespace/partition/own_view.h"
#include "core/proto/namespace_codec.h"
#include "core/raft/quorum.h"
#include "nodes/metadata/leader/exports.h"
#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {
namespace {

// How long one request waits at a locked row. Its reader asks again.
constexpr Duration kReadWaitsForLock = 100ms;

// Throws a Conflict unless the group's whole state is unchanged since the read began.
void require_all_steady(const metadata::Tables& tables, const metadata::ReadPoint& moment) {
  metadata::require_covered(tables, moment);
  const metadata::KeyInterval all = metadata::all_keys();
  metadata::require_readable(tables, all.begin, all.end);
  if (moment.since && tables.store().journal().any_change(*moment.since))
    metadata::throw_conflict({.changed = true});
}

}  // namespace

ReadServer::ReadServer(Env& env, MetadataGroup& group, GroupDirectory& directory, Exports& exports)
    : env_(env), group_(group), id_(group.id()), directory_(directory), exports_(exports) {
  directory_.set_read_server(id_, this);
}

ReadServer::~ReadServer() { directory_.set_read_server(id_, nullptr); }

bool ReadServer::serves(bool stale) {
  if (!stale) return group_.leading();
  return group_.host().is_member() && group_.state().tables().local().partitioned();
}

std::optional<FollowerAck> ReadServer::follower_ack() {
  const raft::Core& core = group_.host().core();
  if (!group_.host().is_member() || core.role() != raft::Role::kFollower || !core.leader().node)
    return std::nullopt;
  return FollowerAck{core.self().node, core.self().store, core.term()};
}

// Whether the state holds all that was applied anywhere at the read's moment. If a quorum was still
// in this term after that moment, no later leader had been elected.
bool ReadServer::is_confirmed(const ReadRequest& request) {
  const LogIndex applied = group_.state().applied();
  if (request.confirmed && request.confirmed <= applied) return true;
  const raft::Core& core = group_.host().core();
  if (!request.witness || !group_.leads(request.witness->term) || !group_.is_current() ||
      applied < core.commit())
    return false;
  const raft::Member witness{request.witness->node, request.witness->store};
  return raft::is_quorum(core.configuration(), [&](const raft::Member& voter) {
    return voter == core.self() || voter == witness;
  });
}

Task<Result<ReadReply>> ReadServer::serve(ReadRequest request) {
  if (std::holds_alternative<UnfreezeRequest>(request.wanted)) {
    group_.holds().release(request.reader);
    co_return ReadReply{};
  }
  if (request.hold) group_.holds().place(request.reader, *request.hold);

  if (!request.stale && !is_confirmed(request)) CO_TRY_VOID(co_await group_.host().read_barrier());
  for (const Instant end = env_.now() + kReadWaitsForLock;;) {
    CO_TRY(reply, read_now(request));
    if (reply.state != ReadState::kLocked) co_return reply;
    const MetadataGroup::Waiter waiter(group_);
    if (!co_await group_.stepped().wait_until(end)) co_return reply;
  }
}

Result<ReadReply> ReadServer::read_now(const ReadRequest& request) {
  const metadata::Tables& tables = group_.state().tables();
  if (!tables.local().partitioned())
    return fail(Code::kNotLeader, "this server has no state of the group");
  ReadReply reply{.slots = tables.local().slots(),
                  .applied = group_.state().applied(),
                  .clock = tables.settings().trash_clock};
  metadata::ReadPoint moment{.stale = request.stale};
  if (!request.stale) moment.since = request.since;
  Result<void> done;
  const auto conflict =
      metadata::catch_conflict([&] { done = read(request.wanted, moment, reply); });
  TRY_VOID(done);
  if (!conflict) return reply;
  reply.state = conflict->locked ? ReadState::kLocked : ReadState::kChanged;
  if (conflict->locked) reply.obstacle = directory_.locked_out(tables);
  return reply;
}

Result<void> ReadServer::read(const ReadRequest::Wanted& wanted, const metadata::ReadPoint& moment,
                              ReadReply& reply) {
  const metadata::Tables& tables = group_.state().tables();
  if (const auto* share = std::get_if<PartialAnswerRequest>(&wanted))
    return read_share(*share, moment, reply);
  if (const auto* rows = std::get_if<ReadRowsRequest>(&wanted)) {
    reply.rows = metadata::read_without_locks(tables, moment, rows->wants, rows->reach);
    return {};
  }
  const auto& freeze = std::get<FreezeRequest>(wanted);
  exports_.close(freeze.replaces);
  require_all_steady(tables, moment);
  return exports_.open(freeze.export_id);
}

Result<void> ReadServer::read_share(const PartialAnswerRequest& wanted,
                                    const metadata::ReadPoint& moment, ReadReply& reply) {
  TRY(question, proto::decode_query(wanted.question));
  TRY(peer, wanted.caller.peer());
  if (!metadata::may_spread(question.query))
    return fail(Code::kInvalid, "only listings and sums have shares");
  const auto answer = [&] {
    reply.share = answerer_(std::move(peer), std::move(question), wanted.portion);
  };
  if (auto conflict = metadata::read_local_rows(group_.state().tables(), moment, answer))
    metadata::throw_conflict(*std::move(conflict));
  return {};
}

}  // namespace dogfs::nodes
