// The workload that runs a generated program beside the other clients and faults of a run.

#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/programs/program.h"

namespace dogfs::sim {
namespace {

constexpr int kStepsBetweenRestores = 25;

class ProgramLoad final : public WorkloadRun {
 public:
  explicit ProgramLoad(const RunContext& run) : run_(run) {}

  void start() override {
    boot_operator(run_.machines, "program",
                  [this](OperatorClients clients) { return work(clients); });
  }
  void stop() override { stopping_ = true; }
  bool ended() const override { return ended_; }
  void count(Tally& tally) const override {
    for (const auto& [name, value] : tally_) tally[name] += value;
  }

 private:
  Task<> work(OperatorClients clients) {
    const Duration every = run_.scenario.restore_every > 0s ? run_.scenario.restore_every : 5s;
    Program program(clients, run_, tally_);
    co_await program.perform(every / kStepsBetweenRestores, [this] { return stopping_; });
    ended_ = true;
  }

  const RunContext& run_;
  Tally tally_;
  bool stopping_ = false;
  bool ended_ = false;
};

void draw_program(Random random, Scenario& scenario) {
  scenario.restore_every = generate_duration(random, 3s, 7s);
}

}  // namespace

WorkloadKind programs_workload() {
  return {.name = "the generated programs",
          .is_in =
              [](const Scenario& scenario) {
                return scenario.restore_every + scenario.backup_every > 0s;
              },
          .make = make_workload<ProgramLoad>,
          .draw = draw_program,
          .weight = 6,
          .floors = {{"programs", 191},
                     {"programs_alone", 142},
                     {"snapshot_sizes", 115},
                     {"program_hold_ups", 228},
                     {"restores_judged", 232, 4},
                     {"restores_cut_off", 85},
                     {"scheduled_snapshots", 130}}};
}

}  // namespace dogfs::sim
