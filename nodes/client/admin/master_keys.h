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

// Re-encrypts the key ring with the master key that the servers list first. kPrecondition: the ring
// is empty, the servers list different keys first, or one does not answer and `force` is not set.
Task<Result<MasterKeyRotation>> rotate_master_key(Env& env, Client& client, GroupAdmin& admin,
                                                  bool force);

// Abandons a lost master key: switches the key ring to the key that the servers list first, and
// adds a new version of each named key. Older files stay unreadable. kPrecondition: a server may
// still hold the lost key.
Task<Result<MasterKeyRotation>> give_up_master_key(Env& env, Client& client, GroupAdmin& admin,
                                                   bool dry_run);

}  // namespace dogfs::nodes
