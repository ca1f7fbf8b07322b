#include "sim/run/cluster/desk.h"

#include "core/env/nursery.h"

namespace dogfs::sim {

Task<> work_at_desk(Env& env, nodes::ClientOptions options, DeskWork work) {
  nodes::Client client(env, options);
  nodes::GroupAdmin admin(env, options.metadata, options.cluster);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    children.spawn(admin.run());
    return work({env, client, admin});
  });
}

void open_desk(Machines& machines, const std::string& name, DeskWork work) {
  machines.add_checker(name, [&machines, work](Env& env) {
    return work_at_desk(env, machines.client_options(), work);
  });
  machines.boot(name);
}

}  // namespace dogfs::sim
