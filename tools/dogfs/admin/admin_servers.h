#pragma once
// An operator's actions on chunk servers: ask whether they may stop, drain them, remove them. The
// commands are added by admin_commands.cc; these functions implement them.

#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"

namespace dogfs {
class Env;
}

namespace dogfs::nodes {
class Client;
class GroupAdmin;
}  // namespace dogfs::nodes

namespace dogfs::tool {

class Output;

// Fails with kPrecondition if stopping all `servers` would make data unreadable or block writes.
Task<Result<void>> report_stop_safety(Env& env, nodes::Client& client, nodes::GroupAdmin& admin,
                                      Output& output, std::vector<std::string> servers);

struct DrainRequest {
  std::vector<std::string> servers;
  bool plan = false;     // only tell what would be moved
  bool cancel = false;   // cancel the drain, so the servers accept shards again
  bool no_wait = false;  // return as soon as the drain has begun
};
Task<Result<void>> drain(Env& env, nodes::GroupAdmin& admin, Output& output, DrainRequest request);

// For a dry run. kPrecondition: the leader would refuse to remove the server, or data would be
// lost.
Task<Result<void>> report_removal_safety(Env& env, nodes::Client& client, nodes::GroupAdmin& admin,
                                         Output& output, std::string server, bool lost);

struct RemovalRequest {
  std::string server;
  bool lost = false;   // remove the server even if it still has shards
  bool force = false;  // remove the server even if blocks are lost with it
};
Task<Result<void>> remove_chunk_server(nodes::GroupAdmin& admin, Output& output,
                                       RemovalRequest request);

}  // namespace dogfs::tool
