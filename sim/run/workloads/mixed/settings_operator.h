#pragma once
// SettingsOperator: creates workspaces, changes their settings while clients use them, and enters
// each request in the setting's timeline. Node code, on a machine that no fault strikes.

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
  SettingsOperator(OperatorClients desk, Workspaces& workspaces, const ClusterShape& shape);

  // After an error the workspace stays unused.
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
