#include "nodes/metadata/security_service.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "core/base/words.h"
#include "core/crypto/signing.h"
#include "core/namespace/api/cluster_version.h"
#include "core/proto/admin_messages.h"
#include "core/proto/trust.pb.h"
#include "core/trust/changes.h"
#include "core/trust/root_keys.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/revocation_cost.h"
#include "nodes/metadata/security/audit.h"
#include "nodes/metadata/security/trust/https_service.h"
#include "nodes/metadata/state/cluster_clock.h"

namespace dogfs::nodes {
namespace {

using proto::ChangeTrustReply;
using proto::ChangeTrustRequest;
using trust::KeyStatus;
using trust::Mode;
using trust::State;

// How long after an unauthenticated call the switch to the mode `require` is refused.
constexpr Duration kCallerBlocksFor = 60s;
constexpr Duration kCallerShownFor = 15min;

std::string key_text(const crypto::Key& key) {
  return trust::fingerprint_text(trust::fingerprint_of(key));
}

uint64_t whole_seconds(Duration duration) { return static_cast<uint64_t>(to_ms(duration) / 1000); }

trust::Role role_from(uint32_t number) {
  return static_cast<trust::Role>(std::min<uint32_t>(number, UINT8_MAX));
}

Result<void> check_is_root(const trust::Principal& caller) {
  if (caller.role == trust::Role::kAdmin && caller.pinned) return {};
  return fail(Code::kDenied, "only the root key may do this, not {}", caller.to_string());
}

// Whether this is a change that the console offers. A gateway holds the root key, and authorises
// its own callers.
bool comes_from_console(const trust::Principal& caller, const ChangeTrustRequest& request) {
  return caller.role == trust::Role::kGateway &&
         (request.has_mode() || request.has_token() || request.has_revoke_token() ||
          request.has_renew() || request.has_revoke());
}

// The current root key is sent again to endorse a new authority. That must not retire the old keys
// of a replacement in progress.
Result<void> replace_root_keys(const proto::RootKeys& given, State& state, ChangeTrustReply& plan) {
  std::vector<trust::ClientKey> keys;
  for (const proto::RootKey& row : given.keys())
    keys.push_back({crypto::key_from(row.key()).value_or(crypto::Key{}), role_from(row.role()),
                    std::string(trust::kRootName), row.endorsement()});
  const auto before = trust::RootKeys::of(state).current;
  TRY_VOID(trust::add_root_key(state, keys));
  if (before == keys.back().key) return {};
  trust::retire_root_keys(state);
  plan.lines.push_back(
      "the root key is replaced; commands and gateways with the old key are refused");
  return {};
}

Result<void> add_token(const proto::NewToken& asked, WallTime now, State& state) {
  const auto digest = crypto::key_from(asked.digest());
  if (!digest) return fail(Code::kInvalid, "a token's digest has {} bytes", crypto::kKeyBytes);
  const Duration lifetime =
      std::chrono::seconds(std::min(asked.seconds(), whole_seconds(trust::kTokenLifetimeMax) + 1));
  return trust::add_token(state, *digest,
                          {.role = role_from(asked.role()),
                           .expires = WallTime{now.nanoseconds + lifetime.count()},
                           .lifetime = lifetime,
                           .used_by = {}});
}

Result<void> revoke_token(const std::string& id, State& state, ChangeTrustReply& plan) {
  if (std::erase_if(state.tokens, [&](const auto& t) { return trust::token_id(t.first) == id; }) ==
      0)
    return fail(Code::kNotFound, "there is no such join token; dogfs admin token list shows them");
  plan.lines.push_back(fmt::format("the join token {} is revoked", id));
  return {};
}

Error no_such_server() {
  return {Code::kNotFound,
          "no server has a valid key of that name or fingerprint; dogfs admin certificate list "
          "shows them"};
}

bool matches_server_name(const std::string& name, const crypto::Key& key,
                         const trust::ServerKey& server) {
  return server.name == name || trust::parse_fingerprint(name) == trust::fingerprint_of(key);
}

Result<void> ask_to_renew(const std::string& name, State& state, ChangeTrustReply& plan) {
  for (auto& [key, server] : state.servers) {
    if (server.standing != KeyStatus::kConfirmed ||
        !(name.empty() || matches_server_name(name, key, server)))
      continue;
    server.renew = true;
    plan.lines.push_back(fmt::format("{} makes a new key while it serves, in place of {}",
                                     server.name, key_text(key)));
  }
  return plan.lines.empty() ? fail(no_such_server()) : Result<void>();
}

// Revokes all keys of the node, because a renewal in progress would give a thief a new key.
Result<void> revoke_keys(const std::string& name, State& state, ChangeTrustReply& plan) {
  for (auto& [key, server] : state.servers) {
    if (!matches_server_name(name, key, server) || server.standing == KeyStatus::kReplaced)
      continue;
    plan.lines.push_back(fmt::format("the key {} of {} is revoked", key_text(key), server.name));
    if (server.standing == KeyStatus::kConfirmed) {
      plan.lines.push_back(
          fmt::format("{} is locked out until it is started with a new token", server.name));
      trust::revoke_node(state, server.node);
    }
    server.standing = KeyStatus::kRevoked;
    if (server.role == trust::Role::kMetadata)
      plan.lines.push_back(
          "its disk holds the authority's key: replace and retire the authority, too");
  }
  return plan.lines.empty() ? fail(no_such_server()) : Result<void>();
}

}  // namespace

void SecurityService::register_with(rpc::Server& server) {
  register_https_service(server, {env_, group_, peers_, book_});
  server.handle(rpc::Method::kChangeTrust,
                audited(env_, [this](rpc::Call call) { return change(std::move(call)); }));
}

std::vector<const placement::Node*> SecurityService::members() const {
  std::vector<const placement::Node*> nodes;
  for (const auto& [id, node] : group_.state().cluster_map().nodes())
    if (enrolment_.is_member(node)) nodes.push_back(&node);
  return nodes;
}

Result<void> SecurityService::install(const trust::Principal& caller, std::string_view bytes,
                                      State& state, Plan& plan) const {
  if (!caller.key) return fail(Code::kDenied, "an authority's key is taken over TLS only");
  TRY(foundation, trust::BootstrapSecrets::decode(bytes));
  const std::string name = trust::fingerprint_text(foundation.fingerprint());
  if (state.authorities.empty()) {
    const uint32_t version = group_.state().settings().cluster_version;
    if (version < metadata::kSecurityVersion)
      return fail(Code::kUnsupported,
                  "the cluster runs as version {}, and security needs version {}; upgrade all "
                  "servers, then run dogfs admin upgrade",
                  version, metadata::kSecurityVersion);
    state = trust::bootstrap_state(foundation, Mode::kAllow, env_.wall_now());
    plan.lines.push_back(fmt::format("the cluster gets the authority {}", name));
    plan.lines.push_back(fmt::format("its {} fetch certificates and use TLS from then on",
                                     counted(members().size(), "server")));
    plan.lines.push_back("callers without credentials are still served, so nobody is locked out");
    return {};
  }
  const auto secret = env_.trust()->credentials().cluster_secret;
  if (secret.value_or(foundation.secret) == foundation.secret &&
      trust::restore_authority(state, foundation)) {
    plan.lines.push_back(fmt::format("the key of the authority {} is stored again", name));
    return check_is_root(caller);
  }
  if (trust::belongs_to(foundation, state)) {
    plan.lines.push_back(fmt::format("the cluster has the authority {} already", name));
    return {};
  }
  TRY_VOID(trust::add_authority(state, foundation));
  TRY_VOID(check_is_root(caller));
  plan.lines.push_back(fmt::format("the authority {} signs from now on", name));
  plan.lines.push_back(
      "every server makes a new key while it serves; profiles and tokens stay valid");
  plan.lines.push_back("the old authority counts until: dogfs admin authority retire");
  return {};
}

Result<void> SecurityService::set_mode(uint32_t number, State& state, Plan& plan) const {
  if (number > static_cast<uint32_t>(Mode::kRequire))
    return fail(Code::kInvalid, "security is off, allow or require");
  const auto mode = static_cast<Mode>(number);
  const Mode before = std::exchange(state.mode, mode);
  if (mode == Mode::kRequire && before == Mode::kOff)
    return fail(Code::kPrecondition, "security is off; first run: dogfs admin security allow");
  plan.lines.push_back(mode == before
                           ? fmt::format("security is {} already", trust::mode_name(mode))
                           : fmt::format("security goes from {} to {}", trust::mode_name(before),
                                         trust::mode_name(mode)));
  if (mode != Mode::kRequire) {
    plan.lines.push_back("anybody who reaches a server may read, write and delete everything");
    return {};
  }
  if (mode == before) return {};
  for (const placement::Node* node : members()) {
    const auto* const key = state.key_of(node->id);
    if (key == nullptr)
      plan.locked_out.push_back(fmt::format("{} at {} has no certificate; start it, or remove it",
                                            node->name, node->address));
    else
      plan.lines.push_back(fmt::format("{} at {} has the key {}{}", node->name, node->address,
                                       key_text(key->first),
                                       key->second.by_token ? "" : ", without a token"));
  }
  for (const auto& [host, caller] : env_.trust()->unproven())
    if (env_.now() - caller.last < kCallerBlocksFor)
      plan.locked_out.push_back(fmt::format(
          "a client on {} called {} ago {}", host,
          seconds_in_words(whole_seconds(env_.now() - caller.last)),
          caller.has_key ? "with a key that the cluster does not know" : "without credentials"));
  return {};
}

Result<void> SecurityService::reply_with_bootstrap_secrets(bool next, const State& state,
                                                           Plan& plan) {
  const auto last = static_cast<uint32_t>(state.authorities.size() - 1);
  const auto seed = env_.trust()->authority_seed(last);
  const auto secret = env_.trust()->credentials().cluster_secret;
  if (!seed || !secret)
    return fail(Code::kUnavailable,
                "the leader does not have the authority's key; dogfs status names the next step");
  trust::BootstrapSecrets foundation{
      .secret = *secret, .seed = *seed, .chain = state.chain_of(last), .root_keys = {}};
  for (const auto& [key, root] : state.root_keys)
    if (root.name != trust::kOldRootName) foundation.root_keys.push_back(root);
  if (next) {
    TRY_VOID(trust::check_room_for_authority(state));
    foundation.seed = env_.secret_key();
    foundation.chain.insert(foundation.chain.begin(),
                            trust::certify_authority(*seed, crypto::public_key(foundation.seed)));
  }
  plan.foundation = foundation.encode();
  return {};
}

void SecurityService::retire(State& state, Plan& plan) const {
  for (const trust::Authority& authority : state.authorities)
    if (!authority.retired && &authority != &state.authorities.back())
      plan.lines.push_back(fmt::format("the authority {} is retired", key_text(authority.key)));
  if (plan.lines.empty()) {
    plan.lines.push_back("the cluster has one authority, so none is retired");
    return;
  }
  if (std::ranges::any_of(state.tokens, [](const auto& token) { return !token.second.used_by; }))
    plan.lines.push_back("the join tokens that were not used yet are revoked");
  trust::retire_authorities(state);
  const auto serving = members();
  for (const auto& [id, node] : group_.state().cluster_map().nodes()) {
    if (state.key_of(id) != nullptr || book_.state().key_of(id) == nullptr) continue;
    const auto has_its_place = [&node](const placement::Node* member) {
      return member->name == node.name || member->address == node.address;
    };
    if (enrolment_.is_member(node))
      plan.locked_out.push_back(fmt::format(
          "{} at {} has not renewed its key; start it, or remove it", node.name, node.address));
    // A dead chunk server counts as gone once no block needs it, but it may still come back.
    else if (node.kind == placement::NodeKind::kChunk &&
             std::ranges::none_of(serving, has_its_place))
      plan.locked_out.push_back(
          fmt::format("{0} at {1} has not renewed its key; start it, or run dogfs admin "
                      "certificate revoke {0}",
                      node.name, node.address));
  }
  plan.lines.push_back(
      "clients of gateways with --tls-from-cluster need a new file from: dogfs admin authority "
      "pem");
  plan.lines.push_back(
      "a profile believes the old authority until its owner runs dogfs login again");
}

Result<void> SecurityService::decide(const trust::Principal& caller, const Request& request,
                                     State& state, Plan& plan) {
  if (request.has_install()) return install(caller, request.install(), state, plan);
  if (state.authorities.empty() && request.has_mode() && request.mode() == 0)
    return set_mode(0, state, plan);
  if (state.authorities.empty())
    return fail(Code::kPrecondition,
                "this cluster is open and has no authority; first run: dogfs admin security allow");
  const bool console = comes_from_console(caller, request);
  if (caller.role != trust::Role::kAdmin && !console)
    return fail(Code::kDenied, "only an admin changes the cluster's security; run dogfs login");
  switch (request.change_case()) {
    case Request::kMode:
      // Without `require` anybody can join as a metadata server, and is given the authority's key.
      if (request.mode() < static_cast<uint32_t>(state.mode) && !console)
        TRY_VOID(check_is_root(caller));
      return set_mode(request.mode(), state, plan);
    case Request::kNextFoundation:
      TRY_VOID(check_is_root(caller));
      return reply_with_bootstrap_secrets(request.next_foundation(), state, plan);
    case Request::kRetire:
      TRY_VOID(check_is_root(caller));
      retire(state, plan);
      return {};
    case Request::kRootKeys:
      TRY_VOID(check_is_root(caller));
      return replace_root_keys(request.root_keys(), state, plan);
    case Request::kToken:
      // This needs the root key, because a metadata server is given the authority's key.
      if (role_from(request.token().role()) == trust::Role::kMetadata && !console)
        TRY_VOID(check_is_root(caller));
      return add_token(request.token(), group_.time(), state);
    case Request::kRevokeToken: return revoke_token(request.revoke_token(), state, plan);
    case Request::kRenew: return ask_to_renew(request.renew(), state, plan);
    case Request::kRevoke: return revoke_keys(request.revoke(), state, plan);
    default: return fail(Code::kUnsupported, "this leader does not know the request; upgrade it");
  }
}

Task<Result<std::vector<std::string>>> SecurityService::cost_of(trust::Principal caller,
                                                                Request request, State before) {
  State after = before;
  Plan plan;
  CO_TRY_VOID(decide(caller, request, after, plan));
  co_return co_await cost_.of(std::move(before), std::move(after));
}

Task<Result<rpc::Reply>> SecurityService::change(rpc::Call call) {
  Request request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!group_.leading()) co_return redirection(group_.host().core(), peers_);
  if (request.has_token()) co_await group_.gauges().clock->check();
  Plan reply;
  // A forced revocation skips the cost check, so that it waits for no other server.
  std::optional<State> costed;
  std::vector<std::string> losses;
  if (request.has_revoke() && (request.dry_run() || !request.force())) {
    CO_TRY_VOID(co_await book_.barrier());
    costed = book_.state();
    CO_TRY(found, co_await cost_of(call.peer.principal, request, *costed));
    losses = std::move(found);
  }
  if (request.change_case() == Request::CHANGE_NOT_SET) {
    CO_TRY_VOID(co_await book_.barrier());
  } else {
    CO_TRY_VOID(co_await book_.change([&](State& next) -> Result<void> {
      reply = {};
      State decided = next;
      TRY_VOID(decide(call.peer.principal, request, decided, reply));
      for (const std::string& loss : losses) reply.locked_out.push_back(loss);
      if (request.dry_run()) return {};
      if (costed && !newly_revoked(*costed, next).empty())
        return fail(Code::kUnavailable, "another key was revoked meanwhile; ask again");
      if (!reply.locked_out.empty() && !request.force())
        return fail(Code::kPrecondition,
                    "that would lock somebody out: {}; to do it anyway, add --force",
                    fmt::join(reply.locked_out, "; "));
      next = std::move(decided);
      return {};
    }));
  }
  if (request.has_install() && !request.dry_run()) {
    CO_TRY(foundation, trust::BootstrapSecrets::decode(request.install()));
    CO_TRY_VOID(co_await book_.own().keep_secret(foundation.secret));
  }
  report(reply);
  co_return leader_reply(group_.host().applied(), to_wire(reply));
}

void SecurityService::report(Plan& reply) const {
  const State& state = book_.state();
  State shown = state.for_chunk_servers();
  shown.tokens = state.tokens;
  reply.state = shown.encode();
  reply.now = group_.time();
  for (const placement::Node* node : members()) {
    const auto* const key = state.key_of(node->id);
    const bool is_chunk = node->kind == placement::NodeKind::kChunk;
    proto::TrustedServer& row = reply.servers.emplace_back();
    row.node = node->id;
    row.name = node->name;
    row.address = node->address;
    row.role = is_chunk ? trust::Role::kChunk : trust::Role::kMetadata;
    row.certified = key != nullptr;
    row.renewing = key != nullptr && trust::is_due(state, key->second);
    row.current = enrolment_.is_current(node->id);
  }
  for (const auto& [host, caller] : env_.trust()->unproven()) {
    if (env_.now() - caller.last >= kCallerShownFor) continue;
    proto::UnauthenticatedCaller& row = reply.callers.emplace_back();
    row.host = host;
    row.has_key = caller.has_key;
    row.requests = caller.requests;
    row.seconds_ago = whole_seconds(env_.now() - caller.last);
  }
}

}  // namespace dogfs::nodes
