#pragma once
// DataScene: the fixture of every part of `dogfs bench data`: a running local cluster, the baseline
// store, the test data, and the one place where work is measured and reported. Owned by the
// benchmark; one thread; blocks.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "tools/bench/data/data_bench.h"
#include "tools/bench/data/null_system.h"
#include "tools/bench/data/pattern.h"
#include "tools/bench/timed_work.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

class HeldSignals;
class Output;

inline constexpr uint32_t kDataShards = 4;  // per block, under the cluster's storage policy

// The duration of a workload, and its cost to clients and servers.
struct Measured {
  Timed timed;
  double client_cpu_us = 0;
  double chunk_cpu_us = 0;  // in a baseline run: the CPU time of its storage processes
  double metadata_cpu_us = 0;
  double syncs = 0;                // disk syncs by all servers
  uint64_t copied_bytes = 0;       // memory-to-memory copies by the clients and the chunk servers
  uint64_t client_peak_bytes = 0;  // peak resident memory; for servers, of the largest of each kind
  uint64_t chunk_peak_bytes = 0;
  uint64_t metadata_peak_bytes = 0;
};

// How a measurement is named in the report.
struct Label {
  std::string_view part;
  std::string_view operation;  // "put", "get", "read", "append"
  std::string_view condition;  // the injected fault, such as "1 dead"; empty if none
  uint64_t bytes = 0;          // bytes per operation
  uint32_t clients = 1;
  uint32_t round = 1;
};

class DataScene {
 public:
  DataScene(Output& output, const DataBenchOptions& options, LocalCluster& cluster,
            NullSystem& null_system, HeldSignals& signals, int& signal);

  Output& output() { return output_; }
  const DataBenchOptions& options() const { return options_; }
  LocalCluster& cluster() { return cluster_; }
  NullSystem& null_system() { return null_system_; }
  const Pattern& pattern() const { return pattern_; }

  // kUnavailable when the benchmark was interrupted.
  Result<void> go_on();
  // Runs and measures a workload, with client and server costs. Fails if a signal interrupts it.
  Result<Measured> run(const Effort& effort, const Operation& operation);
  // Measures a workload on the baseline store. `syncs` is the number of syncs per operation.
  Result<Measured> run_null(const std::function<Result<Timed>()>& work, double syncs);

  // Reports one line for a measurement. If the baseline `null` is given, returns the ratio of the
  // measured throughput to the baseline's.
  double report(const Label& label, const Measured& measured, const Measured* null);
  void report_null(const Label& label, const Measured& measured);

  // Writes a file with `bytes` of test data. Can be passed to run() as the operation.
  Task<Result<uint64_t>> put(nodes::Client& client, std::string path, uint64_t bytes);
  // Reads a range of a file that put() stored, and checks it.
  Task<Result<uint64_t>> get(nodes::Client& client, std::string path, uint64_t offset,
                             uint64_t bytes);

 private:
  void write(std::string_view system, const Label& label, const Measured& measured,
             std::optional<double> ratio);

  Output& output_;
  const DataBenchOptions& options_;
  LocalCluster& cluster_;
  NullSystem& null_system_;
  HeldSignals& signals_;
  int& signal_;  // the signal that interrupted the benchmark
  const Pattern pattern_;
};

double median(std::vector<double> values);

}  // namespace dogfs::tool
