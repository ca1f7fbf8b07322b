#pragma once
// RelayRace: finds out whether another relay is much quicker than the current route to a metadata
// server (README.md). It pings by the current route, and only if that ping is late, through the
// rival.
//
// It has no task: its owner calls advance() when woken, and at next_look(). One thread; the rpc
// client outlives it.

#include <functional>
#include <memory>
#include <optional>

#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/network.h"
#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"

namespace dogfs::nodes {

// The message of Method::kFindLeader that pings `target` through another server, and whether the
// outcome says that it was reached.
Buffer relayed_ping(const Address& target);
bool reached_server(const Result<rpc::Reply>& outcome);

class RelayRace {
 public:
  // A route whose round trip is no longer than this is never replaced.
  static constexpr Duration kSlow = 120ms;

  struct RaceRoute {
    Address target;
    Address present;  // the current first hop: the target itself, or its relay
    Address rival;
  };

  // `wake` is called when a ping through the competing relay has ended.
  RelayRace(Env& env, rpc::Client& rpc, RaceRoute course, std::function<void()> wake);
  RelayRace(const RelayRace&) = delete;
  RelayRace& operator=(const RelayRace&) = delete;

  void advance();
  // When advance() has something to do although no ping has ended; `latest` if that is earlier.
  Instant next_look(Instant latest) const;
  const Address& rival() const { return course_.rival; }
  // The round trip through the competing relay, if that has proved much faster by now.
  std::optional<Duration> winning_time() const;

 private:
  // Null if the ping cannot be sent.
  std::unique_ptr<rpc::PendingCall> ping(const Address& server, std::function<void()> ended);

  Env& env_;
  rpc::Client& rpc_;
  const RaceRoute course_;
  const std::function<void()> wake_;
  const Instant begun_;
  const Instant rival_due_;  // when the head start of the current route ends
  std::optional<Instant> present_ended_;
  std::optional<Instant> rival_begun_;
  std::optional<Duration> rival_took_;  // the total time of the pings through the rival relay
  int rival_answers_ = 0;
  std::unique_ptr<rpc::PendingCall> present_ping_;
  std::unique_ptr<rpc::PendingCall> rival_ping_;
};

}  // namespace dogfs::nodes
