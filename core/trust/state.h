#pragma once
// State: whom a cluster trusts. It lies in the metadata as rows, and every server keeps a copy on
// its disk, so that it knows its peers while there is no leader. It holds no plain secret. A plain
// value; changes.h changes it.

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
  std::string wrapped_seed;  // under the cluster's secret; chunk servers do not get it
  bool retired = false;      // what it signed counts no more
  bool operator==(const Authority&) const = default;
};

// The numbers are stored.
enum class Standing : uint8_t {
  kIssued = 1,     // it has a certificate, and has not been used yet
  kConfirmed = 2,  // the key of its node
  kReplaced = 3,   // the node has a later key
  kRevoked = 4,
};

struct ServerKey {
  Role role = Role::kChunk;
  NodeId node;  // 0 until a new chunk server has registered
  std::string name;
  uint32_t authority = 0;  // that signed its certificate; an index
  Standing standing = Standing::kIssued;
  bool renew = false;     // the server is asked to replace it; if only issued: made in a renewal
  bool by_token = false;  // else it was let in while the cluster did not require proofs
  bool valid() const { return standing == Standing::kIssued || standing == Standing::kConfirmed; }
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
  std::vector<Authority> authorities;  // the oldest first; the last signs
  std::map<crypto::Key, ServerKey> servers;
  std::map<crypto::Key, ClientKey> root_keys;  // for commands and for gateways
  std::map<crypto::Key, Token> tokens;         // by digest

  // Of the authorities that are not retired, the oldest first. Tokens and endorsements name that.
  std::vector<Fingerprint> fingerprints() const;
  // From this authority back to the first, as it stands behind a server's certificate.
  std::vector<std::string> chain_of(uint32_t authority) const;
  // The key that the node has confirmed; null if there is none.
  const std::pair<const crypto::Key, ServerKey>* key_of(NodeId node) const;
  // What a chunk server may know.
  State for_chunk_servers() const;

  Rows rows() const;  // all but the version
  // kCorrupt.
  static Result<State> from_rows(uint64_t version, const Rows& rows);
  std::string encode() const;
  static Result<State> decode(std::string_view bytes);
  // Differs between any two states that chunk servers can tell apart; 0 without an authority.
  uint64_t stamp() const;
  bool operator==(const State&) const = default;
};

}  // namespace dogfs::trust
