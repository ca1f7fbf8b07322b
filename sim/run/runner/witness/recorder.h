#pragma once
// Recorder: fills a Recording from a simulated world: log lines, messages, processes, leaders,
// faults, repairs, and the redundancy left on the disks. It causes no event and uses no random
// number. Owned by the RunObserver.

#include <memory>
#include <vector>

#include "sim/check/groups/merged_log.h"
#include "sim/check/raft/durable_disk.h"
#include "sim/record/recording.h"
#include "sim/run/runner/witness/message_describer.h"

namespace dogfs::raft {
class Core;
}

namespace dogfs::sim {

class Cluster;
class Injector;
class RaftWatch;
struct Transmission;

class Recorder {
 public:
  Recorder(Cluster& cluster, RaftWatch& watch);

  void watch(Injector& injector);
  Recording& recording() { return recording_; }
  // Updates the recording to the current time, and returns it.
  Recording& finish();
  // Unregisters the recorder from the simulation. Call before destroying it.
  void detach();

 private:
  void stepped(const std::string& host, const raft::Core& core);
  void sent(const Transmission& transmission);
  void sampling_loop();
  void sample_redundancy();
  void note_repairs();

  Cluster& cluster_;
  RaftWatch& watch_;
  Recording recording_;
  Violations unheard_;  // ignored: the run checks its own copy of the log
  MergedLog log_;
  size_t commands_seen_ = 0;
  MessageDescriber words_;
  std::vector<std::unique_ptr<DurableDisk>> disks_;
};

}  // namespace dogfs::sim
