#pragma once
// An operator's steps with the master key, for the command line, the REST API and the simulator.
// Each step may be cut off anywhere and repeated. One thread.

#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::nodes {

// Asks each metadata server which master keys it has. Each rereads its key file or key command.
Task<Result<KeyInventory>> collect_key_inventory(Env& env, Client& client, GroupAdmin& admin);

// The fingerprints of the old and the new master key. They are equal if no rotation was needed.
struct MasterKeyRotation {
  uint64_t from = 0;
  uint64_t to = 0;
  std::vector<std::string> servers = {};  // names of the servers that the rotation checked
};

// Wraps the ring with the first key of the servers. kPrecondition: the ring is empty, the servers
// have different first keys, or a server does not answer and `force` is not set.
Task<Result<MasterKeyRotation>> rotate_master_key(Env& env, Client& client, GroupAdmin& admin,
                                                  bool force);

// Moves the ring to the first key of the servers without its master key, and adds a new version of
// each named key. Older files stay unreadable. kPrecondition: a server may hold the master key.
Task<Result<MasterKeyRotation>> give_up_master_key(Env& env, Client& client, GroupAdmin& admin,
                                                   bool dry_run);

}  // namespace dogfs::nodes
