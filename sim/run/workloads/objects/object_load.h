#pragma once
// ObjectLoad: the S3 workload. It runs gateways and their clients on simulated machines of their
// own. HTTP and signatures go over the simulated network. Owned by the run, outlives the processes.
//
// Up to three clients share a bucket. They move to a new bucket after some dozen requests, or after
// a few of unknown outcome, which keeps the search of the oracle short. In the end a client that no
// fault touches reads all buckets.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "sim/check/s3/settings.h"
#include "sim/run/workloads/appends/stranded_files.h"
#include "sim/run/workloads/workload.h"

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class Client;
}

namespace dogfs::sim {

struct BucketRun;
class SignOnLoad;

class ObjectLoad final : public WorkloadRun {
 public:
  explicit ObjectLoad(const RunContext& run);
  ~ObjectLoad() override;

  // Makes the users, and starts gateways and clients.
  void start() override;
  // Whether faults may begin: the clients run, the cluster has the newest version, and no request
  // from before an upgrade is in flight. Such a request spans several log entries and must finish.
  bool started() const override;
  void stop() override { stopping_ = true; }
  bool ended() const override { return running_ == 0; }
  void verify() override;
  bool verified() override { return verified_; }

  void find_violations(const RunEvidence& evidence) override;
  void count(Tally& tally) const override;
  void record(Recording& recording) const override;
  void sample(std::vector<Sample>& samples) const override;

 private:
  Task<> gateway_main(Env& env, uint32_t number);
  // The main task of S3 client `number`. Client 0 does the setup and the final check.
  Task<> client_main(Env& env, uint32_t number);
  Task<> run_client(Env& env, nodes::Client& client, uint32_t number);
  Task<> run_checker(Env& env, nodes::Client& client);
  Task<> stall_sweeper(Env& env, nodes::Client& client);
  Task<> upgrade(Env& env);
  BucketRun& bucket_for(uint32_t client);
  BucketRun& add_bucket();
  std::vector<std::string> bucket_paths() const;

  const RunContext& run_;
  Machines& machines_;
  const Objects load_;
  const model::AccountFacts site_;
  const Instant faults_until_;
  const bool clocks_jump_;  // clocks jump or are real, so the model cannot tell an object's age
  const bool upgrades_;
  std::vector<std::string> gateways_;
  std::vector<std::string> clients_;
  std::unique_ptr<SignOnLoad> sign_ons_;  // null when wall clocks jump
  std::vector<std::unique_ptr<BucketRun>> buckets_;
  std::vector<BucketRun*> in_use_;
  Instant lifecycles_used_{};  // when a bucket with a lifecycle last got a request
  Instant groups_upgraded_{};  // calls that began after this time met only upgraded groups
  Tally judged_;
  std::vector<bool> over_;
  uint32_t running_ = 0;
  bool encrypts_ = false;
  bool set_up_ = false;
  bool stopping_ = false;
  bool verifying_ = false;
  bool verified_ = false;
  StrandedFiles stranded_{run_, [this] { return bucket_paths(); }};
};

}  // namespace dogfs::sim
