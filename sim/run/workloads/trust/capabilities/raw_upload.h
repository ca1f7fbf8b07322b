#pragma once
// RawUpload: an upload of eve with one short block, whose requests a trick makes itself. A plain
// value.

#include "sim/run/workloads/trust/capabilities/stage.h"

namespace dogfs::proto {
class ShardBeginRequest;
}

namespace dogfs::sim {

struct RawUpload {
  // Each shard of the block is one short cell.
  static constexpr size_t kShardBytes = 64;

  static Task<Result<RawUpload>> start(Stage& stage);
  Task<> abandon(Stage& stage) const;

  const metadata::PlacedShard& shard() const { return block.shards.front(); }
  ec::StripeShape shape() const;
  // For the first shard, as its capability allows.
  proto::ShardBeginRequest begin_request() const;
  // Sends these kShardBytes as the whole first shard.
  Task<Result<void>> store(Stage& stage, std::string bytes) const;
  // For all bytes of the first shard, with the upload's capability.
  proto::ShardReadRequest read_request() const;

  metadata::UploadStarted upload;
  metadata::PlacedBlock block;
};

}  // namespace dogfs::sim
