#pragma once
// RawUpload: an upload of one short block by the user eve. A misuse test sends its requests
// directly, without the client library. A plain value.

#include "sim/run/workloads/trust/capabilities/misuse_fixture.h"

namespace dogfs::proto {
class ShardBeginRequest;
}

namespace dogfs::sim {

struct RawUpload {
  // Each shard of the block is one short cell.
  static constexpr size_t kShardBytes = 64;

  static Task<Result<RawUpload>> start(MisuseFixture& fixture);
  Task<> abandon(MisuseFixture& fixture) const;

  const metadata::PlacedShard& shard() const { return block.shards.front(); }
  ec::StripeShape shape() const;
  // Builds the request that begins the first shard, within its capability's limits.
  proto::ShardBeginRequest begin_request() const;
  // Uploads `bytes`, of length kShardBytes, as the block's whole first shard.
  Task<Result<void>> store(MisuseFixture& fixture, std::string bytes) const;
  // Builds a request to read the whole first shard, with the upload's capability.
  proto::ShardReadRequest read_request() const;

  metadata::UploadStarted upload;
  metadata::PlacedBlock block;
};

}  // namespace dogfs::sim
