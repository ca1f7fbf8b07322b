#pragma once
// ReadLoad: the clients of open files of a run (README.md), each a host of its own. Owned by the
// run, outlives the processes. The run and the tasks talk through plain flags.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/encryption/key_load.h"
#include "sim/run/workloads/encryption/rewrite_load.h"
#include "sim/run/workloads/reads/reader.h"

namespace dogfs::sim {

class Machines;
class MergedLog;

class ReadLoad {
 public:
  // Only a simulated cluster can have the encrypted directory.
  ReadLoad(Machines& machines, const Scenario& scenario, Violations& violations);

  void start();
  // In a cluster that began at an old version: the lasting files are stored, and it is upgraded.
  bool is_set_up() const { return !upgrades_; }
  // The clients change no file any more.
  void stop() {
    load_.until = {};
    if (rewrites_) rewrites_->stop();
  }
  // The clients read the files that nobody has disturbed, and close all.
  void verify() {
    verifying_ = true;
    if (keys_) keys_->verify();
    if (rewrites_) rewrites_->stop();
  }
  bool verified() const;
  void count(Tally& tally) const;
  // Looks at the disks of an encrypted run.
  void judge() {
    if (keys_) keys_->judge();
  }
  void judge_pins(const MergedLog& log, Instant faults_until);

 private:
  Task<> client_main(Env& env, uint32_t number);
  Task<> run_reader(Env& env, nodes::Client& client, uint32_t number);
  Task<> upgrade(Env& env);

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
