#include "nodes/chunk/keep_alive_pulses.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/digest.h"
#include "core/placement/outliers.h"
#include "core/placement/reserve.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/cluster_messages.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/waits.h"
#include "nodes/chunk/group_leaders.h"

namespace dogfs::nodes {
namespace {

// The server that collects keep-alives may die holding one, and leave the next unanswered. The
// heartbeat that follows must still arrive before the chunk server counts as suspect.
constexpr Duration kPulseLimit = waits::kGlance;
constexpr Duration kPulseEarlyMax = 50ms;
constexpr Duration kAvoidGathererFor = 2s;

uint64_t is_long(uint32_t latency_us) {
  return proto::latency_of(latency_us) >= placement::Outliers::kMargin ? 1 : 0;
}

// Hashes all fields that the leader acts on or that affect the cluster's health, except used space.
uint64_t digest_of_condition(const proto::HeartbeatRequest& heartbeat) {
  Digest digest;
  digest.add(uint64_t{heartbeat.doubts > 0}).add(uint64_t{heartbeat.report_due});
  digest.add(is_long(heartbeat.round_trip_us)).add(is_long(heartbeat.transfer_us));
  for (const proto::DiskReport& disk : heartbeat.disks)
    digest.add(std::string_view(disk.failure))
        .add(std::string_view(disk.no_room))
        .add(disk.capacity_bytes)
        .add(disk.foreign_files)
        .add(is_long(disk.latency_us))
        .add(uint64_t{disk.slow})
        .add(disk.draining ? disk.shards + 1 : 0);
  return digest.value();
}

}  // namespace

void KeepAlivePulses::answered(const proto::HeartbeatRequest& heartbeat,
                               const proto::HeartbeatReply& reply) {
  gatherer_.reset();
  if (reply.gatherer.empty()) return;
  if (auto address = Address::parse(reply.gatherer)) gatherer_ = *std::move(address);
  last_sign_ = last_heartbeat_ = round_begun_;
  told_digest_ = digest_of_condition(heartbeat);
  told_used_bytes_ = proto::disk_totals(heartbeat).used_bytes;
}

bool KeepAlivePulses::can_replace(const proto::HeartbeatRequest& heartbeat) const {
  if (!gatherer_ || env_.now() < avoided_until_) return false;
  const auto [capacity, used] = proto::disk_totals(heartbeat);
  // Send a full heartbeat once used space has changed by 1/16 of the free space, which placement
  // depends on, or by 1/256 of the capacity, which balancing depends on.
  const uint64_t taken =
      used + placement::reserved_bytes_for(placement::SpaceUse::kNewData, capacity,
                                           static_cast<uint32_t>(heartbeat.disks.size()));
  const uint64_t change_max = std::min((capacity - std::min(taken, capacity)) / 16, capacity / 256);
  return env_.now() - last_heartbeat_ < kHeartbeatAtLeastEvery &&
         std::max(used, told_used_bytes_) - std::min(used, told_used_bytes_) <= change_max &&
         digest_of_condition(heartbeat) == told_digest_;
}

bool KeepAlivePulses::due() const {
  return round_begun_ - last_sign_ >= interval_ - kPulseEarlyMax;
}

Task<Result<proto::HeartbeatReply>> KeepAlivePulses::send(proto::HeartbeatRequest heartbeat) {
  proto::ChunkCall call{.call = proto::Pulse{heartbeat.map_version, heartbeat.leaders_digest,
                                             heartbeat.serves_clients}};
  last_sign_ = round_begun_;
  const auto answer = co_await leaders_.call(*gatherer_, std::move(call), kPulseLimit);
  proto::HeartbeatReply reply;
  const Result<void> parsed = answer ? rpc::parse(*answer, reply) : fail(answer.error());
  if (parsed) co_return reply;
  pause();
  avoided_until_ = env_.now() + kAvoidGathererFor;
  co_return fail(parsed.error());
}

Duration KeepAlivePulses::shorten(Duration wait) const {
  return gatherer_ ? std::min<Duration>(wait, last_sign_ + interval_ - round_begun_) : wait;
}

}  // namespace dogfs::nodes
