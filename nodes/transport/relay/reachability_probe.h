#pragma once
// ReachabilityProbe: finds out why a metadata server is unresponsive (README.md). It pings that
// server, and then asks other servers, one after the other, whether they reach it or know another
// leader.
//
// It has no task: whoever waits for it calls advance(), and then ReachabilityProbes::wait(). All
// callers of a process that wait for the same server share one probe, which ends with the last of
// them. One thread; the rpc client outlives it.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {

// Whether this outcome of a call came from the server, rather than from a failed connection.
bool came_from(const rpc::Client& rpc, const Address& server, const Result<rpc::Reply>& outcome);

class ReachabilityProbe {
 public:
  // How long a probe lasts, not counting the round trips to the servers that are asked.
  static constexpr Duration kLifetime = waits::kOpinion;

  struct Subject {
    Address silent;
    std::optional<GroupId> group;  // absent: no other leader could replace the server
    bool waits = true;             // long poll: the servers answer only when they learn something
    auto operator<=>(const Subject&) const = default;
  };
  struct Findings {
    bool answers = false;              // the server answered the ping, if only to refuse it
    bool takes_relayed = false;        // the server understood the ping, so it supports relays
    bool deposed = false;              // the server said that it does not lead the group
    std::optional<Address> successor;  // the group's new leader
    // A server that reaches the target, while the direct ping does not.
    std::optional<Address> relay;
  };

  // `servers`: whom to ask, in this order. `changed` is notified when a call has ended.
  ReachabilityProbe(Env& env, rpc::Client& rpc, Event& changed, Subject subject,
                    std::vector<Address> servers, bool passed_on);

  // Takes the answers that have come, and asks the next server if that is due.
  const Findings& advance();
  // When advance() has something to do although no call has ended.
  Instant next_look() const;
  bool expired() const { return env_.now() >= end_; }
  // Whether all servers have been asked and nothing is pending.
  bool exhausted() const { return calls_.empty() && !has_more_to_ask() && !offer_; }

 private:
  struct Offer {
    Address relay;
    Instant counts_from;
    Duration grace;  // how long the direct ping is awaited after its last progress
  };

  bool has_more_to_ask() const;
  Instant next_question() const;
  void ask(const Address& server);
  void take(const Address& server, const Result<rpc::Reply>& outcome);

  Env& env_;
  rpc::Client& rpc_;
  Event& changed_;
  const Subject subject_;
  const std::vector<Address> servers_;
  const bool passed_on_;
  const Instant begun_;
  Instant end_;
  Instant last_asked_;
  size_t asked_ = 0;  // how many of servers_ have been asked
  std::map<Address, std::unique_ptr<rpc::PendingCall>> calls_;
  std::optional<Offer> offer_;
  Findings findings_;
};

// The running reachability probes of one process.
class ReachabilityProbes {
 public:
  // `passes_on`: the probes are made for other processes, so servers do not forward them again.
  ReachabilityProbes(Env& env, rpc::Client& rpc, bool passes_on)
      : env_(env), rpc_(rpc), passes_on_(passes_on), changed_(env) {}

  // Returns the running probe of this subject, or null.
  std::shared_ptr<ReachabilityProbe> find(const ReachabilityProbe::Subject& subject) const;
  // Returns the running probe of this subject, or starts a probe that asks `servers()`.
  std::shared_ptr<ReachabilityProbe> join(const ReachabilityProbe::Subject& subject,
                                          const std::function<std::vector<Address>()>& servers);
  // Waits until a call of any probe has ended, or wake() is called.
  Task<bool> wait(Instant until) { return changed_.wait_until(until); }
  void wake() { changed_.notify(); }

 private:
  Env& env_;
  rpc::Client& rpc_;
  const bool passes_on_;
  Event changed_;
  std::map<ReachabilityProbe::Subject, std::weak_ptr<ReachabilityProbe>> under_way_;
};

}  // namespace dogfs::nodes
