// The workload of an operator who replaces metadata servers as the manual says: start the new
// server, ask for the replacement, and switch the old server off. Nobody tells the running chunk
// servers and clients of the new addresses.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

constexpr Duration kSuccessionLooksEvery = 500ms;
constexpr Duration kSwitchedOffAfter = 2s;  // from a server's replacement to its power-off

class ServerSuccession final : public WorkloadRun {
 public:
  explicit ServerSuccession(const RunContext& run)
      : cluster_(run.simulation->cluster),
        injector_(run.simulation->injector),
        errors_(run.errors) {}

  void start() override {
    boot_operator(cluster_, "succession-operator",
                  [this](OperatorClients clients) { return work(clients); });
  }
  std::optional<Violation> unsettled() const override {
    if (retired_ == cluster_.shape().successors) return std::nullopt;
    return Violation{Oracle::kLiveness,
                     fmt::format("waited in vain until meta-{} was replaced", retired_ + 1)};
  }
  void count(Tally& tally) const override { tally["servers_retired"] = retired_; }

 private:
  Task<> work(OperatorClients clients) {
    const ClusterShape& shape = cluster_.shape();
    co_await clients.env.sleep(std::max(Duration(), Instant(shape.newcomers_at) - cluster_.now()));
    for (; retired_ < shape.successors; ++retired_) {
      Host* old = cluster_.metadata()[retired_];
      Host* successor = cluster_.metadata()[shape.metadata + retired_];
      cluster_.put_in_service(*successor);
      cluster_.keyring().expose(old->name());
      co_await replace(clients, old, successor);
      co_await clients.env.sleep(kSwitchedOffAfter);
      cluster_.retire(*old);
      cluster_.note_step(OperatorStep::kMembers);
    }
  }

  // The group's membership shows whether a request took effect, whatever its answer was.
  Task<> replace(OperatorClients clients, const Host* old, const Host* successor) {
    for (;;) {
      co_await clients.env.sleep(kSuccessionLooksEvery);
      const auto view = co_await clients.admin.view();
      if (!view || !view->settled()) continue;
      if (std::ranges::count(view->members, old->name(), &nodes::GroupMember::name) == 0) co_return;
      nodes::GroupAdmin::Change change{.add = cluster_.advertised_address(*successor),
                                       .remove = old->name()};
      injector_.note_by_hand();
      const auto begun =
          co_await errors_.watch("a replacement", clients.admin.change(std::move(change)),
                                 kPathConflicts, kEveryMetadataServer);
      if (!begun) clients.env.log().info("{} is not replaced yet: {}", old->name(), begun.error());
    }
  }

  Cluster& cluster_;
  Injector& injector_;
  ErrorJudge& errors_;
  uint32_t retired_ = 0;
};

}  // namespace

WorkloadKind succession_workload() {
  return {.name = "the successors",
          .is_in = [](const Scenario& scenario) { return scenario.cluster.successors > 0; },
          .make = make_workload<ServerSuccession>,
          .figures = {"servers_retired"},
          .floors = {{"servers_retired", 3}}};
}

}  // namespace dogfs::sim
