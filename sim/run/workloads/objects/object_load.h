#pragma once
// ObjectLoad: gateways, and the clients of objects, on simulated machines of their own. HTTP and
// signatures go over the simulated network. Owned by the run, outlives the processes.
//
// Up to three clients share a bucket. They move to a new bucket after some dozen requests, or after
// a few of unknown outcome, which keeps the search of the oracle short. In the end a client that no
// fault touches reads all buckets.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "sim/check/floors.h"
#include "sim/check/s3/settings.h"
#include "sim/check/service/sample.h"
#include "sim/check/violation.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class Client;
}

namespace dogfs::sim {

struct BucketRun;
class Machines;
class Recording;
class SignOnLoad;

class ObjectLoad {
 public:
  ObjectLoad(Machines& machines, const Scenario& scenario);
  ~ObjectLoad();

  // Makes the users, and starts gateways and clients.
  void start();
  // Faults may come: the clients run, and the cluster has the newest version.
  // Also, no request from before an upgrade is under way: it is several entries, and may not be
  // cut.
  bool is_set_up() const;
  void stop() { stopping_ = true; }
  bool ended() const { return running_ == 0; }
  void verify();
  bool verified() const { return verified_; }

  void judge(Violations& violations);
  void count(Tally& tally) const;
  void record(Recording& recording) const;
  void sample(std::vector<Sample>& samples) const;

 private:
  Task<> gateway_main(Env& env, uint32_t number);
  // Number 0 is the checker.
  Task<> client_main(Env& env, uint32_t number);
  Task<> run_client(Env& env, nodes::Client& client, uint32_t number);
  Task<> run_checker(Env& env, nodes::Client& client);
  Task<> hold_up_sweeper(Env& env, nodes::Client& client);
  Task<> upgrade(Env& env);
  BucketRun& bucket_for(uint32_t client);
  BucketRun& add_bucket();

  Machines& machines_;
  const Objects load_;
  const model::Site site_;
  const Instant faults_until_;
  const bool clocks_jump_;  // or are real: the model cannot tell the age of an object
  const bool upgrades_;
  std::vector<std::string> gateways_;
  std::vector<std::string> clients_;
  std::unique_ptr<SignOnLoad> sign_ons_;  // null when wall clocks jump
  std::vector<std::unique_ptr<BucketRun>> buckets_;
  std::vector<BucketRun*> in_use_;
  Instant lifecycles_used_{};  // when a bucket with a lifecycle last got a request
  Tally judged_;
  std::vector<bool> over_;
  uint32_t running_ = 0;
  bool encrypts_ = false;
  bool set_up_ = false;
  bool stopping_ = false;
  bool verifying_ = false;
  bool verified_ = false;
};

}  // namespace dogfs::sim
