#pragma once
// ObjectClient: sends the S3 model's requests through S3, REST or native commands, and writes them
// into the history of their bucket. A request stays open there until its answer has come, also when
// the client dies. Owned by a simulated process; one step at a time.

#include <string>
#include <utility>
#include <vector>

#include "sim/check/service/sample.h"
#include "sim/run/workloads/objects/gateway_connection.h"
#include "sim/run/workloads/objects/native_commands.h"
#include "sim/run/workloads/objects/request_source.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim {

class ErrorJudge;

// One test bucket, with its request generator and its history. Outlives the clients.
struct BucketRun {
  BucketRun(size_t number, Random random, const SourceOptions& options);

  std::string name;
  RequestSource source;
  model::BucketHistory history;
  std::vector<std::pair<uint32_t, Sample>> samples;  // each with the number of its client
  // The wall time of the run's start, in seconds. Computed once, since rounding could vary.
  std::optional<int64_t> epoch;
  // The client whose request began before the cluster's upgrade, and has not ended; 0: none.
  uint32_t alone = 0;
};

// Returns the access key of a test user. `who` must not be the anonymous caller.
nodes::AccessKey access_key_of(model::Requester who);

// Creates the users and the trash setting that `site` describes, retrying until that succeeds.
Task<> set_up_site(Env& env, nodes::Client& client, model::AccountFacts site);
// Creates the key for aws:kms requests. Returns false if the cluster cannot encrypt.
Task<bool> create_kms_key(Env& env, nodes::Client& client);

class ObjectClient {
 public:
  // `number` identifies the client in model::Exchange::client.
  ObjectClient(const RunClock& clock, Env& env, nodes::Client& client, Address gateway,
               uint32_t number, ErrorJudge* errors = nullptr)
      : clock_(clock),
        env_(env),
        native_(client, errors),
        gateway_(env, std::move(gateway)),
        number_(number),
        errors_(errors) {}

  // Sends the step's requests, and records them. Returns false if no definite answer arrived.
  Task<bool> perform(BucketRun& bucket, RequestStep step);
  // Repeats a read until it is answered.
  Task<model::Answer> insist(BucketRun& bucket, model::Request read);
  // Reads the whole bucket with the root key. With `overdue`, all expired objects must be gone.
  Task<> audit(BucketRun& bucket, bool overdue);

 private:
  // Returns kUnavailable if nothing was sent, or nothing changed.
  Task<Result<std::vector<model::Answer>>> ask(BucketRun& bucket, RequestStep step);

  const RunClock& clock_;
  Env& env_;
  NativeCommands native_;
  GatewayConnection gateway_;
  const uint32_t number_;
  ErrorJudge* const errors_;  // may be null
  model::Answer last_answer_;
  std::optional<Instant> answered_;  // by the gateway, on the present connection
};

}  // namespace dogfs::sim
