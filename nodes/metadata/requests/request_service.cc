#include "nodes/metadata/requests/request_service.h"

#include "core/env/nursery.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/partition/read_ahead.h"
#include "core/namespace/partition/row_locks.h"
#include "core/namespace/rules/cluster/preconditions.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/overload.h"
#include "core/rpc/request_queue.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/leader/expiry.h"
#include "nodes/metadata/leader/rollback_guard.h"
#include "nodes/metadata/partition/coordinator.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/requests/memory_admission.h"
#include "nodes/metadata/security/audit.h"
#include "nodes/metadata/security/capability_issuer.h"
#include "nodes/metadata/security/keys/encryption_key_guard.h"
#include "nodes/metadata/snapshots/snapshot_taker.h"
#include "nodes/metadata/state/cluster_clock.h"
#include "nodes/transport/world/known_world.h"

namespace dogfs::nodes {
namespace {

// The limit on authorising a command again because its preconditions failed.
constexpr int kAuthorisationsMax = 16;
// How long a command waits for locks: less than the time after which a client resends it.
constexpr Duration kLockedPatience = waits::kInsideRequest;
constexpr Duration kLockedRetryEvery = 100ms;
constexpr Duration kLookAtMemoryEvery = 50ms;

// An added label or precondition may exceed a limit, and an entry that cannot be decoded stops
// servers. So a user's entry is decoded once before it is proposed.
Result<std::string> entry_for_user(const metadata::Command& command, const rpc::Peer& peer) {
  std::string entry = proto::encode_command(command);
  if (peer.principal.role == trust::Role::kUser) TRY_VOID(proto::decode_command(entry));
  return entry;
}

Task<> execute_into(MetadataGroup& group, metadata::Command command, Result<Committed>& committed) {
  committed = co_await group.execute(std::move(command));
}

}  // namespace

// The state of a command while it is being executed.
struct RequestService::Execution {
  rpc::Call call;
  rpc::Responder respond;
  metadata::Command command;
  bool current = false;  // the state holds all that was acknowledged before the call
  bool reopens = false;  // a repeated OpenAppend whose answer the session already holds
  int authorisations = 0;
  bool was_held = false;
  bool awaited_clock = false;
  bool awaited_memory = false;
  std::optional<Instant> locked_since;
  std::optional<ProposalBacklog::Entry> proposed;
  std::vector<metadata::RecalledRange> recalled;

