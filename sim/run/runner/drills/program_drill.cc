// Runs a generated program on a small cluster of its own (sim/run/workloads/programs/README.md).

#include "nodes/chunk/chunk_node.h"
#include "nodes/metadata/metadata_node.h"
#include "nodes/metadata/state/memory_gauge.h"
#include "sim/run/cluster/usability_watch.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/programs/program.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kDrilledProgramSteps = 350;
constexpr uint64_t kFavouringProgramSteps = 120;
constexpr Duration kProgramEndsWithin = 1500s;

Scenario generate_program_scenario(Random& random, Drill drill, bool secure) {
  Scenario scenario;
  scenario.drill = drill;
  scenario.faults_until = scenario.until = {};
  if (drill == Drill::kProgram && random.chance(2, 3)) scenario.backup_every = 1s;
  ClusterShape& shape = scenario.cluster;
  shape.metadata = random.chance(1, 5) ? 3 : 1;
  shape.chunk = random.chance(1, 3) ? 4 : 3;
  shape.policy = fmt::format("rs-{}-1", shape.chunk - 1);
  shape.cell_bytes = 4096;
  shape.pack = true;

  shape.append_idle = 2s;
  shape.copy_step_blocks = static_cast<uint32_t>(random.below(3));
  if (random.chance(1, 3)) shape.groups = {.count = 2, .stripe_names = 3};
  if (random.chance(1, 2)) shape.deletion_grace = 2s;
  if (random.chance(3, 4)) shape.compact_after = 200ms;
  if (random.chance(1, 2)) shape.cold_after = 1s;
  if (random.chance(1, 2)) shape.snapshot_after_bytes = 32 << 10;
  if (random.chance(1, 3)) shape.removal_step = 2;
  if (secure) shape.security = Security::kRequired;
  if (drill == Drill::kFullDisks) {
    shape.chunk = 3;
    shape.policy = "rs-2-1";
    shape.deletion_grace = shape.compact_after = 600s;  // as the product has them
  } else if (drill == Drill::kOpenBlock) {
    shape.chunk = 6;
    shape.policy = "rs-4-2";
    shape.pack = false;
  }
  return scenario;
}

// The machine of each chunk server. The first machines also have a metadata server each. Empty:
// each server has a machine to itself.
std::vector<size_t> generate_machines(Random& random, const Scenario& scenario) {
  const ClusterShape& shape = scenario.cluster;
  if (scenario.drill != Drill::kClock)
    return std::vector<size_t>(shape.metadata == 1 && random.chance(1, 4) ? shape.chunk : 0);
  if (random.chance(1, 4)) return {};
  const size_t count = random.between(shape.metadata, shape.chunk);
  std::vector<size_t> machines(shape.chunk, random.below(count));
  for (size_t i = 0; i < count; ++i) machines[i] = i;
  return machines;
}

Task<> perform_drilled_program(OperatorClients clients, RunContext run, Tally& tally,
                               std::vector<size_t> machines) {
  Program program(clients, run, tally);
  auto& shared = program.shared_machines;
  for (size_t i = 0; i < machines.size(); ++i) {
    shared.resize(std::max(shared.size(), machines[i] + 1));
    shared[machines[i]].push_back(program.cluster.chunk()[i]);
    if (i < program.cluster.metadata().size()) shared[i].push_back(program.cluster.metadata()[i]);
  }
  program.has_one_machine = shared.size() == 1;
  const uint64_t steps =
      program.drill == Drill::kProgram ? kDrilledProgramSteps : kFavouringProgramSteps;
  co_await program.perform(20ms, [&] { return tally["program_steps"] >= steps; });
}

constexpr uint64_t kLittleMemoryBytes = 256 * limits::kKiB;

// The logs must never fill a small memory. The rows of a long program rightly can, and its model
// does not know the refusals that follow; memory_drill.cc tests those.
bool have_outgrown_memory(const MergedLog& log) {
  uint64_t bytes = 0;
  for (const metadata::Tables* group : log.tables()) bytes += nodes::MemoryGauge::bytes_of(*group);
  return bytes * 100 >= kLittleMemoryBytes * limits::kMemoryHighPercent;
}

}  // namespace

RunResult run_program_drill(uint64_t seed, Drill drill, bool secure, const RunOptions& options) {
  Random random = Random(seed).fork("program drill");
  const Scenario scenario = generate_program_scenario(random, drill, secure);
  Cluster::Tuning tuning;
  const bool has_little_memory = random.chance(1, 4);
  if (has_little_memory)
    tuning.metadata = [](auto& server) { server.memory_limit_bytes = kLittleMemoryBytes; };
  std::map<Address, Address> published;
  const std::vector<size_t> machines = generate_machines(random, scenario);
  tuning.chunk = [&](uint32_t number, nodes::ChunkNodeOptions& server, HostOptions& host) {
    if (drill == Drill::kFullDisks) host.disk_bytes = 8 * limits::kMiB;
    if (machines.empty()) return;
    const size_t machine = machines[number - 1];
    server.advertise = {machine < server.metadata.size() ? server.metadata[machine].host
                                                         : fmt::format("chunk-{}", machine + 1),
                        static_cast<uint16_t>(server.listen.port + number)};
    published[server.advertise] = server.listen;
  };
  DrillFixture fixture(seed, scenario.cluster, options, tuning);
  World& world = fixture.world();
  for (const auto& [from, to] : published) world.fabric().forward(from, to);
  CensusTaker census(fixture.cluster(), fixture.watch(), fixture.violations());
  UsabilityWatch usability(fixture.cluster(), fixture.watch(), census);
  ErrorJudge errors(scenario, fixture.cluster(), fixture.violations(), &usability);
  OperationLog operations(fixture.cluster(), errors);
  const RunContext run{scenario, fixture.cluster(), fixture.violations(), operations, errors};
  fixture.cluster().start();
  if (!fixture.await_whole()) return fixture.result();
  boot_operator(fixture.cluster(), "program", [&](OperatorClients clients) {
    return perform_drilled_program(clients, run, fixture.tally(), machines);
  });
  while (fixture.violations().empty() && !fixture.tally().contains("programs_alone")) {
    const Instant next_look = world.now() + 2s;
    // One restore can fill the memory within milliseconds, so each event is checked.
    while (has_little_memory && world.step_until(next_look)) {
      if (!have_outgrown_memory(census.log())) continue;
      ++fixture.tally()["programs_outgrew_memory"];
      world.host("program").crash();
      return fixture.result();
    }
    world.run_until(next_look);
    census.look(world.now());
    census.log().snapshots().check(census.log().tables());
    if (world.now() > Instant(kProgramEndsWithin))
      fixture.violations().add(Oracle::kLiveness, "the generated program does not end");
  }

  world.host("program").crash();
  return fixture.result();
}

}  // namespace dogfs::sim
