#include "nodes/metadata/security/trust/trust_store.h"

#include <algorithm>

#include "core/namespace/rules/cluster/trust_rows.h"
#include "core/proto/cluster_messages.h"
#include "core/trust/changes.h"
#include "core/trust/whole_state.h"
#include "nodes/metadata/leader/liveness.h"

namespace dogfs::nodes {
namespace {

Result<void> check_said_node(const rpc::Peer& peer, NodeId node) {
  if (peer.identity.node == node || !peer.identity.node) return {};
  return fail(Code::kDenied, "node {} sent a report in the name of node {}", peer.identity.node,
              node);
}

bool is_held_to_its_key(const trust::Principal& server) {
  return server.role == trust::Role::kChunk;
}

}  // namespace

TrustStore::TrustStore(Env& env, MetadataGroup& group, MetadataState& state, ServerTrust& own)
    : env_(env), group_(group), log_(state), own_(own) {
  log_.when_trust_changes([this] { follow_log(false); });
  follow_log(false);
  env_.trust()->set_users_lag([this] {
    const raft::Core& core = group_.host().core();
    return !core.leader() || core.log().term_at(group_.host().applied()) != core.term();
  });
}

TrustStore::~TrustStore() {
  env_.trust()->set_users_lag({});
  log_.when_trust_changes({});
}

// Adopts the log's trust state, but no older one, as during a replay or just after joining. An
// equal version proves nothing: the server's state may be the copy for chunk servers.
void TrustStore::follow_log(bool is_newest) {
  const metadata::Tables& tables = log_.machine().tables();
  const uint64_t version = metadata::trust_version(tables);
  if (version == 0 || (version == state().version && env_.trust()->generation() == followed_) ||
      (version < state().version && !is_newest))
    return;
  auto read = trust::State::from_rows(version, metadata::trust_rows(tables));
  CHECK(read.has_value(), "{}", read.error().message);
  if (*read != state()) own_.adopt(std::move(*read));
  followed_ = env_.trust()->generation();
}

Task<Result<void>> TrustStore::barrier() {
  CO_TRY_VOID(co_await group_.host().read_barrier());
  follow_log(true);
  co_return Result<void>();
}

Task<Result<void>> TrustStore::change(Change change) {
  for (;;) {
    CO_TRY(current, co_await group_.read_barrier());
    follow_log(true);
    const uint64_t version = metadata::trust_version(current.tables());
    const trust::Rows logged = metadata::trust_rows(current.tables());
    CO_TRY(next, trust::WholeState::of_log(version, logged, state()));
    CO_TRY_VOID(change(next));
    metadata::ChangeTrust entry{.version = version, .rows = {}};
    for (const auto& [name, value] : next.changes_to(logged))
      entry.rows.push_back({.name = name, .value = value});
    if (entry.rows.empty()) co_return Result<void>();
    if (!current.state().settings().cluster)
      co_return fail(Code::kUnavailable, "the cluster is still being created; try again");
    auto done = co_await current.propose(std::move(entry));
    if (done) co_return Result<void>();
    const bool overtaken = metadata::trust_version(current.tables()) != version;
    if (!done.error().is(Code::kPrecondition) || !overtaken)
      co_return fail(std::move(done).error());
  }
}

Result<void> TrustStore::check_sender(const rpc::Peer& peer, NodeId node) const {
  TRY_VOID(check_said_node(peer, node));
  const trust::Principal& server = peer.principal;
  if (!is_held_to_its_key(server)) return {};
  if (server.node) return trust::check_claim(state(), server, node);
  return fail(Code::kPrecondition, "{} has not registered with its key", server.to_string());
}

Task<Result<void>> TrustStore::check_registration(rpc::Peer peer, proto::RegisterRequest request,
                                                  Liveness& liveness) {
  NodeId node = request.node;
  CO_TRY_VOID(check_said_node(peer, node));
  const trust::Principal& server = peer.principal;
  if (!is_held_to_its_key(server)) co_return Result<void>();
  CO_TRY_VOID(co_await barrier());
  // A server that died while it joined has empty directories, and is found by its store id.
  for (const auto& [id, known] : group_.state().cluster_map().nodes())
    if (!node && known.store == request.store) node = id;
  if (!node && server.node && request.name.substr(0, trust::kPinnedNameBytesMax) != server.name)
    co_return fail(Code::kDenied, "the key of {} cannot join under another name; use a new token",
                   server.to_string());
  if (!node) co_return Result<void>();
  CO_TRY_VOID(trust::check_claim(state(), server, node));
  if (server.node || state().key_of(node) == nullptr) co_return Result<void>();
  if (!co_await liveness.answers(node)) co_return Result<void>();
  co_return fail(Code::kExists, "node {} runs, and has another key: stop it first", node);
}

Task<Result<void>> TrustStore::confirm(trust::Principal server, NodeId node) {
  const placement::Node* const known = group_.state().cluster_map().find(node);
  if (!server.key || !server.pinned || known == nullptr) co_return Result<void>();
  const std::string name = known->name;
  co_return co_await change(
      [&](trust::State& next) { return trust::confirm(next, server, node, name); });
}

Task<Result<void>> TrustStore::renew_after_lost_disk(proto::RegisterRequest request) {
  const NodeId node = request.node;
  const placement::Node* const known = group_.state().cluster_map().find(node);
  const auto is_left_out = [&](const placement::DirectoryStart& before) {
    return std::ranges::none_of(
        request.starts, [&](const auto& start) { return start.directory == before.directory; });
  };
  if (!request.replace_lost || known == nullptr || state().key_of(node) == nullptr ||
      std::ranges::none_of(known->starts, is_left_out))
    co_return Result<void>();
  co_return co_await change([node](trust::State& next) {
    if (const auto* const key = next.key_of(node)) next.servers.at(key->first).renew = true;
    return Result<void>();
  });
}

Task<Result<void>> TrustStore::revoke(NodeId node) {
  if (state().authorities.empty()) co_return Result<void>();
  co_return co_await change([node](trust::State& next) {
    trust::revoke_node(next, node);
    return Result<void>();
  });
}

}  // namespace dogfs::nodes
