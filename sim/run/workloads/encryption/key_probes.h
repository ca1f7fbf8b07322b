#pragma once
// Requests that an encrypted directory must refuse, and puts of a client that has not heard of its
// encryption yet. A request that succeeds against the rules is a violation of secrecy.

#include <string>

#include "sim/run/workloads/reads/reader.h"

namespace dogfs::sim {

// Returns the path of a file that KeyLoad stores and that never changes.
std::string first_encrypted_file();

// Runs one randomly chosen probe with a new client.
Task<> probe_encryption(Env& env, nodes::ClientOptions options, ReadRecord& record);

}  // namespace dogfs::sim
