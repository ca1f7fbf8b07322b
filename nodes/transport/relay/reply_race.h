#pragma once
// ReplyRace: finds out whether a query whose reply crosses a narrow route would end sooner through
// another server (README.md). Small probes come first, and only if they are quick, a copy of the
// query follows. The first request goes on meanwhile.
//
// It has no task: its owner calls advance() when woken. One thread; the rpc client outlives it.

#include <cstdint>
#include <functional>
#include <memory>

#include "core/base/buffer.h"
#include "core/base/time.h"
#include "core/env/env.h"
#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"
#include "nodes/transport/relay/relay_race.h"

namespace dogfs::nodes {

class ReplyRace {
 public:
  struct Query {
    rpc::Method method{};
    Buffer message;
    Duration limit{};
    Instant begun;      // by the present route
    uint64_t rate = 0;  // the bytes per second that have arrived by that route since
  };

  // `wake` is called when a call through the rival has ended.
  ReplyRace(Env& env, rpc::Client& rpc, RelayRace::RaceRoute course, Query query,
            std::function<void()> wake);
  ReplyRace(const ReplyRace&) = delete;
  ReplyRace& operator=(const ReplyRace&) = delete;

  // Returns the relayed copy of the query, once, when it has been answered.
  std::unique_ptr<rpc::PendingCall> advance();
  bool is_over() const { return !call_ || env_.now() >= call_->due(); }
  const Address& rival() const { return course_.rival; }
  // After advance() has returned the copy: its time, and whether that justifies a detour.
  Duration rival_took() const { return ended_ - sent_; }
  bool is_much_quicker(uint64_t reply_bytes) const;

 private:
  // The first ping is not timed: it opens the connections, and may be shared with other callers.
  enum class Step : uint8_t { kFirstPing, kPing, kEcho, kCopy };

  void start(Step step);
  bool has_passed(const rpc::Reply& reply) const;
  uint64_t echo_bytes() const;
  Duration present_time(uint64_t bytes) const;

  Env& env_;
  rpc::Client& rpc_;
  const RelayRace::RaceRoute course_;
  const Query query_;
  const std::function<void()> wake_;
  const Duration present_round_trip_;
  Step step_ = Step::kFirstPing;
  Instant sent_{};
  Instant ended_{};
  std::unique_ptr<rpc::PendingCall> call_;  // of the present step
};

}  // namespace dogfs::nodes
