#pragma once
// The state of a secure cluster without servers, and the keys and certificates that a test needs.
// Keys are made from small numbers.

#include "core/crypto/signing.h"
#include "core/trust/changes.h"
#include "core/trust/token.h"
#include "core/trust/trust.h"

namespace dogfs::trust::testing {

inline constexpr std::string_view kRootSecret = "a secret of more than thirty-two characters";

inline crypto::Key key_of(uint8_t number) { return crypto::public_key({number}); }

struct SecureCluster {
  explicit SecureCluster(uint8_t number = 100)
      : foundation(BootstrapSecrets::make({number, 1}, {number, 2}, "ROOT", kRootSecret).value()),
        state(bootstrap_state(foundation, Mode::kRequire, {})) {}

  // Issues credentials for key `number` under the newest authority, without adding them to `state`.
  ServerCredentials certify(uint8_t number, Role role) const {
    ServerCredentials made{.seed = {number}, .chain = foundation.chain, .state = state};
    made.chain.insert(made.chain.begin(), certify_server(foundation.seed, server(number, role)));
    return made;
  }
  static Principal server(uint8_t number, Role role) {
    return {.role = role, .key = key_of(number), .node = NodeId(number), .name = "server"};
  }
  TlsProof proof(uint8_t number, Role role) const {
    return {.key = key_of(number), .chain = certify(number, role).chain};
  }
  Result<void> pin(uint8_t number, Role role) {
    return confirm(state, server(number, role), NodeId(number), "server");
  }
  Result<void> replace_authority(uint8_t number) {
    const std::string next = certify_authority(foundation.seed, key_of(number));
    foundation.seed = {number};
    foundation.chain.insert(foundation.chain.begin(), next);
    return add_authority(state, foundation);
  }
  // Returns the role that a metadata server with the current trust state assigns to the peer.
  Role role_of(const TlsProof& peer) const {
    return Trust::of_server(certify(1, Role::kMetadata))->identify(&peer).role;
  }

  BootstrapSecrets foundation;
  State state;
};

inline std::shared_ptr<Trust> root_client(std::string_view secret = kRootSecret) {
  return Trust::of_client({.access_key = "ROOT", .secret = std::string(secret)}).value();
}

}  // namespace dogfs::trust::testing
