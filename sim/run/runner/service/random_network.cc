#include "sim/run/runner/service/random_network.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "core/base/check.h"
#include "core/base/random.h"
#include "sim/run/faults/random_faults.h"
#include "sim/run/runner/swarm/reserved_seeds.h"

namespace dogfs::sim {
namespace {

constexpr Duration kNetworkFaultsBegin = 6s;
constexpr Duration kNetworkFaultsEnd = 36s;

Fault& add_network_fault(Scenario& scenario, FaultKind kind, std::string victim, uint64_t amount) {
  return scenario.faults.emplace_back(Fault{
      .at = kNetworkFaultsBegin, .kind = kind, .victim = std::move(victim), .amount = amount});
}

void add_downtime(Scenario& scenario, FaultKind kind, std::string victim, Duration at,
                  Duration lasts) {
  scenario.faults.push_back(
      {.at = at, .kind = kind, .victim = std::move(victim), .duration = lasts});
}

// Adds a service limit: no operation may fail after `from`.
ServiceLimit& demand_service_from(Scenario& scenario, Duration from) {
  return scenario.expect.service.emplace_back(
      ServiceLimit{.from = from, .until = kNetworkFaultsEnd, .refused_max = 0, .unknown_max = 0});
}

// Limits the clients to 2 to 4 Mbit/s, so that a transfer outlasts most time limits.
void generate_low_bandwidth_clients(Random& random, Scenario& scenario) {
  add_network_fault(scenario, FaultKind::kBandwidth, "client:all",
                    random.between(250'000, 500'000));
  for (Workload& load : scenario.workload) {
    load.size_min = 1 << 20;
    load.size_max = 3 << 20;
    load.paths = 2;
    load.think = 1s;
  }
  demand_service_from(scenario, kNetworkFaultsBegin);
}

// Round trips of 450 to 500 ms, over which the voters have to elect a leader.
void generate_far_voters(Random& random, Scenario& scenario) {
  const auto apart = static_cast<uint64_t>(to_ms(scenario.cluster.network->site_round_trip / 2));
  add_network_fault(scenario, FaultKind::kClog, "metadata:all", random.between(225, 250) - apart)
      .peer = "metadata:all";
  add_downtime(scenario, FaultKind::kKill, "metadata:leader", generate_duration(random, 7s, 10s),
               1s);
  demand_service_from(scenario, 25s).pause_max = 6s;
}

// Slows down DNS, and restarts a reader and a chunk server to empty their name caches. The reader
// must then resolve a metadata server, the leader and the chunk servers in sequence.
void generate_slow_name_server(Random& random, Scenario& scenario) {
  add_network_fault(scenario, FaultKind::kSlowNames, "all,client:all", random.between(2500, 5000));
  add_downtime(scenario, FaultKind::kKill, "client-2", 7s, 100ms);
  add_downtime(scenario, FaultKind::kKill, "chunk:any", generate_duration(random, 7s, 12s), 100ms);
  scenario.workload.back().from = 8s;
  demand_service_from(scenario, 8s).pause_max = 20s;
}

void generate_black_hole(Random& random, Scenario& scenario) {
  const std::string server = fmt::format("chunk-{}", random.between(1, scenario.cluster.chunk));
  add_network_fault(scenario, FaultKind::kMtu, server, random.between(1280, 1492));
  demand_service_from(scenario, kNetworkFaultsBegin).pause_max = 15s;
}

void generate_new_addresses(Random& random, Scenario& scenario) {
  scenario.cluster.numeric_addresses = true;
  constexpr FaultKind kMove = FaultKind::kNewAddress;
  add_downtime(scenario, kMove, "chunk:any", generate_duration(random, 5s, 6s), 1s);
  add_downtime(scenario, kMove, "metadata:any", generate_duration(random, 6s, 7s), 1s);
  add_downtime(scenario, kMove, "all", 13s, generate_duration(random, 500ms, 3s));
  demand_service_from(scenario, 30s).pause_max = 4s;
}

// Replaces all metadata servers. Then restarts a chunk server with only the original addresses, and
// kills the leader, which is the only new server that callers are sure to know.
void generate_successors(Random& random, Scenario& scenario) {
  scenario.cluster.successors = scenario.cluster.metadata;
  scenario.cluster.newcomers_at = 3s;
  add_downtime(scenario, FaultKind::kKill, "chunk:any", 23s, 100ms);
  add_downtime(scenario, FaultKind::kKill, "metadata:leader", generate_duration(random, 24s, 25s),
               11s);
  demand_service_from(scenario, 3s).pause_max = 8s;
}

// A client that asks only metadata servers gets new addresses while it runs, as behind a NAT that
// restarts. It must leave its silent connections before they count as dead.
void generate_moving_client(Random& random, Scenario& scenario) {
  scenario.cluster.metadata = 1;  // a first connection to another server would offer a relay
  scenario.workload.push_back(
      {.until = scenario.until, .clients = 1, .mix = {.stat = 1, .list = 1}, .think = 200ms});
  for (const Duration from : {7s, 17s, 27s})
    add_downtime(scenario, FaultKind::kNewAddress, "client-3",
                 generate_duration(random, from, from + 2s), 0s);
  ServiceLimit& limit = demand_service_from(scenario, kNetworkFaultsBegin);
  limit.each_client = true;
  limit.pause_max = 5500ms;
}

struct NetworkTheme {
  uint64_t remainder;  // the seed modulo kReservedPeriod; no other kind of run uses it
  void (*draw)(Random&, Scenario&);
};

constexpr NetworkTheme kNetworkThemes[] = {
    {8, generate_far_voters},    {10, generate_successors},    {18, generate_slow_name_server},
    {24, generate_black_hole},   {26, generate_new_addresses}, {34, generate_low_bandwidth_clients},
    {74, generate_moving_client}};

const NetworkTheme* network_theme_of(uint64_t seed) {
  return std::ranges::find(kNetworkThemes, seed % kReservedPeriod, &NetworkTheme::remainder);
}

}  // namespace

bool is_network_seed(uint64_t seed) { return network_theme_of(seed) != std::end(kNetworkThemes); }

Scenario generate_network_scenario(uint64_t seed) {
  constexpr std::string_view kPolicies[] = {"rs-2-1", "rs-2-2", "rep-3"};
  CHECK(is_network_seed(seed), "{}", seed);
  const NetworkTheme* theme = network_theme_of(seed);
  // Over the seeds, each fault theme runs on each network with both kinds of settings.
  const uint64_t turn = seed / kReservedPeriod + static_cast<uint64_t>(theme - kNetworkThemes);
  Random random = Random(seed).fork("network run");
  Scenario scenario;
  scenario.name = fmt::format("seed {}", seed);
  scenario.faults_until = kNetworkFaultsEnd;
  scenario.until = kNetworkFaultsEnd + 1s;
  ClusterShape& shape = scenario.cluster;
  if (turn % 2 == 0) shape = product_shape();
  shape.network = named_networks()[turn % named_networks().size()].shape;
  shape.policy = kPolicies[random.below(std::size(kPolicies))];
  if (random.chance(1, 3)) shape.security = Security::kRequired;
  for (const Mix& mix : {Mix{.put = 1}, Mix{.get = 3, .stat = 1}})
    scenario.workload.push_back({.until = scenario.until,
                                 .clients = 1,
                                 .mix = mix,
                                 .size_min = 2 << 10,
                                 .size_max = 128 << 10,
                                 .paths = 5,
                                 .think = 200ms});
  theme->draw(random, scenario);
  return scenario;
}

}  // namespace dogfs::sim
