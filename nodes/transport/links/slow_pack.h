#pragma once
// Watches a small file on its way into a pack, and notices when an upload would store it sooner:
// the pack's primary takes the bytes slowly, or is slow to copy them to the other replicas.

#include <cstdint>
#include <vector>

#include "core/env/env.h"
#include "core/env/task.h"
#include "core/namespace/api/operations/blocks.h"

namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class ServerHealth;

// Runs beside the call that sends `bytes` to the first of `replicas`. Returns only if that call
// should be given up, so the caller cancels it. The three pointers outlive the task.
Task<> await_slow_pack(Env* env, rpc::Client* rpc, ServerHealth* health,
                       std::vector<metadata::PlacedShard> replicas, uint64_t bytes);

}  // namespace dogfs::nodes
