#pragma once
// What an operator does with chunk servers: ask whether they may stop, empty them, remove them.
// The commands are added by admin_commands.cc; these functions are what they do.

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

// kPrecondition when data could not be read, or nothing stored, with all of them stopped.
Task<Result<void>> tell_whether_to_stop(Env& env, nodes::Client& client, nodes::GroupAdmin& admin,
                                        Output& output, std::vector<std::string> servers);

struct DrainRequest {
  std::vector<std::string> servers;
  bool plan = false;     // only tell what would be moved
  bool cancel = false;   // they take shards again
  bool no_wait = false;  // return when it has begun
};
Task<Result<void>> drain(Env& env, nodes::GroupAdmin& admin, Output& output, DrainRequest request);

// For a dry run. kPrecondition: the leader would refuse to remove it, or data would be lost.
Task<Result<void>> tell_whether_to_remove(Env& env, nodes::Client& client, nodes::GroupAdmin& admin,
                                          Output& output, std::string server, bool lost);

struct RemovalRequest {
  std::string server;
  bool lost = false;   // although it has shards
  bool force = false;  // although blocks are lost with it
};
Task<Result<void>> remove_chunk_server(nodes::GroupAdmin& admin, Output& output,
                                       RemovalRequest request);

}  // namespace dogfs::tool
