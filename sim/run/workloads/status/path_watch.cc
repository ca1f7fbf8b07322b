// The oracle of the data paths (kDataPath). While a port drops large packets, an operator asks for
// the status. It must not call the path to that server open, nor blame another server.

#include <algorithm>
#include <deque>
#include <string>

#include "nodes/health/examination.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/workload.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

constexpr Duration kPathsExaminedEvery = 500ms;

class PathWatch final : public WorkloadRun {
 public:
  explicit PathWatch(const RunContext& run) : run_(run), cluster_(run.simulation->cluster) {
    run.simulation->injector.on_fault(
        [this](const Fault& fault, const Host* victim, bool) -> std::function<void()> {
          if (victim == nullptr ||
              (fault.kind != FaultKind::kMtu && fault.kind != FaultKind::kPacketLoss))
            return [] {};
          Loss& loss = losses_.emplace_back(
              victim->name(), fault.kind == FaultKind::kMtu && fault.peer.empty(), cluster_.now());
          return [this, &loss] { loss.until = cluster_.now(); };
        });
  }

  void start() override {
    boot_operator(run_.machines, "network-operator",
                  [this](OperatorClients clients) { return polling_loop(clients); });
  }
  void count(Tally& tally) const override { tally["black_holes_named"] += named_; }

 private:
  // A time in which a host lost packets.
  struct Loss {
    std::string host;
    bool black_hole = false;  // the host dropped all large packets, towards all hosts
    Instant from;
    Instant until = kNever;

    bool is_black_hole_since(Instant begun) const {
      return black_hole && from < begun && until == kNever;
    }
  };

  Task<> polling_loop(OperatorClients clients) {
    for (;; co_await clients.env.sleep(kPathsExaminedEvery)) {
      const Instant begun = cluster_.now();
      if (std::ranges::none_of(
              losses_, [begun](const Loss& loss) { return loss.is_black_hole_since(begun); }))
        continue;
      const auto health =
          co_await nodes::examine_health(clients.env, clients.client, clients.admin);
      if (!health) continue;
      for (const nodes::DataPath& path : health->paths.all) check_path(path, begun);
      named_ += static_cast<uint64_t>(
          std::ranges::count(health->findings, "LARGE_PACKETS_DROPPED", &nodes::Finding::code));
    }
  }

  void check_path(const nodes::DataPath& path, Instant begun) {
    bool lost_some = false;
    bool lost_all = false;
    for (const Loss& loss : losses_) {
      lost_some |= loss.host == path.name && loss.until >= begun;
      lost_all |= loss.host == path.name && loss.is_black_hole_since(begun);
    }
    if (lost_all && path.state == nodes::DataPath::State::kOpen)
      run_.violations.add({.oracle = Oracle::kDataPath, .when = cluster_.now()},
                          "the port of {} drops large packets, and the status calls its path open",
                          path.name);
    if (!lost_some && path.state == nodes::DataPath::State::kDropsLarge)
      run_.violations.add({.oracle = Oracle::kDataPath, .when = cluster_.now()},
                          "the status says that {} drops large packets, and no fault does that",
                          path.name);
  }

  const RunContext& run_;
  const Cluster& cluster_;
  std::deque<Loss> losses_;
  uint64_t named_ = 0;
};

}  // namespace

WorkloadKind paths_workload() {
  return {.name = "the probes of data paths",
          .is_in =
              [](const Scenario& scenario) {
                return std::ranges::count(scenario.faults, FaultKind::kMtu, &Fault::kind) > 0;
              },
          .make = make_workload<PathWatch>,
          .figures = {"black_holes_named"},
          .floors = {{"black_holes_named", 11}}};
}

}  // namespace dogfs::sim
