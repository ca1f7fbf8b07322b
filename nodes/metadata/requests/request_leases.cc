// RequestService: grants and renews the leases of mounts on directories.

#include <algorithm>
#include <utility>
#include <variant>

#include "core/namespace/api/reserved_names.h"
#include "core/namespace/partition/alone.h"
#include "core/namespace/partition/steps.h"
#include "core/namespace/rules/leases/lease_grants.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/requests/request_service.h"
#include "nodes/metadata/security/rights/roles.h"

namespace dogfs::nodes {
namespace {

constexpr uint32_t kNamesWithGrant = 256;
constexpr uint32_t kReadAndEnter = 5;
constexpr Duration kDeniedLeaseRetry = 1min;

}  // namespace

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
  const auto query = std::get<metadata::DirectoryLeaseQuery>(question.query);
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
  Result<void> granted;
  if (query.wanted) granted = co_await grant_lease(peer, question);
  if (!group.leads(term)) co_return deposed();
  const auto rows = [&group]() -> auto& {
    return group.state().tables().local().directory_leases();
  };
  const Epoch epoch = rows().holder_of(query.token);
  const bool renews = group.leases().hear(query, parts_.users.version());
  if (query.waits) co_await group.leases().await_recall(query.token);
  if (!group.leads(term)) co_return deposed();
  metadata::DirectoryLeaseAnswer out = group.leases().answer_for(query.token);
  out.renews = renews && out.epoch == epoch;
  if (!query.wanted) co_return out;

  // A writer may have come while the grant was being committed.
  Duration refused_for = group.leases().refusal_time(query.token, query.wanted);
  if (granted && refused_for == Duration() && rows().row(out.epoch, query.wanted).is_leased)
    granted = read_wanted_directory(peer, question, kNamesWithGrant, out);
  if (!granted && !granted.error().is(Code::kPrecondition)) refused_for = kDeniedLeaseRetry;
  if (!out.granted)
    out.refused_for_ms =
        static_cast<uint32_t>(to_ms(std::max(refused_for, metadata::kRenewalHeldFor)));
  co_return out;
}

Task<Result<void>> RequestService::grant_lease(rpc::Peer peer, metadata::Question question) {
  const auto& query = std::get<metadata::DirectoryLeaseQuery>(question.query);
  MetadataGroup& group = parts_.group;
  if (group.leases().refusal_time(query.token, query.wanted) > Duration())
    co_return fail(Code::kPrecondition, "other clients change directory {}", query.wanted);
  const bool is_user =
      peer.principal.role == trust::Role::kUser || (question.asker && !question.asker->root);
  // A user's listing of the root hides buckets that a lookup finds.
  if (peer.principal.role == trust::Role::kUser && query.wanted == metadata::kRootDirectory)
    co_return fail(Code::kDenied, "a user may not lease the root directory");
  CO_TRY(current, co_await group.catch_up());
  const metadata::LocalRows rows = current.tables().local();
  if (rows.directory_leases()
          .row(rows.directory_leases().holder_of(query.token), query.wanted)
          .is_leased)
    co_return Result<void>();
  const metadata::GrantDirectoryLease grant{query.token, query.mount, is_user, query.wanted};
  CO_TRY_VOID(metadata::check_lease_grant(rows, grant));
  metadata::DirectoryLeaseAnswer authorised;
  CO_TRY_VOID(read_wanted_directory(peer, question, 1, authorised));
  if (group.memory_pressure() != MemoryPressure::kNone)
    co_return fail(Code::kNoSpace, "the metadata servers are short of memory");
  metadata::Command command;
  command.operation = grant;
  CO_TRY_VOID(check_possible(current.state(), command));
  CO_TRY_VOID(co_await current.propose(grant));
  co_return Result<void>();
}

// Reads with the caller's rights. A refusal is not audited, since no program asked for the listing.
Result<void> RequestService::read_wanted_directory(rpc::Peer peer,
                                                   const metadata::Question& question,
                                                   uint32_t names,
                                                   metadata::DirectoryLeaseAnswer& out) {
  TRY_VOID(gatekeeper_.identify(peer.principal));
  const metadata::StateMachine& state = parts_.group.state();
  const auto ask = [&](metadata::Query query) {
    metadata::Question asked{std::move(query), question.asker};
    return gatekeeper_.answer(state, peer, asked, [&] {
      return state.answer(asked.query, asked.asker ? &*asked.asker : nullptr);
    });
  };
  const InodeId directory = std::get<metadata::DirectoryLeaseQuery>(question.query).wanted;
  const auto read = [&]() -> Result<void> {
    TRY(inspected,
        ask(metadata::InodeQuery{.inode = {{InodeId(), directory}, {}}, .access = kReadAndEnter}));
    auto& found = std::get<metadata::InodeFound>(inspected);
    const std::string& path = found.opening.path;
    if (found.obstacle != metadata::Obstacle::kNone ||
        metadata::is_bookkeeping(path.substr(0, path.find('/', 1))))
      return fail(Code::kNotFound, "there is no directory {} to lease", directory);
    TRY(page, ask(metadata::ListQuery{
                  .path = path, .after = {}, .limit = names, .directory = directory}));
    out.granted = std::move(found.status);
    out.page = std::get<metadata::Listing>(std::move(page));
    return {};
  };
  if (!partitioned()) return read();
  Result<void> outcome;
  if (metadata::read_in_single_group(state.tables(), [&] { outcome = read(); }))
    return fail(Code::kPrecondition, "a transaction is changing directory {}", directory);
  return outcome;
}

}  // namespace dogfs::nodes
