#pragma once
// ServerPaths: how a process reaches each metadata server, directly or through a relay (README.md).
// It makes single attempts, watches them, and ends an attempt early when it has found a better
// route or another leader. While servers answer in their usual time, it sends nothing but the
// requests. Owned by MetadataCalls; one thread; the rpc client outlives it.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "core/rpc/method.h"
#include "core/rpc/types.h"
#include "nodes/transport/relay/reachability_probe.h"
#include "nodes/transport/relay/transit_time.h"

namespace dogfs::nodes {

class ServerPaths {
 public:
  struct Request {
    Address to;
    rpc::Method method{};
    Buffer message;
    Duration limit{};                // the idle timeout
    std::optional<GroupId> group{};  // the group whose leader is wanted; absent: exactly `to`
    TransitTime* transit = nullptr;  // if set, accumulates the request's time on the network
  };
  struct Outcome {
    Result<rpc::Reply> reply;  // the result, as from rpc::Client::call()
    // After an error: where to send the request now. It is a new leader, or the same server, to
    // which another route was found.
    std::optional<Address> next{};
    bool relayed = false;
    Duration transit{};  // the part of the attempt in which it made progress
  };

  // `servers` gives the metadata servers that may be asked for help, and `first` the place in that
  // list at which to begin.
  ServerPaths(Env& env, rpc::Client& rpc, std::function<std::vector<Address>()> servers,
              size_t first);

  // One attempt: the request is sent at most once.
  Task<Outcome> call(Request request);
  // For a request that changes nothing: repeats it once if another route was found.
  Task<Result<rpc::Reply>> read(Request request);

  // The server through which requests to `server` go at present.
  std::optional<Address> relay_to(const Address& server) const;

 private:
  struct RelayRoute {
    Address relay;
    std::unique_ptr<rpc::PendingCall> ping{};  // tests the direct route
    Instant pinged{};
    Instant ping_ended{};
    int quick_pings = 0;  // consecutive direct pings that were fast
  };
  struct Server {
    Instant heard{};
    Instant next_search{};  // the earliest next relay search after a failed connection
    std::optional<RelayRoute> detour;
  };
  struct Attempt;

  Duration patience() const;
  Duration shortest_round_trip() const;
  Task<std::optional<Address>> watch(Attempt& attempt);
  std::optional<Address> conclude(Attempt& attempt);
  Task<std::optional<Address>> search_after_failure(Attempt& attempt);
  Outcome finish(Attempt& attempt, Result<rpc::Reply> reply);
  std::shared_ptr<ReachabilityProbe> inquire(const Request& request, bool waits);
  void begin_detour(const Address& to, const Address& relay);
  void end_detour(const Address& to);
  void try_direct_route(const Address& to);

  Env& env_;
  rpc::Client& rpc_;
  const std::function<std::vector<Address>()> helpers_;
  size_t next_helper_;
  Duration usual_latency_{};
  ReachabilityProbes inquiries_;
  std::map<Address, Server> servers_;
};

}  // namespace dogfs::nodes
