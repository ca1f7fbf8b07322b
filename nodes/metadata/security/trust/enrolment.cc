#include "nodes/metadata/security/trust/enrolment.h"

#include <algorithm>

#include "core/crypto/signing.h"
#include "core/proto/trust.pb.h"
#include "core/trust/changes.h"
#include "nodes/capability/test_capability.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/security/audit.h"
#include "nodes/metadata/state/cluster_clock.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kTrustLookEvery = 250ms;
// An expired token is kept this long, so that a refusal can say that it was used or has expired.
constexpr Duration kTokenRemembered = std::chrono::hours(24);

}  // namespace

void Enrolment::register_with(rpc::Server& server) {
  server.handle(rpc::Method::kEnrol,
                audited(env_, [this](rpc::Call call) { return enrol(std::move(call)); }));
  server.handle(rpc::Method::kFetchTrust,
                [this](rpc::Call call) { return fetch(std::move(call)); });
}

bool Enrolment::is_current(NodeId node) const {
  const auto told = stamps_.find(node);
  return told != stamps_.end() && told->second == env_.trust()->stamp();
}

bool Enrolment::is_member(const placement::Node& node) const {
  if (node.kind == placement::NodeKind::kChunk) return node.state != placement::NodeState::kGone;
  const raft::Core& core = group_.host().core();
  const auto has_node = [&](const raft::Configuration& configuration) {
    return std::ranges::count(configuration.members(), node.id, &raft::Member::node) > 0;
  };
  return has_node(core.configuration()) || has_node(core.log().configuration_at(core.commit()));
}

bool Enrolment::is_in_map(trust::Role role, NodeId node, StoreId store) const {
  const placement::Node* const known = group_.state().cluster_map().find(node);
  const auto kind =
      role == trust::Role::kChunk ? placement::NodeKind::kChunk : placement::NodeKind::kMetadata;
  return known != nullptr && known->kind == kind && known->store == store && is_member(*known);
}

// Whether this store is the node's only member. During a replacement the old store may still
// return.
bool Enrolment::is_only_member(NodeId node, StoreId store) const {
  const auto members = group_.host().core().configuration().members();
  return std::ranges::count(members, node, &raft::Member::node) == 1 &&
         std::ranges::count(members, raft::Member{node, store}) == 1;
}

// Metadata servers that still have a confirmed key, though an operator removed them or a forced
// recovery gave them up. A key that is only issued belongs to a server about to be added again.
std::vector<NodeId> Enrolment::removed_with_keys(const trust::State& state) const {
  std::vector<NodeId> removed;
  for (const auto& [id, node] : group_.state().cluster_map().nodes())
    if (node.kind == placement::NodeKind::kMetadata && !is_member(node) &&
        state.key_of(id) != nullptr)
      removed.push_back(id);
  return removed;
}

void Enrolment::revoke_removed(trust::State& state) const {
  for (const NodeId node : removed_with_keys(state)) trust::revoke_node(state, node);
}

// The time since the token expired; negative while it is valid.
Duration Enrolment::overdue(const crypto::Key& digest, const trust::Token& token) {
  const Instant since = known_tokens_.try_emplace(digest, env_.now()).first->second;
  return std::max(Duration(group_.time().nanoseconds - token.expires.nanoseconds),
                  env_.now() - since - token.lifetime);
}

bool Enrolment::is_forgotten(const crypto::Key& digest, const trust::Token& token) {
  // Check the monotonic clock too, so that a wall clock that is days ahead deletes no tokens.
  return overdue(digest, token) > kTokenRemembered &&
         env_.now() - known_tokens_.at(digest) > kTokenRemembered;
}

Result<void> Enrolment::pin(trust::State& state, const crypto::Key& shown, const crypto::Key& key,
                            const proto::EnrolRequest& request) {
  if (state.authorities.empty())
    return fail(Code::kDenied,
                "this cluster is open and issues no certificates; do not give a token");
  if (!env_.trust()->authority_seed(static_cast<uint32_t>(state.authorities.size() - 1)))
    return fail(Code::kUnavailable,
                "the leader does not have the authority's key; dogfs status names the next step");
  // Revoke first, because a later revocation of the node would hit its new key, too.
  revoke_removed(state);
  if (request.token().empty() && key != shown) return trust::renew(state, shown, key);
  const auto role = static_cast<trust::Role>(std::min<uint32_t>(request.role(), UINT8_MAX));
  trust::EnrolmentRequest asked{
      .key = key,
      .role = role,
      .node = NodeId(request.node()),
      .name = request.name(),
      .is_in_map = is_in_map(role, NodeId(request.node()), StoreId(request.store()))};
  if (const auto secret = crypto::key_from(request.token())) {
    const crypto::Key digest = trust::token_digest(*secret);
    const auto token = state.tokens.find(digest);
    asked.token = digest;
    asked.token_is_late = token != state.tokens.end() && overdue(digest, token->second) >= 0s;
  }
  return trust::enrol(state, asked);
}

