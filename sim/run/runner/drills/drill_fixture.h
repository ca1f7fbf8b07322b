#pragma once
// DrillFixture: the simulated cluster for a test of an operator's procedure (a drill; see drill.h),
// and the steps that drills share. Each step is one process of an operator, and the simulation runs
// until it has ended. A step that fails adds a violation and returns false.

#include <functional>
#include <map>
#include <string>

#include "sim/check/raft/shadow_replica.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/raft_watch.h"
#include "sim/run/runner/admission_watch.h"
#include "sim/run/runner/run.h"
#include "sim/run/runner/witness/run_observer.h"
#include "sim/run/workloads/status/status_watch.h"
#include "sim/run/workloads/trust/trust_load.h"
#include "sim/world/world.h"

namespace dogfs::sim {

// Generates the cluster settings that all drills share, with one chunk server per shard.
ClusterShape generate_drill_shape(Random& random, bool secure);

class DrillFixture {
 public:
  DrillFixture(uint64_t seed, const ClusterShape& shape, const RunOptions& options,
               const Cluster::Tuning& tuning = {});
  ~DrillFixture();
  DrillFixture(const DrillFixture&) = delete;
  DrillFixture& operator=(const DrillFixture&) = delete;

  World& world() { return world_; }
  Cluster& cluster() { return cluster_; }
  RaftWatch& watch() { return watch_; }
  StatusWatch& status() { return status_; }
  Violations& violations() { return violations_; }
  Tally& tally() { return tally_; }
  // The metadata as far as they were committed, before any rollback.
  const metadata::StateMachine& state();
  const std::vector<CommittedCommand>& commands() {
    follow_log();
    return shadow_.commands();
  }
  // The contents of all acknowledged files, by path.
  std::map<std::string, std::string>& files() { return files_; }

  // Call this when the metadata servers are down, and will start with other logs than they have
  // committed. The oracles of Raft begin anew. The shadow replica is not judged any more, since it
  // needs one log from the first entry on.
  void history_is_rewritten();

  bool perform(std::string_view what, OperatorWork work);
  // Like perform(), but reports an error from `work` as a violation of `oracle`.
  bool require_success(Oracle oracle, std::string_view what,
                       std::function<Task<Result<void>>(OperatorClients)> work);
  // Boots the servers, lets them run for `settling`, and then calls await_whole().
  bool start(Duration settling);
  // Waits for full redundancy, like `dogfs status --wait healthy`.
  bool await_whole();
  // Stores files with their own blocks. With `logs`, also stores a small file and a record, which
  // go to append logs. The status is healthy, so every write must succeed.
  bool store(uint32_t large_files, bool logs);
  // Stores `size` random bytes, or removes a file for good, and keeps files() up to date.
  Task<Result<void>> put(OperatorClients clients, std::string path, uint64_t size,
                         nodes::PutOptions options = {});
  Task<Result<void>> remove(OperatorClients clients, std::string path);
  bool read_everything();
  // Probes whether the cluster admits servers and users. The cluster stays as it is.
  bool admits_after(OperatorStep step);

  RunResult result();

 private:
  void follow_log();
  Task<> poll_until_fully_redundant(OperatorClients clients);
  Task<> store_files(OperatorClients clients, uint32_t large_files, bool logs);
  Task<> put_file(OperatorClients clients, size_t size);
  Task<> append_record(OperatorClients clients);
  Task<> read_files(OperatorClients clients);

  Violations violations_;
  Violations of_shadow_;
  World world_;
  RaftWatch watch_;
  Cluster cluster_;
  ShadowReplica shadow_;
  StatusWatch status_;
  Host& operator_;
  TrustLoad trust_;
  RunObserver witness_;
  AdmissionWatch admissions_;
  std::map<std::string, std::string> files_;
  uint32_t puts_ = 0;
  bool has_first_history_ = true;
  Tally tally_;
};

}  // namespace dogfs::sim
