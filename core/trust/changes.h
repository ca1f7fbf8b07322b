#pragma once
// Changes to a cluster's certificate authorities, server keys and join tokens, as the leader
// decides them. Pure functions; each is idempotent. After an error the state must be thrown away.

#include <optional>
#include <string>

#include "core/trust/bootstrap_secrets.h"

namespace dogfs::trust {

// The documented limits of the trust state.
inline constexpr size_t kTokensMax = 4096;
inline constexpr size_t kServerKeysMax = 16384;     // revoked and replaced keys included
inline constexpr size_t kPinnedNameBytesMax = 255;  // a longer name is cut
inline constexpr Duration kTokenLifetimeMax = std::chrono::days(30);

// The initial trust state for these bootstrap secrets. Capability epochs start from the wall clock,
// so that the epochs of a lost cluster are outdated in the cluster that replaces it.
State bootstrap_state(const BootstrapSecrets& foundation, Mode mode, WallTime now);
// Whether the state has the authority of these bootstrap secrets, under the same cluster secret.
bool belongs_to(const BootstrapSecrets& foundation, const State& state);
// kDenied: the state's servers would refuse a certificate by the authority in these bootstrap
// secrets. That authority may be newer than the state.
Result<void> check_still_counts(const BootstrapSecrets& foundation, const State& state);
// kTooLarge: the cluster has had kAuthoritiesMax authorities.
Result<void> check_room_for_authority(const State& state);
// Stores the private key of a valid authority again. False: the state lacks no such key.
bool restore_authority(State& state, const BootstrapSecrets& foundation);
// Adds a certificate authority, signed by the newest. Errors: kPrecondition, kTooLarge.
Result<void> add_authority(State& state, const BootstrapSecrets& foundation);
// Decrypts an authority's private key. Returns nothing if it is not stored, or `secret` is wrong.
std::optional<crypto::Key> unwrap_seed(const Authority& authority, const crypto::Key& secret);
// Retires all authorities but the newest, and forgets their keys and all tokens.
void retire_authorities(State& state);

Result<void> add_token(State& state, const crypto::Key& digest, Token token);

struct EnrolmentRequest {
  crypto::Key key{};  // the public key that the server presented
  Role role = Role::kChunk;
  NodeId node;
  std::string name;
  std::optional<crypto::Key> token{};  // the digest of the server's join token
  bool token_is_late = false;
  bool is_in_map = false;  // the cluster map has a server with this role, node and store
};
// Registers a new server's key. kDenied if the cluster requires a join token and none is valid.
Result<void> enrol(State& state, const EnrolmentRequest& asked);
// Whether the server is to replace this key.
bool is_due(const State& state, const ServerKey& key);
// Registers `next` to replace a server's `key`, or gives kDenied. Both are valid until confirm().
Result<void> renew(State& state, const crypto::Key& key, const crypto::Key& next);

// Fails with kDenied unless this server may register as `node`.
Result<void> check_claim(const State& state, const Principal& server, NodeId node);
// Makes the server's key the node's only key. An unregistered key with a valid certificate is
// registered here: that of a bootstrap server, or of any server after a disaster recovery. Such
// a key of a chunk server is due for renewal.
Result<void> confirm(State& state, const Principal& server, NodeId node, std::string name);
void revoke_node(State& state, NodeId node);

}  // namespace dogfs::trust
