#pragma once
// Recorder: fills a Recording from a simulated world: log lines, messages, processes, leaders,
// faults, repairs, and the margin of the data as the disks have it. It causes no event and draws no
// random number. Owned by the Witness.

#include <memory>
#include <vector>

#include "sim/check/groups/merged_log.h"
#include "sim/check/raft/durable_disk.h"
#include "sim/record/recording.h"
#include "sim/run/runner/witness/wire_words.h"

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
  // Brings the recording up to now.
  Recording& finish();
  // Before it dies: the world tells it nothing any more.
  void detach();

 private:
  void stepped(const std::string& host, const raft::Core& core);
  void sent(const Transmission& transmission);
  void keep_looking();
  void look_at_data();
  void note_repairs();

  Cluster& cluster_;
  RaftWatch& watch_;
  Recording recording_;
  Violations unheard_;  // the run has a log of its own to judge
  MergedLog log_;
  size_t commands_seen_ = 0;
  WireWords words_;
  std::vector<std::unique_ptr<DurableDisk>> disks_;
};

}  // namespace dogfs::sim
