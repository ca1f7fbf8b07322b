#pragma once
// Measures the link to some servers by a few echoes to each. A record travels on one connection,
// which cannot show whether the link could carry more. No probe waits long for a slow server.

#include <cstdint>
#include <vector>

#include "core/env/env.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "core/namespace/api/operations/blocks.h"

namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

// What one server has echoed.
struct Echoes {
  Address server;
  NodeId node;
  Instant begun;  // after a handshake
  Instant ended;
  uint64_t bytes = 0;
  uint64_t link_bytes = 0;  // that all servers of the probe had echoed by the end
  bool complete = false;    // false: it failed, or the probe ended first
};

// Returns when all have answered, or the others take far longer than the first, or after `limit`.
Task<std::vector<Echoes>> probe_with_echoes(Env* env, rpc::Client* rpc,
                                            std::vector<metadata::PlacedShard> servers,
                                            Duration limit);

}  // namespace dogfs::nodes