Result<rpc::Reply> Enrolment::certificate_of(const crypto::Key& key) const {
  const trust::Trust& trust = *env_.trust();
  const trust::ServerKey* const server = trust.server_key(key);
  const auto seed =
      server != nullptr && server->valid() ? trust.authority_seed(server->authority) : std::nullopt;
  if (!seed) return fail(Code::kDenied, "the key was revoked while its certificate was being made");
  proto::EnrolReply reply;
  reply.add_chain(trust::certify_server(
      *seed, {.role = server->role, .key = key, .node = server->node, .name = server->name}));
  for (std::string& authority : trust.state().chain_of(server->authority))
    reply.add_chain(std::move(authority));
  if (server->role == trust::Role::kChunk) {
    reply.set_capability_key(std::string(crypto::view(trust::capability_key(*seed, key))));
    reply.set_state(trust.state().for_chunk_servers().encode());
  } else {
    const crypto::Key secret = trust.credentials().cluster_secret.value_or(crypto::Key{});
    reply.set_cluster_secret(std::string(crypto::view(secret)));
    reply.set_state(trust.state().encode());
  }
  return leader_reply(group_.host().applied(), reply.SerializeAsString());
}

Task<Result<rpc::Reply>> Enrolment::enrol(rpc::Call call) {
  proto::EnrolRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!call.peer.principal.key)
    co_return fail(Code::kDenied, "certificates are issued over TLS only");
  if (!group_.leading()) co_return redirection(group_.host().core(), peers_);
  KeyChecks::Claim claim{NodeId(request.node()), StoreId(request.store())};
  if (request.only_shows_key()) {
    checks_.note_refused(call.peer.principal, claim);
    co_return leader_reply(group_.host().applied(), "");
  }
  claim.has_token = !request.token().empty();
  if (claim.has_token) co_await group_.gauges().clock->check();
  const crypto::Key shown = *call.peer.principal.key;
  const crypto::Key key = crypto::key_from(request.new_key()).value_or(shown);
  if (!request.new_key().empty() &&
      !crypto::verify(key, crypto::view(shown), request.new_key_proof()))
    co_return fail(Code::kDenied, "the server does not prove that it has the new key");
  const auto pinned =
      co_await book_.change([&](trust::State& next) { return pin(next, shown, key, request); });
  if (!pinned && pinned.error().is(Code::kDenied)) checks_.note_refused(call.peer.principal, claim);
  CO_TRY_VOID(pinned);
  if (claim.has_token) checks_.note_admitted(claim.node, false);
  co_return certificate_of(key);
}

Task<Result<rpc::Reply>> Enrolment::fetch(rpc::Call call) {
  proto::FetchTrustRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!group_.leading()) co_return redirection(group_.host().core(), peers_);
  CO_TRY_VOID(co_await book_.barrier());
  const trust::Principal& server = call.peer.principal;
  const NodeId node(request.node());
  const StoreId store(request.store());
  proto::FetchTrustReply reply;
  if (server.pinned && server.node == node && is_in_map(server.role, node, store) &&
      (server.role == trust::Role::kChunk || is_only_member(node, store))) {
    CO_TRY_VOID(trust::check_claim(book_.state(), server, node));
    const auto* const confirmed = book_.state().key_of(node);
    if (confirmed == nullptr || confirmed->first != server.key)
      CO_TRY_VOID(co_await book_.confirm(server, node));
    stamps_[node] = request.stamp();
    checks_.note_admitted(node, request.refuses_capability());
    if (server.role == trust::Role::kChunk)
      reply.set_test_capability(capability::sign_test_capability(*env_.trust(), node));
  }
  if (server.role != trust::Role::kMetadata && request.stamp() != env_.trust()->stamp() &&
      env_.trust()->stamp() != 0)
    reply.set_state(book_.state().for_chunk_servers().encode());
  co_return leader_reply(group_.host().applied(), reply.SerializeAsString());
}

Task<Result<void>> Enrolment::maintain_enrolments() {
  if (!removed_with_keys(book_.state()).empty())
    CO_TRY_VOID(co_await book_.change([&](trust::State& next) {
      revoke_removed(next);
      return Result<void>();
    }));
  const auto forgotten = [this](const auto& token) {
    return is_forgotten(token.first, token.second);
  };
  const uint64_t epoch = epoch_;
  const bool raises =
      book_.state().mode != trust::Mode::kOff && env_.now() >= epoch_since_ + period_;
  if (!raises && book_.state().version != 0 &&
      std::ranges::none_of(book_.state().tokens, forgotten))
    co_return Result<void>();
  co_return co_await book_.change([&](trust::State& next) {
    if (raises && next.capability_epoch == epoch) ++next.capability_epoch;
    std::erase_if(next.tokens, forgotten);
    return Result<void>();
  });
}

// Every member tracks the ages of tokens and of the epoch, so that a new leader prolongs neither.
Task<> Enrolment::run() {
  for (;; co_await env_.sleep(kTrustLookEvery)) {
    const trust::State& state = book_.state();
    if (state.authorities.empty()) continue;
    if (std::exchange(epoch_, state.capability_epoch) != state.capability_epoch)
      epoch_since_ = env_.now();
    std::erase_if(known_tokens_,
                  [&](const auto& known) { return !state.tokens.contains(known.first); });
    for (const auto& [digest, token] : state.tokens) known_tokens_.try_emplace(digest, env_.now());
    if (!group_.leading()) continue;
    if (const auto kept = co_await maintain_enrolments(); !kept)
      env_.log().debug("trust: {}", kept.error());
  }
}

}  // namespace dogfs::nodes
