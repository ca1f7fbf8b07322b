#pragma once
// ReachedRates: the rates that one direction of a client's link has reached. Each server has one:
// that of all the client's transfers together, during the last transfer that the server finished.
// They are lower bounds of the link's capacity at that time. Pure; owned by a ServerHealth.

#include <cstdint>
#include <map>
#include <span>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/rpc/link_estimate.h"

namespace dogfs::nodes {

// The experience with the servers that could take a straggler's work.
struct OtherServers {
  uint64_t reached_rate = 0;  // 0: none of them has finished a transfer lately
  Duration round_trip{};
};

class ReachedRates {
 public:
  struct Server {
    NodeId node;
    Duration round_trip{};         // 0: unknown
    uint64_t connection_rate = 0;  // while frames kept its connection busy lately; 0: they did not
  };
  struct Transfer {
    Instant begun;
    Instant ended;
    uint64_t link_bytes = 0;  // that all connections carried meanwhile
  };

  void note(NodeId server, const rpc::LinkEstimate& link, const Transfer& transfer);
  // The medians of these servers, by the transfers that ended at `since` or later.
  OtherServers among(std::span<const Server> servers, Instant since) const;
  // Whether a probe may test now if the link can carry more than `link_rate`. After a probe that
  // shows no spare capacity, the next waits for a minute, or until the rate has fallen far.
  bool take_probe_turn(uint64_t link_rate, Instant now);

 private:
  struct Sample {
    uint64_t rate = 0;
    Instant at;
  };

  std::map<NodeId, Sample> samples_;
  Sample probed_{.at = Instant::min()};
};

}  // namespace dogfs::nodes
