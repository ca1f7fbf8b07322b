#pragma once
// A metadata server's master encryption key: checks its location at startup, and gives the node a
// way to read it.

#include "nodes/metadata/security/keys/master_key_source.h"
#include "tools/dogfs/master_key/master_key_location.h"

namespace dogfs::tool {

struct ServerConfig;

// kInvalid: the key file is in the data directory. A file that all users can read gets a warning.
Result<void> settle_master_key(ServerConfig& config);

nodes::MasterKeySource master_key_source(const MasterKeyLocation& place);

}  // namespace dogfs::tool
