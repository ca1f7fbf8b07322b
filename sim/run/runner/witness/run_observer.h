#pragma once
// RunObserver: applies the recording and the divergence of RunOptions to one simulation. A run is
// the same with and without a recording. Owned by a run or a drill; the cluster, the watch and the
// options outlive it.

#include <functional>
#include <memory>

#include "sim/run/runner/run.h"

namespace dogfs::sim {

class Cluster;
class Injector;
class RaftWatch;
class Recorder;

class RunObserver {
 public:
  // `meant` is true if the divergence and the recording in `options` apply to this simulation.
  RunObserver(Cluster& cluster, RaftWatch& watch, const RunOptions& options, bool meant);
  ~RunObserver();
  RunObserver(const RunObserver&) = delete;
  RunObserver& operator=(const RunObserver&) = delete;

  void watch(Injector& injector);
  // Sets the callback for the start of a divergence that stops faults and clients.
  void on_faults_stopped(std::function<void()> calm) { on_faults_stopped_ = std::move(calm); }
  // Sets the callback that adds the clients' operations to the recording when the run ends.
  void on_end(std::function<void(Recording&)> complete) { complete_ = std::move(complete); }
  // Passes the recording to RunOptions::recorded. Later calls do nothing.
  void finish();

 private:
  void diverge(const Divergence& divergence);

  World& world_;
  const RunOptions& options_;
  Injector* injector_ = nullptr;
  std::unique_ptr<Recorder> recorder_;
  std::function<void()> on_faults_stopped_;
  std::function<void(Recording&)> complete_;
  bool finished_ = false;
};

}  // namespace dogfs::sim
