#include "sim/run/runner/service/random_service.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <span>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "core/base/random.h"
#include "core/placement/policy.h"
#include "sim/run/runner/service/random_outage.h"

namespace dogfs::sim {
namespace {

constexpr Duration kBaselineUntil = 10s;
constexpr Duration kServiceSettlesWithin = 12s;
constexpr Duration kServiceCheckedFor = 10s;
constexpr uint64_t kServedPercentMin = 50;
constexpr uint64_t kHandedOverPercentMin = 70;
constexpr uint32_t kSpareServers = 3;  // two servers may be degraded
// The seeds of is_themed_seed() cycle through these themes.
constexpr uint64_t kServiceThemes = 3;
constexpr uint64_t kOutageTheme = 0;
constexpr uint64_t kPoorLinkTheme = 1;
constexpr uint64_t kSlowProcessorTheme = 2;

struct PartialFault {
  uint32_t weight;
  FaultKind kind;
  std::string_view victim;  // the host or role to hit; empty for a chunk server
  std::string_view peer;
  uint64_t amount_min = 0, amount_max = 0;
};

// Each of these faults leaves a healthy majority, and every host can reach one of its servers.
constexpr PartialFault kOfMetadataServers[] = {
    {4, FaultKind::kClog, "metadata:leader", "", 100, 250},
    {1, FaultKind::kClog, "metadata:follower", "", 100, 400},
    {2, FaultKind::kDiskSlow, "metadata:leader", "", 200, 1000},
    {1, FaultKind::kDiskSlow, "metadata:follower", "", 200, 1000},
    {3, FaultKind::kPartition, "metadata:leader", "chunk:all"},
    {3, FaultKind::kPartition, "metadata:leader", "client:all"},
    {1, FaultKind::kPartition, "metadata:leader", "client-1"},
    {1, FaultKind::kPartition, "metadata:leader", "metadata:follower"},
    {1, FaultKind::kPartition, "metadata:follower", "chunk:all"},
    {1, FaultKind::kPartition, "metadata:follower", "client:all"},
};

constexpr PartialFault kOfChunkServers[] = {
    {4, FaultKind::kDiskSlow, "", "", 500, 1500}, {4, FaultKind::kClog, "", "", 150, 400},
    {1, FaultKind::kDiskStall, "", ""},           {1, FaultKind::kPartition, "", "client:all"},
    {1, FaultKind::kPartition, "", "client-1"},   {1, FaultKind::kPartition, "", "metadata:leader"},
};

Fault generate_partial_fault(Random& random, std::span<const PartialFault> choices, Duration at) {
  uint64_t total = 0;
  for (const PartialFault& choice : choices) total += choice.weight;
  auto drawn = choices.begin();
  for (uint64_t left = random.below(total); left >= drawn->weight; ++drawn) left -= drawn->weight;
  Fault fault{.at = at,
              .kind = drawn->kind,
              .victim = std::string(drawn->victim),
              .peer = std::string(drawn->peer),
              .amount = random.between(drawn->amount_min, drawn->amount_max)};
  if (fault.kind == FaultKind::kPartition && random.chance(1, 2))
    fault.direction = random.chance(1, 2) ? Direction::kIn : Direction::kOut;
  return fault;
}

// At most one fault hits a metadata server, and no two hit the same chunk server.
void generate_partial_faults(Random random, Scenario& scenario) {
  const uint64_t count = random.chance(1, 3) ? 2 : 1;
  const uint64_t of_metadata = random.chance(2, 3) ? random.below(count) : count;
  const uint64_t first_server = random.below(scenario.cluster.chunk);
  Duration at = kBaselineUntil;
  for (uint64_t i = 0; i < count; ++i) {
    at += std::chrono::milliseconds(random.below(2000));
    Fault fault = i == of_metadata ? generate_partial_fault(random, kOfMetadataServers, at)
                                   : generate_partial_fault(random, kOfChunkServers, at);
    if (fault.victim.empty())
      fault.victim = fmt::format("chunk-{}", (first_server + i) % scenario.cluster.chunk + 1);
    scenario.faults.push_back(fault);
  }
}

// Where callers reach the leader only through a relay, that relay dies before or while service is
// measured. The leader and another relay are left, and they are a majority.
void generate_death_of_relay(Random random, FaultKind death, Scenario& scenario) {
  const auto needs_relay = [](const Fault& fault) {
    return fault.kind == FaultKind::kPartition && fault.victim == "metadata:leader" &&
           fault.peer != "metadata:follower";
  };
  if (std::ranges::none_of(scenario.faults, needs_relay)) return;
  scenario.faults.push_back({.at = scenario.faults.back().at + kServiceSettlesWithin +
                                   std::chrono::milliseconds(random.below(4000)) - 2s,
                             .kind = death,
                             .victim = "metadata:relay",
                             .exempt = true});
}

ClusterShape generate_cluster_with_spares(Random random) {
  constexpr std::string_view kPolicies[] = {"rs-4-2", "rs-4-2", "rs-2-2", "rep-3"};
  ClusterShape shape;
  if (random.chance(1, 5)) shape.metadata = 5;
  shape.policy = kPolicies[random.below(std::size(kPolicies))];
  shape.chunk = placement::Policy::parse(shape.policy)->width() + kSpareServers;
  if (random.chance(1, 4)) shape.disks = 2;
  if (random.chance(1, 3)) shape.lease_drift_percent = 10;
  if (random.chance(1, 3)) shape.security = Security::kRequired;
  if (random.chance(1, 3)) {
    shape.groups.count = static_cast<uint32_t>(random.between(2, 3));
    shape.groups.early = true;
  }
  shape.pack = random.chance(1, 8);
  return shape;
}

// Such runs cannot have the mixed workload, some of whose files tolerate only one lost server.
bool has_faults_on_two_chunk_servers(const Scenario& scenario) {
  return std::ranges::count_if(scenario.faults, [](const Fault& fault) {
           return fault.victim.starts_with("chunk") || fault.peer.starts_with("chunk");
         }) > 1;
}

// A client has 150 operations or more in each window, so chance moves its relative rate by a tenth
// at most. Its think time is so short that 100 ms more for each operation take more than half of
// its rate.
void generate_steady_clients(Random random, Scenario& scenario) {
  Workload& load = scenario.workload.emplace_back();
  load.until = scenario.until;
  load.clients = 2;
  load.mix = {.put = 4,
              .get = static_cast<uint32_t>(random.below(4)),
              .stat = static_cast<uint32_t>(random.below(2))};
  load.size_min = 8 << 10;
  load.size_max = 32 << 10;
  load.paths = 100;
  load.think = 50ms;
  if (random.chance(1, 4))
    scenario.objects = {.clients = 2, .steady = true, .think = 40ms, .until = scenario.until};
  else if (random.chance(1, 4))
    scenario.appending = {.clients = 1, .think = 40ms, .until = scenario.until};
  else if (random.chance(1, 3) && !has_faults_on_two_chunk_servers(scenario))
    scenario.mixed = {.clients = 1, .think = 80ms, .until = scenario.until};
}

// Gives one chunk server a lossy or narrow link, with no spare server that could take its shards.
void generate_poor_link(Random random, bool lossy, Scenario& scenario) {
  ClusterShape& shape = scenario.cluster;
  shape.policy = "rs-4-2";
  shape.chunk = 6;
  shape.pack = false;
  scenario.faults = {
      {.at = kBaselineUntil,
       .kind = lossy ? FaultKind::kPacketLoss : FaultKind::kBandwidth,
       .victim = fmt::format("chunk-{}", random.between(1, shape.chunk)),
       .amount = lossy ? random.between(50'000, 100'000) : random.between(150'000, 200'000)}};
}

}  // namespace

Scenario generate_service_scenario(uint64_t seed) {
  const uint64_t theme = is_themed_seed(seed) ? seed / 32 % kServiceThemes : kServiceThemes;
  if (theme == kOutageTheme) return generate_outage_scenario(seed);
  const Random random = Random(seed).fork("service");
  Scenario scenario;
  scenario.name = fmt::format("seed {}", seed);
  scenario.within_budget = true;
  scenario.cluster = generate_cluster_with_spares(random.fork("cluster"));
  generate_partial_faults(random.fork("faults"), scenario);
  if (theme == kPoorLinkTheme)
    generate_poor_link(random.fork("link"), seed / 32 / kServiceThemes % 2 == 1, scenario);
  if (theme == kSlowProcessorTheme)
    scenario.faults = {{.at = kBaselineUntil,
                        .kind = FaultKind::kSlowProcessor,
                        .victim = "metadata:leader",
                        .amount = random.fork("processor").between(70, 110)}};
  ServiceLimit& limit = scenario.expect.service.emplace_back();
  limit.fault_at = scenario.faults.back().at;
  limit.settle = kServiceSettlesWithin;
  limit.each_client = true;
  limit.rate_percent_min = theme == kSlowProcessorTheme ? kHandedOverPercentMin : kServedPercentMin;
  scenario.faults_until = *limit.fault_at + kServiceSettlesWithin + kServiceCheckedFor;
  // Alternates between a killed relay, which refuses connections, and one without power, which
  // never answers. Service seeds are 8 apart.
  const FaultKind death = seed / 8 % 2 == 1 ? FaultKind::kKill : FaultKind::kPowerLoss;
  generate_death_of_relay(random.fork("relay"), death, scenario);
  for (Fault& fault : scenario.faults) fault.duration = scenario.faults_until - fault.at;
  scenario.until = scenario.faults_until + 2s;
  generate_steady_clients(random.fork("clients"), scenario);
  if (theme == kPoorLinkTheme) {
    Workload& load = scenario.workload.front();
    load.mix = {.put = 1};
    load.size_min = load.size_max = 64 << 10;
    scenario.mixed = {};  // drops the mixed workload, whose policies may need every server
  }
  return scenario;
}

}  // namespace dogfs::sim
