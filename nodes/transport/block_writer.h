#pragma once
// BlockWriter: writes one block once, to the servers that it was placed on: encodes its bytes off
// the event loop and streams all shards side by side. Shared by the FileWriter that feeds it and
// the task of run(), which a FileWriter may leave to end by itself. One thread.
//
// It aims at full width. A server that fails, or holds the others up for `lag`, is given up as long
// as min_shards are left; with fewer, the block has failed and must be placed anew. Long before
// `lag`, the owner may move the shards of late servers to spares (on_late).
// A server whose bytes move is late only if the block would be stored sooner without it, and this
// client's link is not full.

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/ec/codec.h"
#include "core/ec/stripe.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/commands.h"
#include "core/placement/reserve.h"
#include "nodes/transport/links/pace.h"
#include "nodes/transport/shard_sender.h"

namespace dogfs::nodes {

// The properties that all blocks of one allocation share.
struct BlockFormat {
  ClusterId cluster;
  placement::Policy policy;
  ec::StripeShape shape;
  std::shared_ptr<const ec::Codec> codec;
  metadata::FileHandle file{};  // for whoever finds a shard and no metadata
  PlacementVersion placement = kFirstPlacement;
  size_t needed = 0;                      // shards that must be durable; 0: what the policy says
  size_t queue_bytes = 4 * limits::kMiB;  // wait for one server; then the writer waits, too
  bool spares = false;  // a server without progress is given up even if no other is left
  placement::SpaceUse room_use = placement::SpaceUse::kNewData;
  // Not 0: the owner can write a failed block again on so many servers. Then even a needed server
  // is given up after `lag` without progress.
  size_t stand_in_servers = 0;
  // Not 0: the block can do without these spares, and other servers have reached this rate. A spare
  // that is far slower is given up.
  uint64_t dispensable_below_rate = 0;
  Duration usual_round_trip{};  // of those other servers
};

class BlockWriter {
 public:
  BlockWriter(const ShardSender::Parts& parts, Duration lag, BlockFormat format,
              metadata::PlacedBlock placed);
  ~BlockWriter();
  BlockWriter(const BlockWriter&) = delete;
  BlockWriter& operator=(const BlockWriter&) = delete;

  // Until stop(): the block was settled, or is given up.
  static Task<> run(std::shared_ptr<BlockWriter> self);

  // `move` is called with the indexes of shards that hold the others up or have failed, and with
  // whether the block needs them. It gives the indexes that no longer belong to their servers.
  // Those shards are not written or committed here, and count as the owner's task: settle() may
  // then give fewer than required(). It is called again only if it has moved nothing.
  using MoveShards = std::function<Task<std::vector<uint32_t>>(std::vector<uint32_t>, bool)>;
  void on_late(MoveShards move) { move_ = std::move(move); }

  // The next bytes: whole stripes, but for the last of the block. Returns when the servers that
  // count have room for more. kUnavailable: too few of them are left; kNoSpace: so it is because
  // the disks of the others are full.
  Task<Result<void>> write(Buffer stripes);
  // The same for `block_bytes` that are encoded already: whole cells of each placed shard.
  Task<Result<void>> write_encoded(std::vector<Buffer> shards, uint64_t block_bytes);
  // No more bytes.
  void end();
  // After end(): waits until the shards are durable, all of them or enough. Errors as write().
  Task<Result<metadata::CommittedBlock>> settle();
  void stop();

  const metadata::PlacedBlock& placed() const { return placed_; }
  const BlockFormat& format() const { return format_; }
  // The servers that were given up, but not for a full disk.
  std::vector<NodeId> failed_servers() const;
  // The durable shards that a commit needs.
  size_t required() const;
  // Whether enough servers have accepted their shards. Until then, write() takes only the bytes
  // that the queues hold.
  bool is_accepted() const;
  // One server's share of the rate that the client has reached with this block; 0 if unknown.
  uint64_t rate_per_server() const;
  Duration usual_round_trip() const;  // of this block's servers

 private:
  // Some stripes as cells, each with its checksum: [stripe][shard].
  struct Encoded {
    struct Cell {
      chunk::CheckedBytes bytes;
      uint32_t checksum = 0;
    };
    std::vector<std::vector<Cell>> stripes;
  };

  Task<> send_all(Nursery& children);
  void give_up_silent();
  static Encoded::Cell checked(const chunk::ShardIdentity& identity, uint64_t offset, Buffer cell);
  Task<Encoded> encode(Buffer stripes);
  void forget_idle_paces();
  void push(Encoded encoded);
  Task<Result<void>> wait_for_room();
  Duration look_interval() const;
  void measure_paces();
  OtherServers others_than(const ShardSender* sender) const;
  bool loses_to_detour(const ShardSender& sender, uint64_t bytes, Duration delay) const;
  bool is_slow(const ShardSender& sender) const;
  bool loses_to_stand_ins(const ShardSender& sender) const;
  Instant silent_since(const ShardSender& sender) const;
  Instant excused_until(const ShardSender& sender, Duration patience) const;
  uint64_t congested_rate(const ShardSender& sender) const;
  bool waited_for_link(const ShardSender& sender) const;
  Instant all_excused_until(Duration patience) const;
  void give_up_laggards(Instant since);
  std::vector<ShardSender*> laggards(Instant since, Duration patience) const;
  Task<> move_late(std::vector<ShardSender*> late);
  void renew_move();
  Task<Result<void>> move_failed();
  Instant durable_at(size_t shards) const;
  Instant late_at() const;
  Instant waited_for_until() const;
  Instant stand_in_due() const;
  void report_late_shards();
  void note_hold_ups();
  Result<void> check_enough() const;
  size_t count(ShardSender::State state) const;
  size_t needed() const;
  metadata::CommittedBlock committed() const;

  Env& env_;
  ServerHealth& health_;
  const Duration lag_;
  const BlockFormat format_;
  const metadata::PlacedBlock placed_;
  Event changed_;
  Event stopped_;
  std::vector<std::unique_ptr<ShardSender>> senders_;  // of the shards that were placed
  uint64_t written_ = 0;                               // bytes of the block
  const Instant begun_ = env_.now();
  std::map<uint32_t, Pace> paces_;  // by shard
  Instant measured_at_ = begun_;
  Instant ended_at_;
  bool ended_ = false;
  MoveShards move_;          // empty once it was called
  MoveShards refused_move_;  // found no spare for a needed shard
  Instant refused_at_;
  size_t moved_ = 0;
};

}  // namespace dogfs::nodes
