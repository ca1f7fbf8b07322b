#pragma once
// A hollow file has the rows of many blocks, and no shards. It gives the metadata of a large
// cluster to a benchmark or a simulation. It cannot be read, and the next shard report finds it
// lost.

#include <cstdint>
#include <string>

#include "core/base/error.h"
#include "core/env/task.h"

namespace dogfs::nodes {

class Client;

// The blocks have limits::kBlockBytesMin each. Errors as for a put.
Task<Result<void>> put_hollow_file(Client& client, std::string path, uint64_t blocks);

}  // namespace dogfs::nodes
