#pragma once
// SettingsOperator: creates the directories that clients share, and changes their settings during
// use. Records each request in the setting's Timeline. Runs on a machine that is exempt from
// faults.

#include <cstdint>
#include <string>
#include <vector>

#include "core/placement/policy.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/mixed/workspace.h"

namespace dogfs::sim::mixed {

class SettingsOperator {
 public:
  SettingsOperator(OperatorClients clients, Workspaces& workspaces, const ClusterShape& shape);

  // Creates the directories of a new workspace. After an error, no client uses that workspace.
  Task<Result<void>> add_workspace();
  Task<> change_a_setting();

 private:
  Task<Result<void>> set_trash(bool on);
  Task<Result<void>> set_versioning(Workspace& workspace, std::string bucket, uint64_t value);
  Task<Result<void>> set_retention(Workspace& workspace, std::string bucket, bool on);
  Task<Result<void>> set_quota(Workspace& workspace, std::string directory, bool on);
  Task<Result<void>> set_layout(Workspace& workspace, std::string directory);
  Task<Result<void>> set_label(std::string bucket, metadata::LabelChange label,
                               Timeline::Change& change);
  template <class Answer>
  Result<void> conclude(Timeline::Change& change, const Result<Answer>& answer);
  Timeline::Change& begin(Workspace& workspace, Setting setting, const std::string& directory,
                          uint64_t value);

  Env& env_;
  nodes::Client& client_;
  Workspaces& workspaces_;
  Random random_;
  std::vector<placement::Policy> policies_;  // storage policies that fit the cluster's size
  bool has_key_ = false;
};

}  // namespace dogfs::sim::mixed
