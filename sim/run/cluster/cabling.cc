#include "sim/run/cluster/cabling.h"

#include "sim/run/scenario/node_sets.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

void link_all_hosts(World& world, const NetworkShape& network) {
  for (const auto& host : world.hosts()) {
    const uint64_t rate = network.bits_per_second(host->name()) / 8;
    world.fabric().set_link(
        *host,
        {.up_bytes_per_second = rate, .down_bytes_per_second = rate, .queue = network.queue});
    for (const auto& peer : world.hosts())
      world.fabric().set_distance(*host, *peer, network.distance(host->name(), peer->name()));
  }
}

}  // namespace

void configure_network(World& world, const Scenario& scenario) {
  const ClusterShape& shape = scenario.cluster;
  NetworkOptions options;
  options.latency_max = shape.latency_max;
  options.timeout = shape.connection_timeout;
  world.fabric().set_options(options);
  if (shape.network) link_all_hosts(world, *shape.network);
  const NetworkShape network = shape.network.value_or(NetworkShape());
  for (const auto& [from, to] : distant_pairs(scenario))
    world.fabric().set_distance(world.host(from), world.host(to),
                                network.distance(from, to) + shape.site_latency);
}

}  // namespace dogfs::sim
