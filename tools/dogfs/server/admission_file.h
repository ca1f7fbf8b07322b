#pragma once
// The admission file of a server in a container: `dogfs container admit` writes it, and the server
// waits for it. It holds a join token, or the recovery file for the server that creates the
// cluster. That server removes the file before it takes part, so it creates a cluster only once.

#include <string>

#include "core/base/error.h"

namespace dogfs::tool {

struct ServerFlags;

// Whether the server has its certificate. A key alone may be left from a rejected join token.
bool has_certificate(const std::string& data_directory);

// Whether the file exists and holds a recovery file.
bool may_create_cluster(const std::string& admission_file);

// Blocks until the server has a certificate or its admission file. Returns the flags that the file
// stands for. kInvalid: the flags name another way into the cluster.
Result<ServerFlags> await_admission(ServerFlags flags, bool metadata);

}  // namespace dogfs::tool
