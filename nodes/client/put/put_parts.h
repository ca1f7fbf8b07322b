#pragma once
// PutParts: references to the parts of a Client that a put uses. The Client owns these parts,
// shares them among its calls, and outlives the put. One thread.

#include <cstdint>

#include "nodes/client/api/options.h"
#include "nodes/client/lease/lease.h"

namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class Packer;
class PutKeys;
class ServerHealth;

struct PutParts {
  Env& env;
  rpc::Client& rpc;
  Session& session;
  Packer& packer;
  ServerHealth& health;
  const ClientOptions& options;
  uint64_t& copied_bytes;  // counts bytes that are copied on their way
  PutKeys& keys;
  Nursery* const& background;  // owned by Client::run(); null while that is not running

  LeaseParts leases() const { return {env, session, background, options.renew_every}; }
};

}  // namespace dogfs::nodes
