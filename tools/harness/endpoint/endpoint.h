#pragma once
// Endpoint: a real HTTP port on loopback, served by the gateway of a simulated cluster. The program
// at the port has a simulated machine of its own. One thread runs the simulation, and only while a
// request waits, so requests that come one after another give the same run each time.

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/digest.h"
#include "tools/harness/endpoint/loopback_server.h"
#include "tools/harness/stage.h"

namespace dogfs::sim {

struct FinishedRequest {
  std::string method;
  Instant began = {};
  std::optional<std::string> failure = {};  // describes a status 5xx, or a missing reply
  bool reply_lost = false;
};

struct EndpointOptions {
  uint16_t port = 0;  // 0: a free port
  // The simulated time that passes before a request if no other is in flight. After a request that
  // has failed it is eight times as long as before, up to 64 times, as the pauses between a
  // program's retries grow.
  Duration step = 100ms;
  bool real_time = false;             // a reply takes as long as it took in the simulator
  uint32_t lost_replies_percent = 0;  // the share of mutating requests whose reply is dropped
  // Before each request, the cluster's date advances to the machine's if it has fallen behind.
  bool follows_machine_date = false;
  // Called under the simulation's lock, when a request is sent to the gateway and when it ends.
  std::function<void(const std::string& method)> on_request = {};
  std::function<void(const FinishedRequest&)> on_finished = {};
  // If set, POST /-/sim/heal calls this under the simulation's lock, and no reply is lost from then
  // on.
  std::function<void()> heal = {};
};

struct EndpointTotals {
  uint64_t requests = 0;
  uint64_t server_errors = 0;  // responses with a status of 500 or more
  uint64_t slow = 0;           // requests that took a second or more
  uint64_t lost_replies = 0;   // complete replies that were dropped on purpose
  uint64_t broken = 0;         // other requests without a whole reply
  uint64_t hash = 0;           // a digest of each request's method, status and simulated times
};

class Endpoint {
 public:
  // Throws Failure. Do not construct or destroy an Endpoint while holding the simulation's lock.
  Endpoint(std::shared_ptr<Stage> stage, EndpointOptions options);
  ~Endpoint();
  Endpoint(const Endpoint&) = delete;
  Endpoint& operator=(const Endpoint&) = delete;

  const SimulatedCluster::Endpoint& access() const { return access_; }
  EndpointTotals totals();

 private:
  using RealClock = std::chrono::steady_clock;
  struct PendingExchange {
    std::shared_ptr<Exchange> exchange;
    Instant began = {};
    Loss loss = Loss::kNone;
  };

  void pass(const std::shared_ptr<Exchange>& exchange);
  void stop_passing();
  void pump();
  void heal(Exchange& exchange);
  void admit(PendingExchange passage);
  void set_clocks(const Exchange& exchange);
  // Runs the simulation for one time slice, and appends the finished requests to `ended`.
  void advance(std::vector<std::shared_ptr<Exchange>>& ended);
  void conclude(PendingExchange& passage);

  const std::shared_ptr<Stage> stage_;
  const EndpointOptions options_;
  SimulatedCluster::Endpoint access_;

  // Guarded by the simulation's lock. Only the simulating thread touches the requests in flight.
  Host* host_ = nullptr;
  Address gateway_;
  Random random_;
  std::vector<PendingExchange> under_way_;
  uint32_t step_factor_ = 1;
  bool healed_ = false;
  RealClock::time_point real_origin_;  // for real-time pacing: the real time at simulated time 0
  EndpointTotals totals_;
  Digest digest_;

  std::mutex mutex_;  // guards the next three members
  std::vector<std::shared_ptr<Exchange>> arrived_;
  std::vector<std::shared_ptr<Exchange>> answered_;
  bool stopping_ = false;
  std::condition_variable changed_;

  std::optional<LoopbackServer> server_;
  std::thread pump_;
};

}  // namespace dogfs::sim
