#include "sim/run/cluster/operator_clients.h"

#include "core/env/nursery.h"
#include "nodes/client/admin/group_steps.h"

namespace dogfs::sim {

Task<> run_as_operator(Env& env, nodes::ClientOptions options, OperatorWork work) {
  nodes::Client client(env, options);
  nodes::GroupAdmin admin(env, options.metadata, options.cluster);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    children.spawn(admin.run());
    return work({env, client, admin});
  });
}

void boot_operator(Machines& machines, const std::string& name, OperatorWork work) {
  machines.add_checker(name, [&machines, work](Env& env) {
    return run_as_operator(env, machines.client_options(), work);
  });
  machines.boot(name);
}

Task<Result<void>> split_metadata(OperatorClients clients, uint64_t count) {
  nodes::GroupsChange change;
  change.action = nodes::GroupsChange::Action::kSplit;
  change.into = static_cast<uint32_t>(count);
  co_return co_await nodes::split_groups(clients.env, clients.admin, change, [](const auto&) {});
}

}  // namespace dogfs::sim
