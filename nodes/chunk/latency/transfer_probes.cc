#include "nodes/chunk/latency/transfer_probes.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutation.h"
#include "core/env/nursery.h"
#include "core/placement/outliers.h"
#include "core/proto/cluster.pb.h"
#include "core/proto/cluster_codec.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

// A train has so many pairs of an empty and a loaded ping. A slow train ends early, and its time is
// extrapolated.
constexpr int kTrainPairs = 16;
constexpr size_t kTrainLoadBytes = 24 * limits::kKiB;
constexpr Duration kTrainLasts = 500ms;
constexpr Duration kTrainPingLimit = waits::kAnswer;
constexpr int kControlPingsMax = 4;
constexpr int kRoundTripsOfShard = 3;  // begin, write and finish
constexpr Duration kQuickTrain = placement::Outliers::kMargin / 2;
constexpr Duration kTrainsApart = 2s;
constexpr Duration kSuspectTrainsApart = 400ms;
constexpr Duration kTrainHoldsFor = 4s;

}  // namespace

void TransferProbes::register_with(rpc::Server& server) {
  server.handle_one_way(rpc::Method::kShardLate, [this](const rpc::Call&) {
    // A long round trip needs no further evidence.
    if (links_.round_trip() >= placement::Outliers::kMargin) return;
    // Mutant M4402: a chunk server ignores the reports of late shards.
    if (MUTANT("M4402")) return;
    called_late_ = env_.now();
    wanted_.set();
  });
}

void TransferProbes::tell(proto::HeartbeatRequest& request) const {
  if (!time_ || env_.now() - measured_ > kTrainHoldsFor) return;
  request.set_transfer_us(proto::microseconds_of(time_));
  request.set_called_late(called_late_ && env_.now() - *called_late_ <= kTrainHoldsFor);
}

void TransferProbes::take(const proto::HeartbeatReply& reply) {
  suspect_ = reply.transfers_suspect();
  if (reply.test_transfers()) wanted_.set();
}

Task<> TransferProbes::run() {
  for (;;) {
    co_await wanted_.wait();
    wanted_.reset();
    co_await nursery(env_, [this](Nursery& children) { return test_peers(children); });
    const Instant next = env_.now() + kTrainsApart;
    co_await env_.sleep(kSuspectTrainsApart);
    while (!suspect_ && env_.now() < next) co_await env_.sleep(kSuspectTrainsApart);
  }
}

// A quick train ends the round. A slow train alone says nothing, since the peer may be at fault.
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
  measured_ = env_.now();
}

Task<> TransferProbes::test_peer(Address peer, Buffer load) {
  const std::optional<Duration> time = co_await time_train(std::move(peer), std::move(load));
  trains_.push_back(time);
  train_ended_.notify();
}

// The usual round trip is taken off each ping, so distance and a busy event loop count only as
// often as they do for a shard. The time for the bytes and for retransmissions is left.
Task<std::optional<Duration>> TransferProbes::time_train(Address peer, Buffer load) {
  // The first ping may have to connect.
  if (!co_await rpc_.call(peer, rpc::Method::kChunkPing, Buffer(), kTrainPingLimit))
    co_return std::nullopt;
  const Instant begun = env_.now();
  std::vector<Duration> empty;
  while (std::ssize(empty) < kTrainPairs && (empty.empty() || env_.now() - begun < kTrainLasts)) {
    for (const bool loaded : {false, true}) {
      const Instant sent = env_.now();
      const auto reply = co_await rpc_.call(peer, rpc::Method::kChunkPing, Buffer(),
                                            kTrainPingLimit, loaded ? load : Buffer());
      if (!reply && env_.now() - sent < kTrainLasts) co_return std::nullopt;
      if (!loaded) empty.push_back(env_.now() - sent);
    }
  }
  std::ranges::sort(empty);
  Duration usual = empty[(empty.size() - 1) / 2];
  const Duration pair = (env_.now() - begun) / std::ssize(empty);
  // The few empty pings of a short train may all have been retransmitted. That looks like distance
  // and would hide the loss, so further pings check a long round trip beside a quick path.
  for (int i = 0; i < kControlPingsMax; ++i) {
    if (usual < placement::Outliers::kMargin || links_.round_trip() >= kQuickTrain) break;
    const Instant sent = env_.now();
    if (!co_await rpc_.call(peer, rpc::Method::kChunkPing, Buffer(), kTrainPingLimit)) break;
    if (const Duration took = env_.now() - sent; 2 * took < usual) usual = took;
  }
  co_return (kTrainPairs * std::max(pair - 2 * usual, Duration())) +
      (kRoundTripsOfShard * std::min(usual, links_.round_trip().value_or(usual)));
}

}  // namespace dogfs::nodes
