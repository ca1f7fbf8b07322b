#pragma once
// Witness: does for one world what the RunOptions ask beyond a trace: records it, and makes it
// diverge. A run is the same with and without a recording. Owned by a run or a drill; the cluster,
// the watch and the options outlive it.

#include <functional>
#include <memory>

#include "sim/run/runner/run.h"

namespace dogfs::sim {

class Cluster;
class Injector;
class RaftWatch;
class Recorder;

class Witness {
 public:
  // `meant`: the divergence and the recording of the options are meant for this world.
  Witness(Cluster& cluster, RaftWatch& watch, const RunOptions& options, bool meant);
  ~Witness();
  Witness(const Witness&) = delete;
  Witness& operator=(const Witness&) = delete;

  void watch(Injector& injector);
  // Called when a calm divergence begins.
  void on_calm(std::function<void()> calm) { calm_ = std::move(calm); }
  // Adds to the recording what only the run knows: the operations of its clients.
  void on_end(std::function<void(Recording&)> complete) { complete_ = std::move(complete); }
  // Hands the recording over, once.
  void finish();

 private:
  void diverge(const Divergence& divergence);

  World& world_;
  const RunOptions& options_;
  Injector* injector_ = nullptr;
  std::unique_ptr<Recorder> recorder_;
  std::function<void()> calm_;
  std::function<void(Recording&)> complete_;
  bool finished_ = false;
};

}  // namespace dogfs::sim
