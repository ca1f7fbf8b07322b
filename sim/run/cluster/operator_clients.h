#pragma once
// OperatorClients: the clients with which an operator, or a workload that acts like an operator,
// reaches the cluster. They live as long as the process's root task, run_as_operator(). One thread.

#include <cstdint>
#include <functional>
#include <string>

#include "core/env/env.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "sim/run/cluster/machines.h"

namespace dogfs::sim {

// The environment and the clients of an operator's process.
struct OperatorClients {
  Env& env;
  nodes::Client& client;
  nodes::GroupAdmin& admin;
};
using OperatorWork = std::function<Task<>(OperatorClients clients)>;
// The root task of an operator's process: creates the clients and runs `work` with them.
Task<> run_as_operator(Env& env, nodes::ClientOptions options, OperatorWork work);

// Boots an operator's process on a new machine that is exempt from faults.
void boot_operator(Machines& machines, const std::string& name, OperatorWork work);

// Splits the metadata into `count` groups, like `dogfs admin groups split`.
Task<Result<void>> split_metadata(OperatorClients clients, uint64_t count);

}  // namespace dogfs::sim
