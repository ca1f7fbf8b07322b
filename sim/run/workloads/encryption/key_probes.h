#pragma once
// Requests that an encrypted directory must refuse, and puts of a client that has not heard of its
// encryption yet. Node code. A request that succeeds against the rules is a violation of secrecy.

#include <string>

#include "sim/run/workloads/reads/reader.h"

namespace dogfs::sim {

// The KeyLoad stores it, and nobody changes it.
std::string first_encrypted_file();

// One probe, drawn, by a new client.
Task<> probe_encryption(Env& env, nodes::ClientOptions options, ReadRecord& record);

}  // namespace dogfs::sim
