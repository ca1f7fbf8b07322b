#include "core/namespace/rules/cluster/sessions.h"

#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/cluster/preconditions.h"
#include "core/namespace/store/access/session_rows.h"

namespace dogfs::metadata {
namespace {

// Forgets the answers that the client has; a mark only rises, whatever order requests come in.
void acknowledge(Tables& tables, const Command& command, SessionRow& session) {
  if (command.acknowledged_below <= session.acknowledged_below) return;
  if (session.results > 0)
    session.results -= erase_results(tables, command.client, command.acknowledged_below);
  session.acknowledged_below = command.acknowledged_below;
}

// A request that waits for another group holds the mark back. No copy of a settled request exists
// any more, so its answer can go although it lies above the mark.
void forget_settled(Tables& tables, const Command& command, SessionRow& session) {
  if (!command.route || command.route->unsettled.empty() ||
      tables.settings().settings.cluster_version < kLocalGroupsVersion)
    return;
  RequestId from;
  for (const uint64_t number : command.route->unsettled) {
    const RequestId kept(number);
    if (kept < from || kept > command.request || number == UINT64_MAX) break;
    session.results -= erase_results(tables, command.client, kept, from);
    from = kept.next();
  }
  tables.put(command.client, session);
}

// The answer of before, or a new one. The caller writes the session's row; while the command is
// executed it says what is there.
Response answer_once(Tables& tables, const Command& command, SessionRow& session,
                     const std::function<Response()>& execute) {
  if (session.results >= limits::kKeptAnswersMax) forget_settled(tables, command, session);
  if (session.results >= limits::kSessionResultsMax) {
    acknowledge(tables, command, session);
    tables.put(command.client, session);
  }
  if (session.results > 0) {
    if (auto before = tables.unguarded().result(command.client, command.request))
      return *std::move(before);
  }
  if (session.results >= limits::kSessionResultsMax) {
    return fail(Code::kUnavailable,
                "client {} has {} answers that it has not confirmed; it has to confirm some first",
                command.client, session.results);
  }
  Response response = execute();
  if (response ? std::holds_alternative<Unfinished>(*response)
               : response.error().is(ErrorReason::kOutdatedClearance))
    return response;
  put_result(tables, command.client, command.request, response);
  ++session.results;
  return response;
}

}  // namespace

bool serves(const SessionRow& session, const Command& command) {
  if (!command.clearance) return true;
  if (session.holder == 0) return command.clearance->adopts;
  return session.holder == command.clearance->holder;
}

Response apply(Tables& tables, const EntryContext& entry, const RegisterClient&) {
  if (tables.unguarded().leases().sessions().size() >= limits::kSessionsMax) {
    return fail(Code::kUnavailable, "{} clients are connected, which is the most; try again later",
                limits::kSessionsMax);
  }
  const ClientId client = new_client(tables, entry.holder);
  const SettingsRow& settings = tables.settings();
  const SessionRow session{.epoch = Epoch(entry.index.value),
                           .acknowledged_below = {},
                           .results = 0,
                           .holder = entry.holder};
  tables.put(client, session);
  const uint32_t inline_bytes = settings.settings.inline_bytes;
  return ClientRegistered{.client = client, .epoch = session.epoch, .inline_bytes = inline_bytes};
}

Response apply(Tables& tables, const EntryContext& entry, const ExpireSession& operation) {
  const auto session = tables.unguarded().leases().session(operation.client);
  if (!session) return fail(Code::kNotFound, "client {} has no session", operation.client);
  if (session->epoch != operation.epoch) {
    return fail(Code::kPrecondition, "the session of client {} is at epoch {}, not {}",
                operation.client, session->epoch, operation.epoch);
  }
  expire_session(tables, operation.client, entry.index);
  return Done{};
}

Response apply_once(Tables& tables, const Command& command,
                    const std::function<Response()>& execute) {
  const auto found = session_for(tables, command);
  if (!found || !serves(*found, command)) {
    return fail(
        Code::kUnknown,
        "the session of client {} has expired; request {} may or may not have been done: look",
        command.client, command.request);
  }
  if (!command.request || command.acknowledged_below > command.request) {
    return fail(Code::kInvalid, "request {} cannot acknowledge all below {}", command.request,
                command.acknowledged_below);
  }
  if (command.request < found->acknowledged_below) {
    return fail(Code::kUnknown,
                "request {} is old: everything before {} was confirmed by client {}; it may or may "
                "not have been done: look",
                command.request, found->acknowledged_below, command.client);
  }
  SessionRow session = *found;
  if (command.clearance) session.holder = command.clearance->holder;
  Response response = answer_once(tables, command, session, execute);
  if (std::holds_alternative<AnnounceMount>(command.operation)) {  // it writes this row itself
    const SessionRow announced = *tables.unguarded().leases().session(command.client);
    session.evicted = announced.evicted;
    session.mount = announced.mount;
  }
  acknowledge(tables, command, session);
  if (session != *found) tables.put(command.client, session);
  return response;
}

}  // namespace dogfs::metadata
