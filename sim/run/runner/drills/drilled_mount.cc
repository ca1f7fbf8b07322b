#include "sim/run/runner/drills/drilled_mount.h"

#include <tuple>
#include <utility>

#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kMountJobPollEvery = 20ms;
constexpr Duration kMountJobEndsWithin = 300s;

}  // namespace

DrilledMount::DrilledMount(Cluster& cluster, mount::MountOptions options,
                           std::optional<std::string> user)
    : host_(cluster.add_mount()) {
  if (user) cluster.keyring().assign(host_, Keyring::credentials_of(*user));
  host_.set_main([this, of_client = cluster.client_options(), options](Env& env) {
    return run_as_operator(env, of_client, [this, of_client, options](OperatorClients clients) {
      return run(clients, of_client, options);
    });
  });
  host_.boot();
}

Task<> DrilledMount::run(OperatorClients clients, nodes::ClientOptions of_client,
                         mount::MountOptions options) {
  mount::tune_client(options, of_client);
  posix::Kernel kernel(clients.env, clients.client, options, {.own_client = of_client});
  kernel_ = &kernel;
  client_ = &clients.client;
  std::ignore = co_await kernel.serve([&] { return perform_jobs(clients.env); });
}

Task<> DrilledMount::perform_jobs(Env& env) {
  for (;; co_await env.sleep(kMountJobPollEvery)) {
    if (!job_) continue;
    co_await job_();
    job_ = nullptr;
  }
}

bool DrilledMount::finish() {
  World& world = host_.world();
  for (const Instant deadline = world.now() + kMountJobEndsWithin; job_ && world.now() < deadline;)
    world.run_for(kMountJobPollEvery);
  return !job_;
}

}  // namespace dogfs::sim
