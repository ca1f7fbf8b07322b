// RequestService: grants and renews the leases of mounts on directories.

#include <utility>
#include <variant>

#include "core/namespace/partition/steps.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/requests/lease_batch.h"
#include "nodes/metadata/requests/request_service.h"
#include "nodes/metadata/security/rights/roles.h"

namespace dogfs::nodes {

Task<> RequestService::respond_about_leases(rpc::Peer peer, rpc::Responder respond,
                                            metadata::Question question) {
  const Term term = parts_.group.term();
  if (auto safe = co_await parts_.group.host().read_barrier(); !safe)
    co_return respond(redirect_or(std::move(safe).error()));
  if (!parts_.group.leads(term)) co_return respond(redirect());
  if (auto known = identify(peer, question); !known)
    co_return respond(fail(std::move(known).error()));
  const auto response = co_await answer_about_leases(peer, std::move(question));
  if (!parts_.group.leads(term)) co_return respond(redirect());
  // The key may have lost its rights while a renewal was held.
  if (auto known = gatekeeper_.identify(peer.principal); !known)
    co_return respond(fail(std::move(known).error()));
  const bool with_groups = !response || std::holds_alternative<metadata::Referral>(*response);
  respond(reply(peer, parts_.group.state().applied(), proto::encode_answer(response), with_groups));
}

Task<metadata::QueryResponse> RequestService::answer_about_leases(rpc::Peer peer,
                                                                  metadata::Question question) {
  const auto& query = std::get<metadata::DirectoryLeaseQuery>(question.query);
  if (const trust::Role role = peer.principal.role;
      role != trust::Role::kUnchecked && !rights::roles_of(question.query).has(role))
    co_return fail(Code::kDenied, "{} may not lease directories", peer.principal.to_string());
  if (query.slot >= metadata::kSlots)
    co_return fail(Code::kInvalid, "there is no slot {}", query.slot);
  if (partitioned() && !question.route) co_return fail(metadata::needs_route());
  MetadataGroup& group = parts_.group;
  if (const Slot slot(static_cast<uint16_t>(query.slot));
      !group.state().tables().local().owns_slot(slot))
    co_return metadata::Referral{{.slot = slot.value, .directory = {}}};

  const Term term = group.term();
  const auto deposed = [] { return fail(Code::kNotLeader, "this server leads the group no more"); };
  LeaseBatch batch(group, gatekeeper_, peer, question);
  Result<bool> logged = false;
  if (!batch.is_empty()) logged = co_await grant_leases(&peer, &batch, query.mount);
  if (!logged) batch.refuse(logged.error());
  if (!group.leads(term)) co_return deposed();
  const metadata::DirectoryLeaseIndex& leases = group.state().tables().local().directory_leases();
  const Epoch epoch = leases.holder_of(query.token);
  if (epoch && is_evicted(leases.holders().at(epoch).mount, metadata::kRenewalHeldFor))
    group.leases().dismiss(query.token);
  bool renews = group.leases().hear(query, parts_.users.version());
  if (!renews && co_await group.leases().await_resumption(query.token))
    renews = group.leases().hear(query, parts_.users.version());
  if (query.waits) co_await group.leases().await_recall(query.token);
  if (!group.leads(term)) co_return deposed();
  metadata::DirectoryLeaseAnswer out = group.leases().answer_for(query.token);
  out.renews = out.renews && renews && out.epoch == epoch;
  out.logged = logged.value_or(false);
  if (batch.is_empty()) co_return out;
  CO_TRY_VOID(gatekeeper_.identify(peer.principal));
  batch.report(out);
  co_return out;
}

// Returns whether that took a log entry. `peer` is the batch's caller.
Task<Result<bool>> RequestService::grant_leases(rpc::Peer* peer, LeaseBatch* batch,
                                                uint64_t mount) {
  for (;; co_await parts_.env.sleep(0s)) {
    CO_TRY(current, co_await parts_.group.catch_up());
    CO_TRY_VOID(gatekeeper_.identify(peer->principal));
    if (!batch->choose_some()) continue;
    const auto grant = batch->chosen();
    if (!grant) co_return false;
    if (is_evicted(mount, {})) co_return fail(Code::kDenied, "the mount is evicted");
    if (parts_.group.memory_pressure() != MemoryPressure::kNone)
      co_return fail(Code::kNoSpace, "the metadata servers are short of memory");
    metadata::Command command;
    command.operation = *grant;
    CO_TRY_VOID(check_possible(current.state(), command));
    CO_TRY_VOID(co_await current.propose(*grant));
    co_return true;
  }
}

bool RequestService::is_evicted(uint64_t mount, Duration age) {
  if (evictions_read_ <= parts_.env.now() - age) {
    evictions_read_ = parts_.env.now();
    evicted_mounts_.clear();
    for (const auto& [client, session] : parts_.root.tables().local().leases().sessions())
      if (session.evicted && session.mount)
        evicted_mounts_.insert(session.mount->description.token);
  }
  return mount != 0 && evicted_mounts_.contains(mount);
}

}  // namespace dogfs::nodes
