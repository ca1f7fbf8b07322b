#pragma once
// ReadLoad: the workload whose clients read open files while changing them (README.md), each on its
// own host. Owned by the run, and outlives the processes, which it controls through plain flags.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/run/workloads/encryption/key_load.h"
#include "sim/run/workloads/encryption/rewrite_load.h"
#include "sim/run/workloads/reads/reader.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class ReadLoad final : public WorkloadRun {
 public:
  // Reading::encrypted works only in the simulator, not with real servers.
  explicit ReadLoad(const RunContext& run);

  void start() override;
  // If the cluster began at an old version, true once the permanent files exist and it is upgraded.
  bool started() const override { return !upgrades_; }
  // Stops the clients from changing files.
  void stop() override {
    load_.until = {};
    if (rewrites_) rewrites_->stop();
  }
  // Makes the clients read every file that was not truncated, replaced or removed, and close all.
  void verify() override {
    verifying_ = true;
    if (keys_) keys_->verify();
  }
  bool verified() override;
  void count(Tally& tally) const override;
  // Checks that pinned files stayed readable and, if encrypted, that no disk holds plaintext.
  void find_violations(const RunEvidence& evidence) override;

 private:
  Task<> client_main(Env& env, uint32_t number);
  Task<> run_reader(Env& env, nodes::Client& client, uint32_t number);
  Task<> upgrade(Env& env);

  const RunContext& run_;
  Machines& machines_;
  Reading load_;
  ReadRecord record_;
  std::optional<KeyLoad> keys_;
  std::optional<RewriteLoad> rewrites_;
  std::vector<std::string> hosts_;
  std::vector<bool> verified_;
  bool upgrades_;
  bool verifying_ = false;
};

}  // namespace dogfs::sim
