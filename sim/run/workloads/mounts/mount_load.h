#pragma once
// MountLoad: the mounts of a run (README.md), each a host of its own; a visitor and its gateway;
// and a checker that no fault touches. Owned by the run, outlives the processes. The run and the
// tasks talk through plain flags.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "sim/check/floors.h"
#include "sim/check/linearizability.h"
#include "sim/run/cluster/cluster.h"

namespace dogfs::metadata {
class StateMachine;
}

namespace dogfs::sim {
namespace posix {
class Kernel;
class MountRecord;
struct ProcessTraits;
}  // namespace posix

class MountLoad {
 public:
  // `state` gives the metadata as far as any server has committed them.
  using State = std::function<const metadata::StateMachine&()>;
  MountLoad(Cluster& cluster, const Scenario& scenario, State state, Violations& violations);
  ~MountLoad();

  // The checker makes the users, buckets and files, and then boots the others.
  void start();
  bool is_set_up() const { return set_up_; }
  // Each process ends after its program, and then its mount is unmounted.
  void stop() { stopping_ = true; }
  // When all have ended, the checker reads everything, and waits until no claim is left.
  void verify() { verifying_ = true; }
  bool verified() const { return verified_; }

  void judge(const std::vector<CommittedCommand>& commands);
  void count(Tally& tally) const;

 private:
  Task<> checker_main(Env& env);
  Task<> check(Env& env, nodes::Client& client);
  Task<Result<void>> make_users(Env& env, nodes::Client& client);
  Task<Result<void>> make_buckets(nodes::Client& client);
  Task<Result<void>> make_files(Env& env, nodes::Client& client);
  Task<> make_owned_files(Env& env, nodes::Client& client, Result<void>& made);
  Task<> audit(Env& env, nodes::Client& client);
  Task<> await_no_claims(Env& env);

  Task<> mount_main(Env& env, uint32_t number);
  Task<> keep_mounted(Env& env, nodes::Client& client, uint32_t number);
  Task<> run_processes(Env& env, posix::Kernel& kernel, uint32_t number);
  Task<> run_process(Env& env, posix::Kernel& kernel, posix::ProcessTraits traits);

  Task<> gateway_main(Env& env);
  Task<> visitor_main(Env& env);
  Task<> keep_visiting(Env& env, nodes::Client& client, uint32_t lane);

  bool is_over() const { return stopping_ || cluster_.now() >= Instant(load_.until); }
  bool has_policies() const { return cluster_.shape().security == Security::kRequired; }
  Task<> think(Env& env) const;

  Cluster& cluster_;
  const Scenario& scenario_;
  const Mounts& load_;
  const State state_;
  std::unique_ptr<posix::MountRecord> record_;  // null without mounts
  std::string gateway_;
  std::vector<std::string> hosts_;
  std::set<std::string> running_;
  std::map<uint32_t, Tally> counts_;  // of each life of a mount
  uint32_t lives_ = 0;
  bool set_up_ = false;
  bool stopping_ = false;
  bool verifying_ = false;
  bool verified_ = false;
};

}  // namespace dogfs::sim