  // Authorising changes the command, so each attempt decodes it from the call again.
  void decode_again() {
    command = *proto::decode_command(call.message.text());
    if (!recalled.empty()) std::get<metadata::Concatenate>(command.operation).recalled = recalled;
  }
};

Task<> RequestService::run(Nursery& children) {
  struct ExitGuard {
    Nursery*& children;
    ~ExitGuard() { children = nullptr; }
  } const leave{children_ = &children};
  children.spawn(events_.expire_feeds());
  if (parts_.group.id() == kRootGroup) children.spawn(followers_.watch_terms());
  co_await parts_.group.leases().run(children);
}

rpc::Reply RequestService::reply(const rpc::Peer& peer, LogIndex index, std::string_view body,
                                 bool with_groups) {
  proto::MetadataReply head;
  if (index) head.set_index(metadata::make_group_position(parts_.group.id(), index).value);
  head.set_incarnation(parts_.group.state().settings().incarnation.value);
  head.set_rights(gatekeeper_.rights_of(peer.principal));
  if (with_groups && partitioned()) {
    parts_.directory.learn(parts_.group.state().tables().local().slots());
    parts_.directory.add_groups(head);
  }
  head.set_avoid_inline(parts_.group.memory_pressure() != MemoryPressure::kNone);
  return leader_reply(head, body);
}

rpc::Reply RequestService::redirect() const {
  return parts_.directory.redirect(parts_.group.id(), &parts_.group.host());
}

Result<rpc::Reply> RequestService::redirect_or(Error error) const {
  if (error.is(Code::kNotLeader)) return redirect();
  return fail(std::move(error));
}

// Fails in the first moments of a cluster, and on a leader that has applied nothing yet. The error
// does not come from the log, so the client retries.
Result<void> RequestService::check_bootstrapped() const {
  if (parts_.group.state().settings().cluster) return {};
  return fail(Code::kUnavailable, "the cluster is still being created; try again in a moment");
}

void RequestService::execute(rpc::Call call, rpc::Responder respond, metadata::Command command) {
  const metadata::Operation& operation = command.operation;
  if (command.clearance || !command.transaction.empty())
    return respond(fail(Code::kDenied, "only the leader itself proposes {}",
                        command.clearance ? "clearances" : "transactions"));
  if (metadata::leader_operation(operation) && !metadata::open_operation(operation))
    return respond(fail(Code::kDenied, "only the leader itself proposes {}",
                        metadata::operation_name(operation)));
  if (const auto* join = std::get_if<metadata::Concatenate>(&operation);
      join != nullptr && !join->recalled.empty())
    return respond(
        fail(Code::kDenied, "only the leader itself proposes the bytes of joined files"));
  const Duration commit_time = parts_.group.host().stretched({}, 2);
  if (backlog_.is_full(parts_.env.now(), commit_time) && parts_.group.leading() &&
      rpc::request_priority_of(call.method, call.peer) == rpc::RequestPriority::kRefusable)
    return respond(fail(rpc::overload_refusal()));
  ++served_;
  execute(std::make_unique<Execution>(std::move(call), std::move(respond), std::move(command)));
}

void RequestService::execute(Pending pending) {
  if (!parts_.group.leading()) return pending->respond(redirect());
  if (auto founded = check_bootstrapped(); !founded) return pending->respond(fail(founded.error()));
  // The entries of earlier terms may remove a key, or close an open cluster.
  if (!pending->current && !parts_.group.is_current())
    return execute_when_current(std::move(pending));
  if (!pending->awaited_clock && children_ != nullptr && !parts_.group.gauges().clock->is_checked())
    return children_->spawn(wait_for_clock(std::move(pending)));
  metadata::Command& command = pending->command;
  const metadata::StateMachine& state = parts_.group.state();
  Result<void> allowed = gatekeeper_.identify(pending->call.peer.principal);
  if (allowed && partitioned() && command.client && !command.route)
    return refer(std::move(pending), std::nullopt);
  if (allowed && is_of_other_history(command))
    return pending->respond(
        reply(pending->call.peer, state.applied(), proto::encode_response(other_history()), true));
  if (allowed && !pending->was_held && children_ != nullptr &&
      !parts_.group.holds().readers_blocking(command.operation).empty())
    return children_->spawn(wait_for_readers(std::move(pending)));
  const auto authorise_in = [&] { allowed = authorise(state, pending->call.peer, command); };
  std::optional<metadata::Conflict> conflict;
  if (allowed && partitioned())
    conflict = metadata::read_in_single_group(state.tables(), authorise_in);
  else if (allowed)
    authorise_in();
  if (conflict && conflict->elsewhere && command.route &&
      command.route->referrals < metadata::Route::kReferralsMax)
    return refer(std::move(pending), conflict->elsewhere);
  if (conflict) return resume_later(std::move(pending), {conflict->locked}, state.applied());
  if (!allowed && allowed.error().is(Code::kNoSpace) && !pending->awaited_memory &&
      children_ != nullptr && is_memory_newly_full())
    return children_->spawn(wait_for_memory(std::move(pending)));
  if (!allowed) return refuse(std::move(pending), std::move(allowed).error());
  if (std::holds_alternative<metadata::CreateTreeSnapshot>(command.operation) && !command.asker &&
      parts_.group.id() == kRootGroup) {
    if (children_ == nullptr) return pending->respond(fail(Code::kUnavailable, "the server stops"));
    return children_->spawn(take_snapshot(std::move(pending)));
  }
  if (!command.clearance && pending->recalled.empty()) return propose(std::move(pending), {});
  command.wall = parts_.group.time();
  auto entry = entry_for_user(command, pending->call.peer);
  if (!entry) return refuse(std::move(pending), std::move(entry).error());
  propose(std::move(pending), *std::move(entry));
}

// A request that the present history has answered gets that answer again.
bool RequestService::is_of_other_history(const metadata::Command& command) const {
  const metadata::StateMachine& state = parts_.group.state();
  return command.incarnation && command.incarnation != state.settings().incarnation &&
         !state.tables().local().result(command.client, command.request);
}

void RequestService::execute_again(Pending pending) {
  pending->decode_again();
  execute(std::move(pending));
}

void RequestService::execute_when_current(Pending pending) {
  parts_.group.host().read_barrier(
      [this, pending = std::move(pending)](Result<LogIndex> safe) mutable {
        if (!safe) return pending->respond(redirect_or(std::move(safe).error()));
        pending->current = true;
        execute_again(std::move(pending));
      });
}

Result<void> RequestService::authorise(const metadata::StateMachine& view, const rpc::Peer& peer,
                                       metadata::Command& command) {
  // Wait for any lock on the settings: the command may need the upgrade that holds that lock.
  if (const metadata::Tables& own = parts_.group.state().tables();
      !own.local().groups().locks().empty())
    metadata::require_readable(own, metadata::key::settings());
  TRY_VOID(gatekeeper_.clear(view, peer, command));
  TRY_VOID(capability::CapabilityIssuer(parts_.env.trust(), view.tables(), peer.principal)
               .check(command.operation));
  // Chunk servers are exempt from the memory limit, because they move inline files out of memory.
  const trust::Role role = peer.principal.role;
  const bool from_server =
      role == trust::Role::kChunk || (role == trust::Role::kUnchecked && peer.identity.node);
  const bool is_full = parts_.group.memory_pressure() == MemoryPressure::kFull;
  if (!is_full) memory_sufficed_ = parts_.env.now();
  if (!from_server && is_full) TRY_VOID(check_adds_no_rows(view.tables(), command.operation));
  return check_possible(view, command);
}

Result<void> RequestService::check_possible(const metadata::StateMachine& view,
                                            const metadata::Command& command) const {
  TRY_VOID(parts_.group.check_version(command));
  TRY_VOID(parts_.rollback.check(command.operation));
  if (metadata::needs_room(command.operation) && !parts_.group.host().core().has_room())
    return fail(Code::kNoSpace,
                "the disks of the metadata servers are full: until there is space, only reads and "
                "removals are possible");
  return parts_.keys.admit({view, parts_.group.is_current()}, command);
}

void RequestService::refuse(Pending pending, Error error) {
  // Confirm the leadership before refusing: a deposed leader lacks the newest users and policies.
  if (!pending->current && pending->call.peer.principal.key)
    return execute_when_current(std::move(pending));
  if (error.is(Code::kDenied)) Audit::refusal(parts_.env, pending->call.peer, pending->command);
  // Released clients repeat a call that fails with a transient code, but accept it in an answer.
  // No attempt of this request can have been applied, so the answer hides no doubt.
  if (error.is(ErrorReason::kEarlierSession))
    return pending->respond(reply(pending->call.peer, parts_.group.state().applied(),
                                  proto::encode_response(fail(std::move(error))), true));
  pending->respond(fail(std::move(error)));
}

bool RequestService::reopens(const metadata::Command& command) const {
  return std::holds_alternative<metadata::OpenAppend>(command.operation) &&
         parts_.group.state().tables().local().result(command.client, command.request);
}

// `entry`: if empty, the bytes of the call are proposed.
void RequestService::propose(Pending pending, std::string entry) {
  const metadata::Command& command = pending->command;
  parts_.expiry.heard(command);
  pending->reopens = reopens(command);
  pending->proposed.emplace(backlog_, parts_.env.now());
  const std::string_view called = pending->call.message.text();
  auto then = [this, pending = std::move(pending)](Result<Committed> committed) mutable {
    pending->proposed.reset();
    finish(std::move(pending), std::move(committed));
  };
  if (entry.empty()) return parts_.group.execute(called, std::move(then));
  parts_.group.host().propose(Buffer::take(std::move(entry)), std::move(then));
}

// Logs a redirect to another group, or the refusal of an unrouted command, so that a late duplicate
// gets the same answer. The operation is not authorised yet, so a placeholder is logged instead.
void RequestService::refer(Pending pending, const std::optional<metadata::Elsewhere>& elsewhere) {
  metadata::Command stand_in = *proto::decode_command(pending->call.message.text());
  if (auto cleared = gatekeeper_.clear_session(pending->call.peer.principal, stand_in); !cleared)
    return refuse(std::move(pending), std::move(cleared).error());
  if (!stand_in.client)
    return pending->respond(reply(pending->call.peer, parts_.group.state().applied(),
                                  proto::encode_response(*elsewhere), true));
  stand_in.operation = metadata::RenewLease{};
  stand_in.wall = parts_.group.time();
  if (elsewhere)
    stand_in.transaction =
        metadata::pack(metadata::Transaction{.id = {}, .index = {}, .referral = elsewhere});
  propose(std::move(pending), proto::encode_command(stand_in));
}

void RequestService::resume_later(Pending pending, metadata::Unfinished why, LogIndex tried_at) {
  if (children_ == nullptr) return pending->respond(fail(Code::kUnavailable, "the server stops"));
  if (!why.leased.empty())
    return children_->spawn(wait_for_leases(std::move(pending), std::move(why.leased)));
  if (!why.unread.empty())
    return children_->spawn(recall(std::move(pending), std::move(why.unread)));
  children_->spawn(why.locked ? wait_for_locks(std::move(pending))
                              : execute_jointly(std::move(pending), tried_at));
}

Task<> RequestService::wait_for_readers(Pending pending) {
  WriteHolds& holds = parts_.group.holds();
  co_await holds.wait_for(holds.readers_blocking(pending->command.operation));
  pending->was_held = true;
  execute_again(std::move(pending));
}

Task<> RequestService::wait_for_leases(Pending pending,
                                       std::vector<metadata::RecalledLease> leases) {
  co_await parts_.group.leases().recall(std::move(leases), parts_.env.now() + waits::kCommit);
  pending->current = pending->was_held = false;
  pending->locked_since.reset();
  execute_again(std::move(pending));
}

Task<> RequestService::wait_for_clock(Pending pending) {
  co_await parts_.group.gauges().clock->check();
  pending->awaited_clock = true;
  execute(std::move(pending));
}

// A burst of entries can fill the memory for a moment, until the members have shortened their logs.
bool RequestService::is_memory_newly_full() const {
  return parts_.env.now() < memory_sufficed_ + waits::kInsideRequest &&
         parts_.group.memory_pressure() == MemoryPressure::kFull;
}

Task<> RequestService::wait_for_memory(Pending pending) {
  const Instant end = memory_sufficed_ + waits::kInsideRequest;
  while (is_memory_newly_full() && parts_.env.now() < end)
    co_await parts_.env.sleep(kLookAtMemoryEvery);
  pending->awaited_memory = true;
  execute_again(std::move(pending));
}

Task<> RequestService::take_snapshot(Pending pending) {
  auto& wanted = std::get<metadata::CreateTreeSnapshot>(pending->command.operation);
  Result<Committed> committed = fail(Code::kUnavailable, "the server stops");
  parts_.expiry.heard(pending->command);  // the cut may wait for seals
  const auto create = [&](metadata::SnapshotCut cut) {
    wanted.cut = cut;
    parts_.expiry.heard(pending->command);
    return execute_into(parts_.group, pending->command, committed);
  };
  if (auto cut = co_await parts_.snapshot_taker.cut(wanted, create); !cut)
    committed = fail(std::move(cut).error());
  if (committed) parts_.expiry.heard(pending->command);  // a hold may have delayed the entry
  finish(std::move(pending), std::move(committed));
}

Task<> RequestService::recall(Pending pending, std::vector<metadata::RecalledRange> ranges) {
  if (++pending->authorisations >= kAuthorisationsMax)
    co_return pending->respond(
        fail(Code::kUnavailable, "the files kept changing while they were joined; try again"));
  auto read = co_await recalls_.read(std::move(ranges));
  if (!read) co_return pending->respond(redirect_or(std::move(read).error()));
  pending->recalled = *std::move(read);
  pending->current = pending->was_held = false;
  pending->locked_since.reset();
  execute_again(std::move(pending));
}

Task<> RequestService::wait_for_locks(Pending pending) {
  if (!pending->locked_since) pending->locked_since = parts_.env.now();
  if (parts_.env.now() - *pending->locked_since >
      parts_.group.host().stretched(kLockedPatience, round_trips::kTransaction))
    co_return pending->respond(fail(parts_.directory.locked_out(parts_.group.state().tables())));
  if (!parts_.group.state().tables().local().groups().locks().empty()) {
    const MetadataGroup::Waiter waiter(parts_.group);
    co_await parts_.group.stepped().wait_for(kLockedRetryEvery);
  }
  execute_again(std::move(pending));
}

Task<> RequestService::execute_jointly(Pending pending, LogIndex tried_at) {
  const auto authorise_in = [&](const metadata::StateMachine& view) -> Result<metadata::Command> {
    rpc::Peer& peer = pending->call.peer;
    pending->decode_again();
    TRY_VOID(gatekeeper_.identify(peer.principal));
    metadata::read_ahead(view.tables(), pending->command.operation);
    TRY_VOID(authorise(view, peer, pending->command));
    TRY_VOID(entry_for_user(pending->command, peer));
    pending->reopens = reopens(pending->command);
    return pending->command;
  };
  parts_.expiry.heard(pending->command);
  auto committed = co_await parts_.coordinator.execute(authorise_in, tried_at);
  pending->current = true;
  if (!committed && committed.error().is(Code::kDenied))
    refuse(std::move(pending), std::move(committed).error());
  else
    finish(std::move(pending), std::move(committed));
}

void RequestService::finish(Pending pending, Result<Committed> committed) {
  static const std::string kOutdated =
      proto::encode_response(fail(metadata::outdated_preconditions()));
  const rpc::Peer& peer = pending->call.peer;
  if (!committed) {
    Audit(parts_.env, peer, pending->command).ended(fail(committed.error()));
    return pending->respond(redirect_or(std::move(committed).error()));
  }
  const std::string_view bytes = committed->reply.text();
  if (bytes == kOutdated && ++pending->authorisations < kAuthorisationsMax)
    return execute_when_current(std::move(pending));
  if (const auto unfinished = unfinished_in(*committed))
    return resume_later(std::move(pending), *unfinished, committed->index);
  if (is_referral(*committed)) return pending->respond(reply(peer, committed->index, bytes, true));
  const metadata::Operation& operation = pending->command.operation;
  const bool unrouted = !pending->command.route;
  Audit(parts_.env, peer, pending->command).answered(bytes);
  const capability::CapabilityIssuer issuer(parts_.env.trust(), parts_.group.state().tables(),
                                            peer.principal);
  if (!issuer.grants_for(operation))
    return pending->respond(reply(peer, committed->index, bytes, unrouted));
  auto response = proto::decode_response(bytes);
  if (!response) return pending->respond(fail(Code::kUnknown, "{}", response.error().message));
  // The stored answer may be for another file than was authorised now, or predate a mode change.
  if (*response && pending->reopens)
    *response =
        fail(Code::kUnavailable, "a repeated request gets no capability; open the file again");
  if (*response) issuer.grant(operation, **response);
  pending->respond(reply(peer, committed->index, proto::encode_response(*response), unrouted));
}

}  // namespace dogfs::nodes
