#include "nodes/chunk/latency/transfer_probes.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/env/nursery.h"
#include "core/placement/outliers.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/cluster_messages.h"
#include "core/rpc/client.h"
#include "core/rpc/echo.h"
#include "core/rpc/paths/path_verdict.h"
#include "core/rpc/server.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

// A train (a burst of test pings) has this many pairs of an empty and a loaded ping. A slow train
// ends early, and its time is extrapolated.
constexpr int kTrainPairs = 16;
constexpr size_t kTrainLoadBytes = 24 * limits::kKiB;
constexpr Duration kTrainLasts = 500ms;
constexpr Duration kTrainPingLimit = waits::kAnswer;
constexpr int kControlPingsMax = 4;
constexpr int kRoundTripsOfShard = 3;  // begin, write and finish
constexpr Duration kQuickTrain = placement::Outliers::kMargin / 2;
constexpr Duration kFarPing = 5ms;
constexpr Duration kTrainsApart = 2s;
constexpr Duration kSuspectTrainsApart = 400ms;
constexpr Duration kTrainHoldsFor = 4s;
// The pause after a slow test transfer, which fills its link. It leaves 95 % of the link to others.
constexpr Duration kSlowTrainsApart = 20 * kTrainLasts;
constexpr int kHurriedRoundsMax = 12;  // the leader needs Outliers::kReportsMin reports
constexpr Duration kPaddedPingEvery = 20s;

}  // namespace

void TransferProbes::register_with(rpc::Server& server) {
  server.handle_one_way(rpc::Method::kShardLate, [this](const rpc::Call&) {
    // A long round trip already proves a slow link, so no test transfer is needed.
    if (links_.round_trip() >= placement::Outliers::kMargin) return;
    called_late_ = env_.now();
    wanted_.set();
  });
}

bool TransferProbes::has_result() const { return time_ && env_.now() <= holds_until_; }

void TransferProbes::tell(proto::HeartbeatRequest& request) const {
  if (!has_result()) return;
  request.transfer_us = proto::microseconds_of(time_);
  request.called_late = called_late_ && env_.now() - *called_late_ <= kTrainHoldsFor;
}

void TransferProbes::take(const proto::HeartbeatReply& reply) {
  suspect_ = reply.transfers_suspect;
  if (reply.test_transfers) wanted_.set();
}

Task<> TransferProbes::run() {
  for (;;) {
    co_await await_reason();
    wanted_.reset();
    co_await nursery(env_, [this](Nursery& children) { return test_peers(children); });
    co_await rest();
  }
}

// Waits until a test transfer is requested, or a path drops large packets. Such a path also blocks
// the writers' reports of late shards.
Task<> TransferProbes::await_reason() {
  while (!co_await wanted_.wait_for(kPaddedPingEvery)) {
    const std::vector<Address> peers = links_.peers();
    if (peers.size() < 2) continue;
    const Address& peer = peers.front();
    const auto path =
        co_await rpc::judge_path(env_, rpc_, {.to = peer, .far = rpc_.wait(peer, {})});
    if (path.state == rpc::PathVerdict::State::kDropsLarge) co_return;
  }
}

// A suspected server tests again sooner, so that no verdict rests on one test transfer.
Task<> TransferProbes::rest() {
  const bool slow = has_result() && *time_ >= placement::Outliers::kMargin;
  const Instant next = env_.now() + (slow ? kSlowTrainsApart : kTrainsApart);
  while (env_.now() < next) {
    co_await env_.sleep(kSuspectTrainsApart);
    if (!suspect_) hurried_rounds_ = 0;
    if (!suspect_ || hurried_rounds_ == kHurriedRoundsMax) continue;
    ++hurried_rounds_;
    break;
  }
}

