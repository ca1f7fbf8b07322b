#pragma once
// ServerHealth: what this client saw of the chunk servers lately: which failed or were slow a
// moment ago, how long reads take, and which rates its link has reached. Reads ask others first,
// writes give up sooner on those that failed, and new append blocks avoid those that stalled
// appends; nothing is ever refused because of it. A plain object of one Client.

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "nodes/transport/links/hedge_budget.h"
#include "nodes/transport/links/reached_rates.h"

namespace dogfs::nodes {

class ServerHealth {
 public:
  void failed(NodeId server, Instant now) { failures_[server] = now; }
  void answered(NodeId server) {
    failures_.erase(server);
    slow_.erase(server);
    laggards_.erase(server);
    missed_.erase(server);
  }
  // A block was settled without it, because it held the others up.
  void lagged(NodeId server, Instant now) { laggards_[server] = now; }
  // A block has waited for this server alone. Waits that follow each other count together, and
  // make it a laggard when they reach `lag`.
  void held_up(NodeId server, Duration wait, Duration lag, Instant now) {
    auto& [total, last] = hold_ups_[server];
    total = wait + (now - wait < last + kMemory ? total : Duration());
    last = now;
    if (total >= lag) lagged(server, now);
  }
  // A read took longer than hedge_after(): for reads only it is as if it had failed.
  void was_slow(NodeId server, Instant now) { slow_[server] = now; }
  // It did not answer as the primary of an append block, or its replica held such a block up.
  void stalled_appends(NodeId server, Instant now) { stalls_[server] = now; }
  // A block failed for want of this server.
  void was_missed(NodeId server, Instant now) { missed_[server] = now; }

  // A piece of an upload was answered so quickly that the link to this server is wide.
  void took_piece_quickly(NodeId server, Instant now) { quick_[server] = now; }

  bool takes_pieces_quickly(NodeId server, Instant now) const {
    return recent(quick_, server, now);
  }
  bool doubtful(NodeId server, Instant now) const { return recent(failures_, server, now); }
  bool laggard(NodeId server, Instant now) const { return recent(laggards_, server, now); }
  std::vector<NodeId> doubtful_servers(Instant now) const {
    std::vector<NodeId> servers;
    for (const auto& [server, when] : failures_)
      if (now - when < kMemory) servers.push_back(server);
    return servers;
  }
  // Remembered for longer, since finding out again takes seconds.
  std::vector<NodeId> stalling_servers(Instant now) const {
    std::vector<NodeId> servers;
    for (const auto& [server, when] : stalls_)
      if (now - when < kStallMemory) servers.push_back(server);
    return servers;
  }
  std::vector<NodeId> missed_servers(Instant now) const {
    std::vector<NodeId> servers;
    for (const auto& [server, when] : missed_)
      if (now - when < kMissMemory && servers.size() < limits::kShardsMax)
        servers.push_back(server);
    return servers;
  }
  bool doubtful_for_reads(NodeId server, Instant now) const {
    return doubtful(server, now) || recent(slow_, server, now);
  }

  // When this client first tried to measure its distance from the server; `now` if it never has.
  Instant first_probed(NodeId server, Instant now) {
    return probed_.try_emplace(server, now).first->second;
  }
  HedgeBudget& hedges() { return hedges_; }
  ReachedRates& downlink() { return downlink_; }
  ReachedRates& uplink() { return uplink_; }
  // The bytes of shards that their servers have accepted so far.
  uint64_t written_bytes() const { return written_bytes_; }
  void wrote(uint64_t bytes) { written_bytes_ += bytes; }

  // A read was answered after so long.
  void took(Duration latency);
  // A read that takes longer is out of the ordinary: twice what one in twenty exceeded lately, not
  // below a floor that scheduling alone may cost, at most `longest`, which it is while little is
  // known.
  Duration hedge_after(Duration longest) const;

 private:
  static constexpr Duration kMemory = 5s;
  static constexpr Duration kStallMemory = 30s;
  static constexpr Duration kMissMemory = 15s;
  static constexpr Duration kHedgeFloor = 50ms;
  static constexpr size_t kRemembered = 128;
  static constexpr size_t kEnough = 16;
  static constexpr size_t kRenewEvery = 16;

  static bool recent(const std::map<NodeId, Instant>& events, NodeId server, Instant now) {
    const auto found = events.find(server);
    return found != events.end() && now - found->second < kMemory;
  }

  std::map<NodeId, Instant> failures_;  // the last one of each
  std::map<NodeId, Instant> slow_;
  std::map<NodeId, Instant> laggards_;
  std::map<NodeId, std::pair<Duration, Instant>> hold_ups_;
  std::map<NodeId, Instant> stalls_;
  std::map<NodeId, Instant> missed_;
  std::map<NodeId, Instant> probed_;
  std::map<NodeId, Instant> quick_;
  HedgeBudget hedges_;
  ReachedRates downlink_;
  ReachedRates uplink_;
  uint64_t written_bytes_ = 0;
  std::array<Duration, kRemembered> latencies_{};  // a ring
  size_t seen_ = 0;
  Duration exceeded_by_few_{};  // by one in twenty of latencies_, from time to time
};

inline void ServerHealth::took(Duration latency) {
  latencies_[seen_++ % kRemembered] = latency;
  if (seen_ % kRenewEvery != 0) return;
  auto sorted = latencies_;
  const size_t count = std::min(seen_, kRemembered);
  const auto place = sorted.begin() + static_cast<std::ptrdiff_t>(count - 1 - count / 20);
  std::nth_element(sorted.begin(), place, sorted.begin() + static_cast<std::ptrdiff_t>(count));
  exceeded_by_few_ = *place;
}

inline Duration ServerHealth::hedge_after(Duration longest) const {
  if (seen_ < kEnough) return longest;
  return std::clamp(2 * exceeded_by_few_, std::min(kHedgeFloor, longest), longest);
}

}  // namespace dogfs::nodes
