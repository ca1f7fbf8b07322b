#pragma once
// AppendLoad: clients that append records to a few files at once and read them meanwhile, beside
// the other load of a run, whose oracles know nothing of these files: they lie in a directory of
// their own. In the end each file is appended to once more and read. Owned by the run, outlives the
// processes.

#include <cstdint>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "nodes/client/client.h"
#include "sim/run/workloads/appends/judged_appends.h"
#include "sim/run/workloads/workload.h"

namespace dogfs {
class Env;
}

namespace dogfs::sim {

class AppendLoad final : public WorkloadRun {
 public:
  // The directory of the files; the others keep out of it.
  static constexpr const char* kDirectory = JudgedAppends::kDirectory;

  explicit AppendLoad(const RunContext& run);

  // When kDirectory is there.
  void start() override;
  void stop() override { stopping_ = true; }
  bool ended() const override { return running_ == 0; }
  // A client that no fault touches reads all of them.
  void verify() override;
  bool verified() override { return verified_; }

  void find_violations(const RunEvidence& evidence) override;
  void count(Tally& tally) const override;

 private:
  Task<> client_main(Env& env, uint32_t number);
  Task<> run_lanes(Env& env, nodes::Client& client, uint32_t number);
  Task<> run_lane(Env& env, nodes::Client& client, uint32_t number, uint32_t lane);
  Task<> checker_main(Env& env);
  Task<> check_all(Env& env, nodes::Client& client);
  std::string path(uint64_t file) const;

  const RunContext& run_;
  Machines& machines_;
  const nodes::ClientOptions options_;
  const Appending load_;
  std::vector<std::string> hosts_;
  std::vector<bool> over_;  // clients that have ended
  uint32_t running_ = 0;
  bool stopping_ = false;
  bool verified_ = false;
  JudgedAppends appends_{run_};
};

}  // namespace dogfs::sim
