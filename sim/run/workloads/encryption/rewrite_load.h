#pragma once
// RewriteLoad: an administrator who encrypts existing files and rotates their key (README.md), on
// a host of its own. Owned by the ReadLoad, outlives the processes.

#include "sim/check/encryption/key_streams.h"
#include "sim/run/workloads/reads/reader.h"

namespace dogfs::sim {

class Cluster;
class Host;

class RewriteLoad {
 public:
  RewriteLoad(Cluster& cluster, Duration until, ReadRecord& record);

  void start();
  // Prevents further rounds of rewriting from starting.
  void stop() { until_ = {}; }
  bool verified() const { return ended_; }

 private:
  Task<> main(Env& env);
  Task<> run_rounds(Env& env, nodes::Client& client);

  Cluster& cluster_;
  Duration until_;
  ReadRecord& record_;
  Host& host_;
  KeyStreams streams_;
  bool ended_ = false;
};

}  // namespace dogfs::sim
