#include "nodes/metadata/rights/request_service.h"

#include "core/namespace/clearance/premises.h"
#include "core/proto/namespace_codec.h"
#include "nodes/capability/issuer.h"
#include "nodes/metadata/audit.h"
#include "nodes/metadata/expiry.h"
#include "nodes/metadata/keys/key_keeper.h"
#include "nodes/metadata/leader_replies.h"
#include "nodes/metadata/rollback_guard.h"

namespace dogfs::nodes {
namespace {

// How often a command is judged whose premises keep failing.
constexpr int kJudgementsMax = 16;

}  // namespace

// A command on its way.
struct RequestService::Execution {
  rpc::Call call;
  rpc::Responder respond;
  metadata::Command command = {};
  std::string rewritten;  // its bytes for the log; empty: those of the call
  bool current = false;   // the state holds all that was acknowledged before the call
  bool reopens = false;   // an OpenAppend that its session has the answer to
  int judgements = 0;
};

void RequestService::register_with(rpc::Server& server) {
  using rpc::Method;
  server.handle_directly(Method::kMetadataExecute, [this](rpc::Call call, rpc::Responder respond) {
    execute(std::make_unique<Execution>(
        Execution{.call = std::move(call), .respond = std::move(respond)}));
  });
  server.handle_directly(Method::kMetadataQuery, [this](rpc::Call call, rpc::Responder respond) {
    query(std::move(call), std::move(respond));
  });
  server.handle(Method::kMetadataStaleQuery,
                [this](rpc::Call call) { return stale_query(std::move(call)); });
}

rpc::Reply RequestService::redirect() const {
  return redirection(parts_.group.host().core(), parts_.peers);
}

Result<rpc::Reply> RequestService::redirect_or(Error error) const {
  if (error.is(Code::kNotLeader)) return redirect();
  return fail(std::move(error));
}

// In the first moments of a cluster, and of a leader that has applied nothing yet. Said before the
// log has it, it is no answer: the client asks again.
Result<void> RequestService::check_founded() const {
  if (parts_.group.state().settings().cluster) return {};
  return fail(Code::kUnavailable, "the cluster is still being created; try again in a moment");
}

void RequestService::execute(Pending pending) {
  auto command = proto::decode_command(pending->call.message.text());
  if (!command) return pending->respond(fail(command.error()));
  const metadata::Operation& operation = command->operation;
  if (command->clearance ||
      (metadata::leader_operation(operation) && !metadata::open_operation(operation)))
    return pending->respond(
        fail(Code::kDenied, "only the leader itself proposes {}",
             command->clearance ? "clearances" : metadata::operation_name(operation)));
  if (!parts_.group.leading()) return pending->respond(redirect());
  if (auto founded = check_founded(); !founded) return pending->respond(fail(founded.error()));
  // The entries of earlier terms may remove a key, or close an open cluster.
  const RaftHost& host = parts_.group.host();
  if (!pending->current && host.core().log().term_at(host.applied()) != parts_.group.term())
    return execute_when_current(std::move(pending));
  pending->command = *std::move(command);
  auto allowed = judge(*pending);
  // A leader that was deposed does not know the newest users and policies.
  if (!allowed && !pending->current && pending->call.peer.principal.key)
    return execute_when_current(std::move(pending));
  if (allowed) allowed = check_possible(pending->command);
  if (allowed) return propose(std::move(pending));
  if (allowed.error().is(Code::kDenied))
    Audit::refusal(parts_.env, pending->call.peer, pending->command);
  pending->respond(fail(std::move(allowed).error()));
}

void RequestService::execute_when_current(Pending pending) {
  parts_.group.host().read_barrier(
      [this, pending = std::move(pending)](Result<LogIndex> safe) mutable {
        if (!safe) return pending->respond(redirect_or(std::move(safe).error()));
        pending->current = true;
        execute(std::move(pending));
      });
}

Result<void> RequestService::judge(Execution& execution) {
  trust::Principal& principal = execution.call.peer.principal;
  metadata::Command& command = execution.command;
  execution.rewritten.clear();
  TRY_VOID(gatekeeper_.identify(principal));
  TRY_VOID(gatekeeper_.clear(execution.call.peer, command));
  TRY_VOID(capability::Issuer(parts_.env.trust(), parts_.group.state().tables(), principal)
               .check(command.operation));
  if (!command.clearance) return {};
  command.wall = parts_.env.wall_now();
  execution.rewritten = proto::encode_command(command);
  if (principal.role != trust::Role::kUser) return {};
  // An added label or premise may exceed a limit, and an entry that cannot be read stops servers.
  TRY_VOID(proto::decode_command(execution.rewritten));
  return {};
}

Result<void> RequestService::check_possible(const metadata::Command& command) const {
  TRY_VOID(parts_.group.check_version(command));
  TRY_VOID(parts_.rollback.check(command.operation));
  if (metadata::needs_room(command.operation) && !parts_.group.host().core().has_room())
    return fail(Code::kNoSpace,
                "the disks of the metadata servers are full: until there is space, only reads and "
                "removals are possible");
  return parts_.keys.admit(command);
}

void RequestService::propose(Pending pending) {
  const metadata::Command& command = pending->command;
  parts_.expiry.heard(command);
  pending->reopens = std::holds_alternative<metadata::OpenAppend>(command.operation) &&
                     parts_.group.state().tables().result(command.client, command.request);
  Execution& execution = *pending;
  auto then = [this, pending = std::move(pending)](Result<Committed> committed) mutable {
    if (committed) return finish(std::move(pending), *committed);
    Audit(parts_.env, pending->call.peer, pending->command).ended(fail(committed.error()));
    pending->respond(redirect_or(std::move(committed).error()));
  };
  if (execution.rewritten.empty())
    return parts_.group.execute(execution.call.message.text(), std::move(then));
  parts_.group.host().propose(Buffer::take(std::move(execution.rewritten)), std::move(then));
}

void RequestService::finish(Pending pending, const Committed& committed) {
  static const std::string kOutdated = proto::encode_response(fail(metadata::outdated_premises()));
  const std::string_view bytes = committed.reply.text();
  if (bytes == kOutdated && ++pending->judgements < kJudgementsMax)
    return execute_when_current(std::move(pending));
  const rpc::Peer& peer = pending->call.peer;
  const metadata::Operation& operation = pending->command.operation;
  Audit(parts_.env, peer, pending->command).answered(bytes);
  const capability::Issuer issuer(parts_.env.trust(), parts_.group.state().tables(),
                                  peer.principal);
  if (!issuer.grants_for(operation)) return pending->respond(leader_reply(committed.index, bytes));
  auto response = proto::decode_response(bytes);
  if (!response) return pending->respond(fail(Code::kUnknown, "{}", response.error().message));
  // The old answer may be of another file than was judged now, or from before a change of modes.
  if (*response && pending->reopens)
    *response =
        fail(Code::kUnavailable, "a repeated request gets no capability; open the file again");
  if (*response) issuer.grant(operation, **response);
  pending->respond(leader_reply(committed.index, proto::encode_response(*response)));
}

void RequestService::query(rpc::Call call, rpc::Responder respond) {
  auto asked = proto::decode_query(call.message.text());
  if (!asked) return respond(fail(asked.error()));
  if (!parts_.group.leading()) return respond(redirect());
  if (auto founded = check_founded(); !founded) return respond(fail(std::move(founded).error()));
  parts_.group.host().read_barrier([this, peer = std::move(call.peer), question = *std::move(asked),
                                    respond = std::move(respond)](Result<LogIndex> safe) mutable {
    // The state may have moved on since; it holds at least what was acknowledged before the call.
    respond(safe ? answer(peer, question) : redirect_or(std::move(safe).error()));
  });
}

Task<Result<rpc::Reply>> RequestService::stale_query(rpc::Call call) {
  CO_TRY(question, proto::decode_query(call.message.text()));
  CO_TRY_VOID(check_founded());
  if (std::holds_alternative<metadata::KeyRingQuery>(question.query)) co_await parts_.keys.load();
  co_return answer(call.peer, question);
}

Result<rpc::Reply> RequestService::answer(rpc::Peer& peer, metadata::Question& question) {
  const auto known = gatekeeper_.identify(peer.principal);
  auto answer =
      known ? gatekeeper_.answer(peer, question, [&] { return parts_.keys.answer(question); })
            : fail(known.error());
  if (!answer && answer.error().is(Code::kDenied)) Audit::refusal(parts_.env, peer, question);
  TRY_VOID(known);
  if (answer)
    capability::Issuer(parts_.env.trust(), parts_.group.state().tables(), peer.principal)
        .grant(*answer);
  return leader_reply(parts_.group.host().applied(), proto::encode_answer(answer));
}

}  // namespace dogfs::nodes