// A fast test transfer ends the round. One slow transfer proves nothing: the peer may be at fault.
Task<> TransferProbes::test_peers(Nursery& children) {
  const std::vector<Address> peers = links_.peers();
  const Buffer load = Buffer::take(std::string(kTrainLoadBytes, '\0'));
  const auto has_quick_train = [this] {
    return std::ranges::any_of(trains_,
                               [](const auto& time) { return time && *time < kQuickTrain; });
  };
  trains_.clear();
  for (const Address& peer : peers) children.spawn(test_peer(peer, load));
  while (trains_.size() < peers.size() && !has_quick_train()) co_await train_ended_.wait();
  std::erase(trains_, std::nullopt);
  if (trains_.size() < 2 && !has_quick_train()) co_return;
  time_ = *std::min_element(trains_.begin(), trains_.end());
  holds_until_ = env_.now() + kTrainHoldsFor;
  if (*time_ >= placement::Outliers::kMargin) holds_until_ += kSlowTrainsApart;
}

Task<> TransferProbes::test_peer(Address peer, Buffer load) {
  const std::optional<Duration> time = co_await time_packet_train(std::move(peer), std::move(load));
  trains_.push_back(time);
  train_ended_.notify();
}

// The usual round trip is taken off each ping, since LinkProbes measures distance. The time for the
// bytes and for retransmissions is left.
Task<std::optional<Duration>> TransferProbes::time_packet_train(Address peer, Buffer load) {
  // An untimed first ping connects. If large packets are dropped, even this ping gets stuck behind
  // the TLS certificates or an earlier payload.
  const Instant asked = env_.now();
  if (const auto first =
          co_await rpc_.call(peer, rpc::Method::kChunkPing, Buffer(), kTrainPingLimit);
      !first) {
    if (first.error().is(Code::kUnsupported) || env_.now() - asked < kTrainLasts)
      co_return std::nullopt;
    if (!co_await rpc::probe_with_hello(env_, peer, kTrainPingLimit)) co_return std::nullopt;
    co_return placement::Outliers::kEndless;
  }
  // On a long link, send one untimed payload first, so that TCP's slow start is not measured.
  const Instant opened = env_.now();
  if (opened - asked >= kFarPing &&
      !co_await rpc_.call(peer, rpc::Method::kChunkPing, Buffer(), kTrainPingLimit, load)) {
    if (env_.now() - opened < kTrainLasts) co_return std::nullopt;
    co_return placement::Outliers::kEndless;
  }
  const Instant begun = env_.now();
  std::vector<Duration> empty;
  while (std::ssize(empty) < kTrainPairs && (empty.empty() || env_.now() - opened < kTrainLasts)) {
    for (const bool loaded : {false, true}) {
      const Instant sent = env_.now();
      const auto reply = co_await rpc_.call(peer, rpc::Method::kChunkPing, Buffer(),
                                            kTrainPingLimit, loaded ? load : Buffer());
      if (!reply && env_.now() - sent < kTrainLasts) co_return std::nullopt;
      if (!reply && loaded) co_return placement::Outliers::kEndless;
      if (!loaded) empty.push_back(env_.now() - sent);
    }
  }
  std::ranges::sort(empty);
  Duration usual = empty[(empty.size() - 1) / 2];
  const Duration pair = (env_.now() - begun) / std::ssize(empty);
  // The few empty pings of a short test may all have been retransmitted, so that packet loss looks
  // like distance. Recheck a long round trip with more pings if another path is known to be quick.
  for (int i = 0; i < kControlPingsMax; ++i) {
    if (usual < placement::Outliers::kMargin || links_.round_trip() >= kQuickTrain) break;
    const Instant sent = env_.now();
    if (!co_await rpc_.call(peer, rpc::Method::kChunkPing, Buffer(), kTrainPingLimit)) break;
    if (const Duration took = env_.now() - sent; 2 * took < usual) usual = took;
  }
  // TCP may pace a window over half of a round trip, in each direction.
  const Duration pacing = std::min(usual, rpc_.estimate(peer).round_trip_min);
  // On a long link, a window that is still small costs another round trip in each direction.
  const Duration by_distance = pacing >= rpc::kWideAreaRoundTrip ? 3 * pacing : pacing;
  const Duration excess = kTrainPairs * std::max(pair - (2 * usual) - by_distance, Duration());
  if (pacing >= rpc::kWideAreaRoundTrip) co_return excess;
  // The queue of a full link hides the time for the bytes, and delays each round trip of a shard.
  co_return excess + (kRoundTripsOfShard * (usual - pacing));
}

}  // namespace dogfs::nodes
