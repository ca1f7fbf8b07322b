#pragma once
// PutKeys: makes a fresh data key for each encrypted put, from a grant of the metadata leader,
// which is cached for kLayoutLifetime. Owned by the Client and shared with its views; one thread.

#include <map>
#include <string>

#include "core/encryption/data_keys.h"
#include "core/env/env.h"
#include "nodes/client/api/options.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

enum class RingChange : uint8_t { kCreate, kRotate, kRewrap };
// Errors as for Client::create_key(), rotate_key() and rewrap_keys().
Task<Result<Changed>> change_key_ring(Session& session, RingChange change, std::string name);

class PutKeys {
 public:
  explicit PutKeys(Env& env) : env_(env) {}

  // `wanted` has the name of a ring key, or a customer's key. kNotFound: the ring lacks the named
  // key; kUnavailable: the leader lacks the master key.
  Task<Result<encryption::DataKey>> make(Session& session, PutEncryption wanted);

 private:
  struct Granted {
    metadata::KeyGrant grant;
    Instant asked;
  };
  Task<Result<metadata::KeyGrant>> grant(Session& session, std::string name);

  Env& env_;
  std::map<std::string, Granted> grants_;  // by key name; a ring has few keys
};

}  // namespace dogfs::nodes
