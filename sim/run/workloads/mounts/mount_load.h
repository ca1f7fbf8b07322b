#pragma once
// MountLoad: the mounts of a run (README.md), each a host of its own; an unmounted client and its
// gateway; and a checker that no fault touches. Owned by the run, outlives the processes. The run
// and the tasks talk through plain flags.

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "sim/check/linearizability.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace posix {
class MeasuredKernel;
class MountRecord;
class Programs;
struct ProcessTraits;
}  // namespace posix

class MountLoad final : public WorkloadRun {
 public:
  explicit MountLoad(const RunContext& run);
  ~MountLoad() override;

  // Boots the checking client, which creates users, buckets and files, then boots the other hosts.
  void start() override;
  bool started() const override { return set_up_; }
  // Lets each process finish its current test program, and then unmounts.
  void stop() override { stopping_ = true; }
  // Once all mounts have ended, the checker reads every file and waits for all leases to end.
  void verify() override { verifying_ = true; }
  bool verified() override { return verified_; }

  void find_violations(const RunEvidence& evidence) override;
  void count(Tally& tally) const override;

 private:
  Task<> checker_main(Env& env);
  Task<> check(Env& env, nodes::Client& client);
  Task<> run_lock_fault_case(Env& env, nodes::Client& client);
  Task<Result<void>> make_users(Env& env, nodes::Client& client);
  Task<Result<void>> make_buckets(nodes::Client& client);
  Task<Result<void>> make_files(Env& env, nodes::Client& client);
  Task<> make_owned_files(Env& env, nodes::Client& client, Result<void>& made);
  Task<> audit(Env& env, nodes::Client& client);
  Task<> await_no_claims(Env& env);

  Task<> mount_main(Env& env, uint32_t number);
  Task<> keep_mounted(Env& env, nodes::Client& client, nodes::ClientOptions of_client,
                      uint32_t number);
  posix::ProcessTraits traits_of_new_mount(Env& env, uint32_t number);
  Task<> run_processes(Env& env, posix::MeasuredKernel& kernel, posix::ProcessTraits traits);
  Task<> run_process(Env& env, posix::MeasuredKernel& kernel, posix::ProcessTraits traits);
  struct CrashingMount;
  Task<> run_crashing_mount(Env& env, nodes::Client& client, posix::MeasuredKernel& other,
                            CrashingMount setting);
  Task<> keep_crashing(Env& env, posix::Programs& programs, posix::Programs& rival);

  Task<> gateway_main(Env& env);
  Task<> visitor_main(Env& env);
  Task<> keep_visiting(Env& env, nodes::Client& client, uint32_t lane);

  bool is_over() const { return stopping_ || machines_.now() >= Instant(load_.until); }
  bool has_policies() const { return scenario_.cluster.security == Security::kRequired; }
  Task<> think_time(Env& env) const;
  const metadata::StateMachine& state() const { return run_.simulation->census.state(); }

  const RunContext& run_;
  Machines& machines_;
  const Scenario& scenario_;
  const Mounts& load_;
  std::unique_ptr<posix::MountRecord> record_;
  std::string gateway_;
  std::vector<std::string> hosts_;
  std::set<std::string> running_;
  std::multiset<std::string> writing_mounts_;  // stands in for the simulator's set on real servers
  std::map<uint32_t, Tally> counts_;           // counters for each incarnation of a mount
  uint32_t lives_ = 0;
  bool set_up_ = false;
  bool stopping_ = false;
  bool verifying_ = false;
  bool verified_ = false;
};

}  // namespace dogfs::sim
