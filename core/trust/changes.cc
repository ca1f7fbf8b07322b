#include "core/trust/changes.h"

#include <algorithm>

#include "core/crypto/aead.h"
#include "core/crypto/mac.h"
#include "core/crypto/signing.h"
#include "core/trust/token.h"

namespace dogfs::trust {
namespace {

constexpr std::string_view kNewToken = "make a new token with: dogfs admin token create";

// The derived key wraps only one seed, so the nonce may be zero.
crypto::Key wrapping_key(const crypto::Key& secret, const crypto::Key& authority) {
  return crypto::derive(crypto::view(secret), "DogFS authority", crypto::view(authority));
}

Authority newest_authority_of(const BootstrapSecrets& foundation) {
  const crypto::Key key = crypto::public_key(foundation.seed);
  return {.key = key,
          .certificate = foundation.chain.front(),
          .wrapped_seed = crypto::wrap(wrapping_key(foundation.secret, key), {}, "",
                                       crypto::view(foundation.seed))};
}

uint32_t newest(const State& state) { return static_cast<uint32_t>(state.authorities.size() - 1); }

Result<void> pin(State& state, const crypto::Key& key, ServerKey server) {
  if (state.root_keys.contains(key) || state.servers.contains(key))
    return fail(Code::kDenied, "this key belongs to another server or client already");
  if (state.servers.size() >= kServerKeysMax)
    return fail(Code::kTooLarge,
                "the cluster remembers {} keys of servers, which is the most; to forget the old "
                "keys, replace and retire its authority",
                state.servers.size());
  server.name.resize(std::min(server.name.size(), kPinnedNameBytesMax));
  state.servers[key] = std::move(server);
  return {};
}

Result<void> use_token(State& state, const crypto::Key& digest, const EnrolmentRequest& asked) {
  const auto found = state.tokens.find(digest);
  if (found == state.tokens.end())
    return fail(Code::kDenied, "the join token {} is not known: it expired or was revoked; {}",
                token_id(digest), kNewToken);
  Token& token = found->second;
  if (token.used_by)
    return fail(Code::kDenied, "the join token {} was used already, and works only once; {}",
                token_id(digest), kNewToken);
  if (asked.token_is_late)
    return fail(Code::kDenied, "the join token {} has expired; {}", token_id(digest), kNewToken);
  if (token.role != asked.role)
    return fail(Code::kDenied, "the join token {} is for a {} server, not a {} server; {}",
                token_id(digest), role_name(token.role), role_name(asked.role), kNewToken);
  token.used_by = asked.key;
  return {};
}

Result<void> check_without_token(const State& state, const EnrolmentRequest& asked) {
  const auto holds_node = [&](const auto& server) {
    return server.second.node == asked.node && server.second.valid();
  };
  if (state.mode == Mode::kRequire || !asked.is_in_map)
    return fail(Code::kDenied, "this server needs a join token; {}", kNewToken);
  if (std::ranges::any_of(state.servers, holds_node))
    return fail(Code::kDenied, "node {} has another key already, so this server needs a token; {}",
                asked.node, kNewToken);
  return {};
}

}  // namespace

State bootstrap_state(const BootstrapSecrets& foundation, Mode mode, WallTime now) {
  State state;
  state.mode = mode;
  state.capability_epoch = static_cast<uint64_t>(std::max<int64_t>(now.seconds() / 60, 1));
  for (size_t i = foundation.chain.size(); i-- > 1;)
    state.authorities.push_back({.key = certified_key(foundation.chain[i]).value_or(crypto::Key{}),
                                 .certificate = foundation.chain[i],
                                 .wrapped_seed = {},
                                 .retired = true});
  state.authorities.push_back(newest_authority_of(foundation));
  for (const ClientKey& root : foundation.root_keys) state.root_keys[root.key] = root;
  return state;
}

std::optional<crypto::Key> unwrap_seed(const Authority& authority, const crypto::Key& secret) {
  return crypto::key_from(
      crypto::unwrap(wrapping_key(secret, authority.key), "", authority.wrapped_seed).value_or(""));
}

bool belongs_to(const BootstrapSecrets& foundation, const State& state) {
  return std::ranges::any_of(state.authorities, [&](const Authority& authority) {
    return unwrap_seed(authority, foundation.secret) == foundation.seed;
  });
}

Result<void> check_still_counts(const BootstrapSecrets& foundation, const State& state) {
  if (state.authorities.empty()) return {};
  if (!unwrap_seed(state.authorities.back(), foundation.secret))
    return fail(Code::kDenied, "it holds the keys of another cluster");
  for (const Authority& authority : state.authorities)
    for (const std::string& certificate : foundation.chain)
      if (!authority.retired && certified_key(certificate) == authority.key) return {};
  return fail(Code::kDenied, "its authority {} was retired",
              fingerprint_text(foundation.fingerprint()));
}

Result<void> check_room_for_authority(const State& state) {
  if (state.authorities.size() < kAuthoritiesMax) return {};
  return fail(Code::kTooLarge,
              "the cluster has had {} certificate authorities, which is the most in its life; to "
              "get another, restore a backup into a new cluster",
              state.authorities.size());
}

bool restore_authority(State& state, const BootstrapSecrets& foundation) {
  const Authority whole = newest_authority_of(foundation);
  const auto known = std::ranges::find(state.authorities, whole.key, &Authority::key);
  if (known == state.authorities.end() || known->retired || !known->wrapped_seed.empty())
    return false;
  known->wrapped_seed = whole.wrapped_seed;
  return true;
}

Result<void> add_authority(State& state, const BootstrapSecrets& foundation) {
  if (belongs_to(foundation, state)) return {};
  TRY_VOID(check_room_for_authority(state));
  const auto seed = unwrap_seed(state.authorities.back(), foundation.secret);
  if (!seed ||
      foundation.chain.front() != certify_authority(*seed, crypto::public_key(foundation.seed)))
    return fail(Code::kPrecondition,
                "the cluster has an authority already, and this recovery file is of another "
                "cluster or is outdated; give the file that was written last");
  state.authorities.push_back(newest_authority_of(foundation));
  return {};
}

void retire_authorities(State& state) {
  for (uint32_t i = 0; i < newest(state); ++i) {
    state.authorities[i].retired = true;
    state.authorities[i].wrapped_seed.clear();
  }
  state.tokens.clear();  // old tokens would make a server trust the old authority
  std::erase_if(state.servers, [last = newest(state)](const auto& server) {
    return server.second.authority < last;
  });
}

Result<void> add_token(State& state, const crypto::Key& digest, Token token) {
  if (token.role != Role::kMetadata && token.role != Role::kChunk)
    return fail(Code::kInvalid, "a join token is for a metadata server or a chunk server");
  if (token.lifetime < 1s || token.lifetime > kTokenLifetimeMax)
    return fail(Code::kInvalid, "a join token lasts between 1 second and 30 days");
  if (state.tokens.size() >= kTokensMax && !state.tokens.contains(digest))
    return fail(Code::kTooLarge, "the cluster has {} join tokens, which is the most; revoke some",
                state.tokens.size());
  state.tokens.emplace(digest, token);
  return {};
}

Result<void> enrol(State& state, const EnrolmentRequest& asked) {
  if (asked.role != Role::kChunk && (asked.role != Role::kMetadata || !asked.node))
    return fail(Code::kInvalid, "a certificate is for a chunk server, or a metadata server's id");
  // A key that is already registered means a retry after a lost reply, which succeeds.
  const auto known = state.servers.find(asked.key);
  if (known != state.servers.end() && known->second.valid() && known->second.role == asked.role)
    return {};
  TRY_VOID(asked.token ? use_token(state, *asked.token, asked) : check_without_token(state, asked));
  // A chunk server that joins by token gets its node id later, when its registration is checked.
  const bool names_node = asked.role == Role::kMetadata || !asked.token;
  return pin(state, asked.key,
             {.role = asked.role,
              .node = names_node ? asked.node : NodeId(),
              .name = asked.name,
              .authority = newest(state),
              .by_token = asked.token.has_value()});
}

bool is_due(const State& state, const ServerKey& key) {
  return key.standing == KeyStatus::kConfirmed && (key.renew || key.authority != newest(state));
}

Result<void> renew(State& state, const crypto::Key& key, const crypto::Key& next) {
  const auto known = state.servers.find(key);
  if (known == state.servers.end() || !is_due(state, known->second))
    return fail(Code::kDenied, "this server was not asked to replace its key");
  ServerKey server = known->second;
  for (auto& [other_key, other] : state.servers) {
    if (other.node != server.node || other.standing != KeyStatus::kIssued || !other.renew) continue;
    if (other_key == next) return {};  // a retry after a lost reply
    other.standing = KeyStatus::kRevoked;
  }
  server.authority = newest(state);
  server.standing = KeyStatus::kIssued;
  server.renew = true;  // until it is confirmed, this marks the key of a renewal
  return pin(state, next, std::move(server));
}

Result<void> check_claim(const State& state, const Principal& server, NodeId node) {
  const auto known = state.servers.find(server.key.value_or(crypto::Key{}));
  const bool pinned = known != state.servers.end();
  if (pinned && !known->second.valid())
    return fail(Code::kDenied, "the key of {} counts no more", server.to_string());
  const NodeId own = pinned ? known->second.node : server.node;
  if (own == node) return {};
  // An operator's token lets a server that lost its key take its place again.
  if (!own && (pinned || state.key_of(node) == nullptr)) return {};
  return fail(Code::kDenied, "{} may not speak for node {}", server.to_string(), node);
}

Result<void> confirm(State& state, const Principal& server, NodeId node, std::string name) {
  const crypto::Key key = server.key.value_or(crypto::Key{});
  const bool issuer_is_unknown = !state.servers.contains(key);
  if (issuer_is_unknown) {
    // Assume the oldest valid authority, so a rotation renews the key.
    const auto oldest = std::ranges::find(state.authorities, false, &Authority::retired);
    TRY_VOID(pin(state, key,
                 {.role = server.role,
                  .node = node,
                  .name = {},
                  .authority = static_cast<uint32_t>(oldest - state.authorities.begin()),
                  .by_token = true}));
  }
  ServerKey& own = state.servers[key];
  if (!own.valid()) return fail(Code::kDenied, "the key of {} counts no more", server.to_string());
  for (auto& [other_key, other] : state.servers)
    if (other_key != key && other.node == node && other.standing == KeyStatus::kConfirmed)
      other.standing = KeyStatus::kReplaced;
  if (own.standing == KeyStatus::kIssued) own.renew = false;
  // A chunk server's capability key derives from its issuer, which may be lost with the metadata.
  if (issuer_is_unknown && server.role == Role::kChunk) own.renew = true;
  own.standing = KeyStatus::kConfirmed;
  own.node = node;
  name.resize(std::min(name.size(), kPinnedNameBytesMax));
  own.name = std::move(name);
  return {};
}

void revoke_node(State& state, NodeId node) {
  for (auto& [key, server] : state.servers)
    if (server.node == node && server.valid()) server.standing = KeyStatus::kRevoked;
}

}  // namespace dogfs::trust
