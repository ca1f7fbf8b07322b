// The part of SlowLeaderDetector that hands groups over because this server's processor is slow.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "core/env/compute.h"
#include "core/env/nursery.h"
#include "core/proto/raft.pb.h"
#include "nodes/metadata/raft/slow_leader_detector.h"

namespace dogfs::nodes {
namespace {

// A processor that finishes the speed test faster than this is not compared with other servers.
constexpr Duration kNotableSpeedTest = 80ms;
constexpr int kSlowProcessorFactor = 6;
constexpr int kSpeedTestRounds = 3;
constexpr Duration kBetweenSpeedTests = 300ms;
constexpr Duration kPauseAfterSpeedTest = 4s;
constexpr Duration kPauseAfterComparison = 10s;
constexpr Duration kSlowProcessorMemory = 600s;
constexpr Duration kSlowTransferLasts = 1s;

bool computes_much_faster(const ServerTimes& times, NodeId fast, NodeId slow) {
  if (!times.contains(fast) || !times.contains(slow)) return false;
  return kSlowProcessorFactor * times.at(fast) <= times.at(slow);
}

}  // namespace

bool SlowLeaderDetector::was_slow() const {
  return left_as_slow_ && env_.now() - *left_as_slow_ < kSlowProcessorMemory;
}

Task<> SlowLeaderDetector::check_processor() {
  if (env_.now() < next_processor_test_) co_return;
  std::vector<RaftHost*> hosts = raft_.groups().hosts();
  std::erase_if(hosts, [](const RaftHost* host) { return !host->started() || !host->leading(); });
  std::set<NodeId> peers;
  for (const RaftHost* host : hosts)
    for (const raft::Member& voter : host->core().configuration().voters)
      if (voter.node != self() && !host->core().is_silent(voter)) peers.insert(voter.node);
  if (peers.empty()) co_return;
  next_processor_test_ = env_.now() + kPauseAfterSpeedTest;
  if (co_await test_own_processor() < kNotableSpeedTest) co_return;

  const std::set<NodeId> faster = co_await faster_processors(std::move(peers));
  const uint64_t before = handovers_;
  co_await nursery(env_, [&](Nursery& children) {
    for (RaftHost* host : hosts) children.spawn(transfer_to_faster_server(*host, faster));
    return children.join();
  });
  next_processor_test_ = env_.now() + kPauseAfterComparison;
  if (handovers_ == before) co_return;
  processor_pause_ = std::clamp(was_slow() ? 2 * processor_pause_ : Duration(),
                                kPauseAfterSpeedTest, kSlowProcessorMemory / 2);
  left_as_slow_ = env_.now();
  next_processor_test_ = env_.now() + processor_pause_;
}

// All servers run the test at the same time, so a machine that they share slows them alike. Under
// equal CPU limits every leader is slow; so a server that gave up leadership for that reason is no
// candidate.
Task<std::set<NodeId>> SlowLeaderDetector::faster_processors(std::set<NodeId> peers) {
  for (int round = 0; round < kSpeedTestRounds && !peers.empty(); ++round) {
    if (round > 0) co_await env_.sleep(kBetweenSpeedTests);
    ServerTimes times;
    co_await nursery(env_, [&](Nursery& children) {
      for (const NodeId peer : peers) children.spawn(test_processor(peer, times));
      children.spawn(test_processor(self(), times));
      return children.join();
    });
    std::erase_if(peers, [&](NodeId peer) { return !computes_much_faster(times, peer, self()); });
  }
  const PeerTimings found = co_await measure_peers(peers);
  std::erase_if(peers, [&](NodeId peer) {
    return !found.syncs.contains(peer) || found.unfit.contains(peer) ||
           found.were_slow.contains(peer);
  });
  co_return peers;
}

Task<> SlowLeaderDetector::transfer_to_faster_server(RaftHost& host, std::set<NodeId> faster) {
  if (faster.empty() || !host.leading()) co_return;
  const std::vector<raft::Member> voters = host.core().configuration().voters;
  const uint64_t first = env_.random().below(voters.size());
  for (size_t i = 0; i < voters.size() && host.leading(); ++i) {
    const NodeId heir = voters[(first + i) % voters.size()].node;
    if (!faster.contains(heir) || co_await would_be_slow(host, heir)) continue;
    co_return co_await hand_over(
        host, {.node = heir, .leader_time = kSlowTransferLasts, .cause = Cause::kProcessor});
  }
}

Task<bool> SlowLeaderDetector::has_slow_processor(NodeId peer) {
  ServerTimes times;
  co_await test_processor(peer, times);
  co_await test_processor(self(), times);
  co_return !times.contains(peer) || computes_much_faster(times, self(), peer);
}

// Adds the duration of a server's speed test to `times`. An older build reports none.
Task<> SlowLeaderDetector::test_processor(NodeId server, ServerTimes& times) {
  Duration time{};
  if (server == self()) {
    time = co_await test_own_processor();
  } else if (const Address address = raft_.peers().address(server); !address.host.empty()) {
    proto::RaftProbeRequest request;
    request.set_test_processor(true);
    const auto reply = co_await raft_.client().call<proto::RaftProbeReply>(
        address, rpc::Method::kRaftProbe, std::move(request), kRaftProbeLimit);
    if (reply)
      time = std::chrono::microseconds(
          std::min<uint64_t>(reply->message.processor_microseconds(), UINT32_MAX));
  }
  if (time > Duration()) times[server] = time;
}

Task<Duration> SlowLeaderDetector::test_own_processor() {
  const Duration time = co_await offload(env_, 0, env_.compute().speed_test());
  env_.log().debug("the speed test took {} ms", to_ms(time));
  co_return time;
}

}  // namespace dogfs::nodes
