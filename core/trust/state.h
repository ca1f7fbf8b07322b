#pragma once
// State: whom a cluster trusts. It is stored in the metadata as rows, and every server keeps a copy
// on its disk, so that it knows its peers while there is no leader. It holds no plain secret. A
// plain value; changes.h changes it.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/trust/client_key.h"

namespace dogfs::trust {

struct Authority {
  crypto::Key key{};
  std::string certificate;   // signed by the authority before it
  std::string wrapped_seed;  // encrypted with the cluster's secret; not sent to chunk servers
  bool retired = false;      // certificates that this authority signed are no longer valid
  bool operator==(const Authority&) const = default;
};

// The status of a server's key. The numbers are stored, so they never change.
enum class KeyStatus : uint8_t {
  kIssued = 1,     // the key has a certificate, but has not been used yet
  kConfirmed = 2,  // the node's current key
  kReplaced = 3,   // the node has a later key
  kRevoked = 4,
};

struct ServerKey {
  Role role = Role::kChunk;
  NodeId node;  // 0 until a new chunk server has registered
  std::string name;
  uint32_t authority = 0;  // index of the authority that signed the key's certificate
  KeyStatus standing = KeyStatus::kIssued;
  bool renew = false;     // the server must replace this key; with kIssued: a renewal made the key
  bool by_token = false;  // false: admitted while the cluster required no authentication
  bool valid() const { return standing == KeyStatus::kIssued || standing == KeyStatus::kConfirmed; }
  bool operator==(const ServerKey&) const = default;
};

struct Token {
  Role role = Role::kChunk;
  WallTime expires;  // by the leader's clock
  Duration lifetime{};
  std::optional<crypto::Key> used_by;
  bool operator==(const Token&) const = default;
};

using Rows = std::map<std::string, std::string>;

struct State {
  uint64_t version = 0;  // counts changes; 0: the cluster was never secure
  Mode mode = Mode::kOff;
  uint64_t capability_epoch = 0;
  std::vector<Authority> authorities;  // oldest first; the last signs new certificates
  std::map<crypto::Key, ServerKey> servers;
  std::map<crypto::Key, ClientKey> root_keys;  // the TLS keys derived from root access keys
  std::map<crypto::Key, Token> tokens;         // join tokens, by the digest of their secret

  // The fingerprints of valid authorities. Tokens and endorsements name the first, the oldest.
  std::vector<Fingerprint> fingerprints() const;
  // The certificates from this authority back to the first, which follow a server's certificate.
  std::vector<std::string> chain_of(uint32_t authority) const;
  // The key that the node has confirmed; null if there is none.
  const std::pair<const crypto::Key, ServerKey>* key_of(NodeId node) const;
  // The part of the state that may be sent to chunk servers.
  State for_chunk_servers() const;

  Rows rows() const;  // encodes everything except `version`
  // Fails with kCorrupt for malformed rows.
  static Result<State> from_rows(uint64_t version, const Rows& rows);
  std::string encode() const;
  static Result<State> decode(std::string_view bytes);
  // A hash by which chunk servers detect that their copy is outdated; 0 without an authority.
  uint64_t stamp() const;
  bool operator==(const State&) const = default;
};

}  // namespace dogfs::trust
