#include "core/rpc/progress/peer_detector.h"

#include "sim/mutants/mutation.h"

#include "tests/core/rpc/nodes.h"

#include "tests/doctest.h"

namespace dogfs::rpc::testing {
namespace {

// A detector whose peer was connected and last heard at `start`.
struct DetectedPeer {
  explicit DetectedPeer(Duration round_trip) {
    detector.reached(round_trip, false, start);
    detector.connected(inflow, start);
  }

  const Instant start{1h};
  const std::shared_ptr<InboundMeter> inflow = std::make_shared<InboundMeter>(start);
  LinkLoad own;
  PeerDetector detector{own, waits::kPingEvery};
};

Duration wait_after_silence(Duration silence) {
  const DetectedPeer peer(1s);
  return peer.detector.wait({.limit = 2s}, peer.start + silence);
}

TEST_CASE("the detector forgets the round trip of a peer that it no longer hears") {
  CHECK_EQ(to_ms(wait_after_silence(7s)), 4000);
  CHECK_EQ(to_ms(wait_after_silence(7001ms)), 2000);
#ifdef DOGFS_MUTANTS
  mutation::plant("M8612");
  CHECK_EQ(to_ms(wait_after_silence(7001ms)), 4000);
  mutation::plant("");
#endif
}

TEST_CASE("the detector forgets rates and slow answers, although pongs repeat the rate") {
  DetectedPeer peer(1ms);
  peer.detector.send_rate_reported(100'000, peer.start);
  peer.detector.answer_took(1s, peer.start);
  peer.detector.send_rate_reported(100'000, peer.start + 5s);
  peer.detector.answer_took(1ms, peer.start + 5s);
  const LinkEstimate soon = peer.detector.estimate(peer.start + 6s);
  CHECK_EQ(soon.send_rate, 100'000);
  CHECK_EQ(to_ms(soon.slow_answer), 875);
  const LinkEstimate later = peer.detector.estimate(peer.start + 7s);
  CHECK_EQ(later.send_rate, 0);
  CHECK_EQ(to_ms(later.slow_answer), 0);
}

TEST_CASE("round trips and stalls together add no more than the ceiling to a wait") {
  DetectedPeer peer(5s);
  peer.detector.send_rate_reported(64, peer.start);
  peer.detector.sending(peer.start);
  CHECK_EQ(to_ms(peer.detector.wait_of_call({.limit = 2s}, peer.start, true, peer.start)),
           to_ms(2s + kNetworkWaitMax));
}

TEST_CASE("a peer is silent after an abandoned call and a missed ping, until its next byte") {
  DetectedPeer peer(1ms);
  CHECK(peer.detector.state(peer.start + 5s) == PeerState::kAlive);
  peer.detector.abandoned(peer.start);
  CHECK(peer.detector.state(peer.start + 2500ms) == PeerState::kAlive);
  CHECK(peer.detector.state(peer.start + 3s) == PeerState::kSilent);
  peer.inflow->add(1, false, peer.start + 4s);
  CHECK(peer.detector.state(peer.start + 7500ms) == PeerState::kAlive);
  peer.detector.disconnected();
  CHECK(peer.detector.state(peer.start + 8s) == PeerState::kDead);
}

TEST_CASE("a connection that other connections starve is not silent") {
  DetectedPeer peer(40ms);
  peer.detector.abandoned(peer.start);
  peer.own.congested = peer.start + 10s;
  CHECK(peer.detector.state(peer.start + 12s) == PeerState::kAlive);
  CHECK_EQ(to_ms(peer.detector.estimate(peer.start + 12s).round_trip), 40);
  CHECK(peer.detector.state(peer.start + 13s) == PeerState::kSilent);
}

TEST_CASE("after a change of the client's address, only the first call fails") {
  Nodes nodes(1);
  nodes.serve(echo_setup(0ms));
  nodes.run_client([&](Env&, Client& client) -> Task<> {
    const auto before = co_await client.call(nodes.address, kEcho, {}, 3s);
    nodes.world.fabric().change_address(nodes.client_host);
    const auto first = co_await client.call(nodes.address, kEcho, {}, 3s);
    const auto second = co_await client.call(nodes.address, kEcho, {}, 3s);
    CHECK(before.has_value());
    CHECK_FALSE(first.has_value());
    CHECK(second.has_value());
  });
  CHECK(nodes.finish(4s));
}

}  // namespace
}  // namespace dogfs::rpc::testing
