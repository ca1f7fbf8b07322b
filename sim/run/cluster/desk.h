#pragma once
// Desk: the clients with which an operator, or a workload that acts like an operator, reaches the
// cluster. They live as long as the process's root task, work_at_desk().
// One thread.

#include <functional>
#include <string>

#include "core/env/env.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "sim/run/cluster/machines.h"

namespace dogfs::sim {

// What an operator's process has.
struct Desk {
  Env& env;
  nodes::Client& client;
  nodes::GroupAdmin& admin;
};
using DeskWork = std::function<Task<>(Desk desk)>;
// The root task of such a process.
Task<> work_at_desk(Env& env, nodes::ClientOptions options, DeskWork work);

// Boots such a process on a new machine that no fault strikes.
void open_desk(Machines& machines, const std::string& name, DeskWork work);

}  // namespace dogfs::sim
