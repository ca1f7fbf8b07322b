#pragma once
// ConversionTrials: tries the promises about the end of a conversion, each on a small tree of its
// own. A trial needs a healed cluster without other conversions, and judges by the answers that a
// client gets. An error ends a trial without a verdict. Lives in an operator's process; one thread.

#include <cstdint>
#include <optional>
#include <string>

#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class ConversionTrials {
 public:
  enum class Trial : uint8_t {
    kOwnRateAndCancel,  // a paused conversion delays no other, and changes nothing once cancelled
    kBusyClients,       // a conversion ends while clients add files of the old storage policy
    kLowSpace,          // growth is refused at SPACE_LOW, and waits there if it is forced
    kRemovedTree,       // a paused conversion ends when its tree goes to the trash
  };

  // `large` takes more space than `small`.
  ConversionTrials(const RunContext& run, OperatorClients clients, placement::Policy small,
                   placement::Policy large)
      : run_(run), env_(clients.env), client_(clients.client), small_(small), large_(large) {}

  // Runs the trial and removes its files. Returns whether it reached a verdict.
  Task<bool> run(Trial trial);

 private:
  Task<Result<void>> try_own_rate_and_cancel();
  Task<Result<void>> try_busy_clients();
  Task<Result<void>> try_low_space();
  Task<Result<void>> try_removed_tree();

  Task<Result<void>> make_tree(std::string path, placement::Policy policy);
  Task<Result<void>> add_file(std::string directory, nodes::PutOptions options);
  Task<> keep_adding();
  Task<Result<void>> convert(std::string path, placement::Policy policy,
                             std::optional<uint64_t> rate = {});
  Task<> demand_end(std::string path, std::string situation);
  Task<Result<void>> demand_unconverted(std::string path, placement::Policy policy, uint64_t files,
                                        std::string situation);

  const RunContext& run_;
  Env& env_;
  nodes::Client& client_;
  const placement::Policy small_;
  const placement::Policy large_;
  uint64_t files_ = 0;
};

}  // namespace dogfs::sim
