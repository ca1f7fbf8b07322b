#pragma once
// The oracle of the findings about keys (kStatus). A drill that knows the state of every key asks
// for the status until the status is right. The error quotes the last status.

#include <string>

#include "core/env/task.h"
#include "sim/run/cluster/operator_clients.h"

namespace dogfs::sim {

// The server runs with an invalid key. Once the leader misses the server, the status must call it
// locked out with these words, and must advise neither a look at the network nor a mere restart.
Task<Result<void>> await_lockout_finding(OperatorClients clients, std::string server,
                                         std::string cause);
// All servers run with valid keys, so the status must have no finding about keys or addresses.
Task<Result<void>> await_no_key_finding(OperatorClients clients);

}  // namespace dogfs::sim
