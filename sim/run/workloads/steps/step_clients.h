#pragma once
// StepClients: the machines that perform a scenario's operations, commands and waits. Operations
// enter the history of the native clients, so the same oracles judge them. Appends, and reads of an
// open file, of a snapshot or through a mount, are judged here. Owned by Load, outlives the
// processes; one thread.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/env/nursery.h"
#include "nodes/client/appender.h"
#include "nodes/client/open_file.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/appends/judged_appends.h"
#include "sim/run/workloads/files/user.h"
#include "sim/run/workloads/steps/step_mount.h"
#include "sim/run/workloads/steps/step_queue.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class StepClients {
 public:
  // Adds the machines. The clients follow `clients_before` others in the history.
  StepClients(const RunContext& run, Record& record, uint32_t clients_before);
  void start();
  // Ends the drains that steps began, so that the final checks find a whole cluster.
  Task<> cancel_drains(OperatorClients clients);
  // Appends once more to each file that steps have appended to, and reads the file.
  Task<> check_appended_files(OperatorClients clients);
  void find_violations(bool verified) { appends_.find_violations(verified); }

 private:
  // The contents that files are certain to have had at one moment, by path.
  using Moment = std::map<std::string, Content>;
  struct Opened {
    std::shared_ptr<nodes::OpenFile> file;
    Moment moment;
  };
  // The state of one running process.
  struct Machine {
    OperatorClients clients;
    uint32_t number;
    StepQueue::Inbox inbox;
    StepMount mount{clients.env, clients.client};
    Nursery* tasks = nullptr;
    std::map<std::string, Opened> opened = {};
    std::multimap<std::string, std::unique_ptr<nodes::Appender>> idle_appenders = {};
  };

  Machines::Main main_of(std::string host, uint32_t number);
  Task<> run_machine(OperatorClients clients, std::string host, uint32_t number);
  Task<> serve(Machine& machine, Nursery& steps);
  Task<> perform(Machine& machine, size_t index);
  Task<Result<void>> act(Machine& machine, ScenarioStep step, StepResult& result);
  Task<Result<void>> operate(Machine& machine, ScenarioStep step, StepResult& result);
  Task<Result<void>> append(Machine& machine, ScenarioStep step, StepResult& result);
  Task<Result<void>> keep_moment(Machine& machine, ScenarioStep step);
  Task<Result<void>> read_moment(Machine& machine, ScenarioStep step, StepResult& result);
  Task<Result<void>> read_mounted(Machine& machine, ScenarioStep step, StepResult& result);
  Task<Result<void>> administer(OperatorClients clients, std::string command,
                                std::vector<std::string> servers);
  Task<Result<void>> await_answers(Env& env);

  const RunContext& run_;
  StepQueue& queue_;
  Record& record_;
  std::map<metadata::SnapshotNumber, Moment> snapshots_;
  std::set<Content> stored_;  // by any put that has begun
  std::set<std::string> drained_;
  uint64_t changes_begun_ = 0;
  bool names_were_changed_ = false;  // by a rename or a removal
  JudgedAppends appends_{run_};
  std::set<std::string> appended_;  // the files that an append step has opened
};

}  // namespace dogfs::sim
