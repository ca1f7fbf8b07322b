#pragma once
// ObjectClient: sends the requests of the model through S3, REST or native commands, and writes
// them into the history of their bucket. A request stays open there until its answer has come, also
// when the client dies. Owned by a simulated process; one step at a time.

#include <string>
#include <utility>
#include <vector>

#include "sim/check/service/sample.h"
#include "sim/run/workloads/objects/gateway_connection.h"
#include "sim/run/workloads/objects/native_commands.h"
#include "sim/run/workloads/objects/request_source.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim {

// A bucket of a run. It outlives the clients.
struct BucketRun {
  BucketRun(size_t number, Random random, const SourceOptions& options);

  std::string name;
  RequestSource source;
  model::BucketHistory history;
  std::vector<std::pair<uint32_t, Sample>> samples;  // each with the number of its client
  // The value for WireContext::epoch. Read once, since two real clocks' seconds are not aligned.
  std::optional<int64_t> epoch;
  // The client whose request began before the cluster's upgrade, and has not ended; 0: none.
  uint32_t alone = 0;
};

// Every caller but the anonymous one has a key.
nodes::AccessKey access_key_of(model::Requester who);

// Creates the site's users and sets up its trash, retrying until that succeeds.
Task<> set_up_site(Env& env, nodes::Client& client, model::AccountFacts site);
// Returns false if the cluster cannot encrypt.
Task<bool> create_kms_key(Env& env, nodes::Client& client);

class ObjectClient {
 public:
  // `number` identifies the client in model::Exchange::client.
  ObjectClient(const RunClock& clock, Env& env, nodes::Client& client, Address gateway,
               uint32_t number)
      : clock_(clock),
        env_(env),
        native_(client),
        gateway_(env, std::move(gateway)),
        number_(number) {}

  // Returns false if no definite answer arrived.
  Task<bool> perform(BucketRun& bucket, RequestStep step);
  // Repeats a read until it is answered.
  Task<model::Answer> insist(BucketRun& bucket, model::Request read);
  // Reads the whole bucket with the root key. `overdue` sets model::Request::overdue.
  Task<> audit(BucketRun& bucket, bool overdue);

 private:
  // Returns kUnavailable if nothing was sent, or nothing changed.
  Task<Result<std::vector<model::Answer>>> ask(BucketRun& bucket, RequestStep step);

  const RunClock& clock_;
  Env& env_;
  NativeCommands native_;
  GatewayConnection gateway_;
  const uint32_t number_;
  model::Answer last_answer_;
};

}  // namespace dogfs::sim
