#include "tools/staging/staged_clients.h"

#include "sim/run/workloads/appends/append_load.h"
#include "sim/run/workloads/files/lane.h"
#include "tools/staging/client_machine.h"

namespace dogfs::tool {

StagedClients::StagedClients(const sim::RunClock& clock, const StagedNetwork& network,
                             const sim::Scenario& scenario, const nodes::ClientOptions& options,
                             Random random)
    : clock_(clock), network_(network), scenario_(scenario), options_(options), random_(random) {}

Task<Result<bool>> StagedClients::set_up(Env& env, nodes::Client& client) {
  sim::User user(clock_, env, client, record_);
  sim::Checker checker(user);
  co_await checker.make_directories();
  if (scenario_.appending.clients > 0)
    co_await checker.insist({.client = sim::Checker::kNumber,
                             .act = sim::Act::kMakeDirectory,
                             .path = sim::AppendLoad::kDirectory},
                            {});
  co_return true;
}

Task<Result<bool>> StagedClients::work(Env& env) {
  co_await nursery(env, [&](Nursery& children) {
    uint32_t number = sim::Checker::kNumber;
    for (const sim::Workload& load : scenario_.workload)
      for (uint32_t i = 0; i < load.clients; ++i) children.spawn(run_client(env, load, ++number));
    return children.join();
  });
  co_return true;
}

Task<> StagedClients::run_client(Env& process, sim::Workload load, uint32_t number) {
  ClientMachine machine(process, network_, fmt::format("client-{}", number));
  Env& env = machine.env();
  nodes::Client client(env, options_);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return run_lanes(env, client, load, number);
  });
}

Task<> StagedClients::run_lanes(Env& env, nodes::Client& client, sim::Workload load,
                                uint32_t number) {
  co_await nursery(env, [&](Nursery& lanes) {
    for (uint32_t lane = 0; lane < load.at_once; ++lane)
      lanes.spawn(run_lane(env, client, load, number,
                           random_.fork("workload", uint64_t{number} << 32 | lane)));
    return lanes.join();
  });
}

Task<> StagedClients::run_lane(Env& env, nodes::Client& client, sim::Workload load, uint32_t number,
                               Random random) {
  sim::User user(clock_, env, client, record_);
  co_await sim::ask_in_turn(user, load, number, random, [&] {
    return stopping_ || (clock_.now() >= Instant(load.until) &&
                         record_.done_by_clients >= scenario_.expect.operations_min);
  });
}

Task<Result<bool>> StagedClients::verify(Env& env, nodes::Client& client) {
  sim::User user(clock_, env, client, record_);
  sim::Checker checker(user);
  co_await checker.try_everything();
  co_await checker.read_everything(final_reads_);
  co_await checker.walk_everything({sim::AppendLoad::kDirectory}, final_tree_);
  verified_ = true;
  co_return true;
}

}  // namespace dogfs::tool
