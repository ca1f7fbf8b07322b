#pragma once
// Trust: one node's identity, and the peers that it trusts. core/rpc asks it about every connection
// and every request. It belongs to the node's Env; one thread.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/crypto/mac.h"
#include "core/env/network.h"
#include "core/trust/state.h"

namespace dogfs::trust {

struct ClientCredentials {
  std::string access_key;
  std::string secret;
  KeyUse use = KeyUse::kClient;
  // The trusted certificate authorities. Empty: trust the authority that this client's key signed.
  std::vector<Fingerprint> authorities{};
  // The client connects without TLS until a server offers TLS, and demands TLS once the cluster
  // requires it. For a gateway, which has its key in an open cluster, too.
  bool follows = false;
};

// The credentials that a server keeps in its data directory.
struct ServerCredentials {
  crypto::Key seed{};
  std::vector<std::string> chain{};            // empty until the server has a certificate
  std::vector<crypto::Key> capability_keys{};  // chunk servers only: newest and previous key
  uint64_t renewed_epoch = 0;  // the capability epoch from which the newest key is used; 0: not yet
  std::optional<crypto::Key> cluster_secret{};  // metadata servers only
  std::optional<crypto::Key> next_seed{};       // a new key that awaits its certificate
  crypto::Key token{};                       // the digest of the join token that this server used
  std::vector<std::string> token_servers{};  // the addresses in the join token
  State state{};
  bool operator==(const ServerCredentials&) const = default;
};

// A caller that was served without authentication, and would be refused under Mode::kRequire.
struct UnauthenticatedCaller {
  Instant last;
  uint64_t requests = 0;
  bool has_key = false;  // the caller presented a key that the cluster does not know
};

class Trust {
 public:
  // Fails with kInvalid if the secret is too short, unless `credentials.follows` is set.
  static Result<std::shared_ptr<Trust>> of_client(const ClientCredentials& credentials);
  // Uses an unregistered key, and trusts any server: for the one call that makes a cluster secure,
  // so that its secrets do not travel in plain.
  static std::shared_ptr<Trust> for_first_contact(const crypto::Key& seed);
  static std::shared_ptr<Trust> of_server(ServerCredentials credentials);

  // Increases whenever the result of any other method may have changed.
  uint64_t generation() const { return generation_; }
  bool is_server() const { return server_; }
  const std::shared_ptr<const TlsIdentity>& identity();
  // The authorities that this node trusts. A client learns them when it reaches a metadata server.
  const std::vector<Fingerprint>& authorities() const { return authorities_; }
  // For a client: the security mode that a server reported last.
  Mode mode() const { return mode_; }

  // --- Outgoing connections ---
  bool speaks_tls() const;
  // Records the mode that a server reported. `proved`: the server presented a valid certificate.
  void note_cluster_mode(Mode mode, bool proved);
  // Identifies the server. kDenied if this node requires authentication and the proof is invalid.
  Result<Principal> check_server(const TlsProof& proof, std::string_view endorsement);
  // Makes a joining server trust only its join token's authority, until it gets the trust state.
  void expect(const Fingerprint& authority);

  // --- Incoming connections ---
  Principal identify(const TlsProof* proof);
  // Looks up a server's public key in the trust state; null if it is unknown.
  const ServerKey* server_key(const crypto::Key& key) const;
  std::string endorsement_for(const crypto::Key& key) const;
  // Looks up a user's key on a metadata server. It runs for each user request, so it must be fast.
  using Users = std::function<const ClientKey*(const crypto::Key&)>;
  void set_users(Users users) { users_ = std::move(users); }
  // Says whether users may be missing, as after a restart without a leader. A client whose key is
  // not found then hears "try again" instead of "wrong key".
  void set_users_lag(std::function<bool()> lag) { users_lag_ = std::move(lag); }
  bool knows_users() const { return static_cast<bool>(users_); }
  void note_unauthenticated(const std::string& host, bool has_key, Instant now);
  const std::map<std::string, UnauthenticatedCaller>& unproven() const { return unproven_; }
  // A refused client retries often. Returns false if the same refusal occurred in the last seconds.
  bool is_new_refusal(std::string refusal, Instant now);

  // --- Servers only ---
  const ServerCredentials& credentials() const { return credentials_; }
  const State& state() const { return credentials_.state; }
  uint64_t stamp() const { return stamp_; }
  void replace(ServerCredentials credentials);
  void adopt(State state);
  // Metadata servers only. Returns nothing while the server lacks the cluster's secret.
  std::optional<crypto::Key> authority_seed(uint32_t authority) const;

  // --- Capabilities: signed permissions to access shards ---
  // Capabilities expire by epochs, which the leader raises periodically. A chunk server accepts the
  // epoch before the latest that it knows, and all later epochs, so it needs no clock or leader.
  uint64_t capability_epoch() const { return state().capability_epoch; }
  // Chunk servers only: the keys with which the leader signs capabilities for this server.
  std::span<const crypto::Mac> capability_keys() const { return own_keys_; }
  // Metadata servers only: the key that signs capabilities for that chunk server, valid until the
  // next change. Null while either server lacks a certificate.
  const crypto::Mac* capability_key_for(NodeId node);
  // A key shared by all metadata servers and nobody else; null while this server lacks credentials.
  const crypto::Mac* metadata_key() const { return metadata_key_ ? &*metadata_key_ : nullptr; }

 private:
  Trust() = default;
  void state_changed();
  bool requires_authentication() const;
  Result<Principal> prove_server(const TlsProof& proof);
  Role role_of_unknown(Role strict) const;

  ServerCredentials credentials_;  // a client uses only the private key (`seed`)
  bool server_ = false;
  bool insists_ = false;  // requires authenticated servers in every mode
  bool speaks_tls_ = false;
  Mode mode_ = Mode::kOff;
  uint64_t generation_ = 1;
  uint64_t stamp_ = 0;
  std::shared_ptr<const TlsIdentity> identity_;  // made when it is first needed
  std::vector<Fingerprint> authorities_;
  std::map<std::vector<std::string>, Principal> verified_;  // cache of verified certificate chains
  Users users_;
  std::function<bool()> users_lag_;
  std::map<std::string, UnauthenticatedCaller> unproven_;  // recent callers, by host
  std::vector<crypto::Mac> own_keys_;
  std::map<NodeId, crypto::Mac> node_keys_;
  std::optional<crypto::Mac> metadata_key_;
  std::map<std::string, Instant> refusals_;
};

// Derives the key that signs access capabilities for the chunk server with the public key `server`.
crypto::Key capability_key(const crypto::Key& authority_seed, const crypto::Key& server);

}  // namespace dogfs::trust
