#include "nodes/client/procedures/hollow_file.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "nodes/client/client.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

Task<Result<void>> put_hollow_file(Client& client, std::string path, uint64_t blocks) {
  constexpr uint64_t kBytes = limits::kBlockBytesMin;
  Session& session = client.put_parts().session;
  CO_TRY(started, co_await session.execute_for<metadata::UploadStarted>(
                      metadata::StartUpload{.path = path, .block_bytes = kBytes}));
  const metadata::UploadStarted& upload = started.value;
  for (uint64_t done = 0; done < blocks; done += limits::kBlocksPerAllocation) {
    metadata::AllocateBlocks allocate{
        .file = upload.file, .epoch = upload.epoch, .file_offset = done * kBytes};
    allocate.lengths.assign(std::min<uint64_t>(blocks - done, limits::kBlocksPerAllocation),
                            kBytes);
    CO_TRY(placed, co_await session.execute_for<metadata::BlocksAllocated>(std::move(allocate)));
    metadata::CommitBlocks commit{.file = upload.file, .epoch = upload.epoch};
    for (const metadata::PlacedBlock& block : placed.value.blocks) {
      commit.blocks.push_back({.block = block.block,
                               .generation = block.generation,
                               .file_offset = block.file_offset,
                               .length = block.length});
      for (const metadata::PlacedShard& shard : block.shards)
        commit.blocks.back().shards.push_back({.index = shard.index});
    }
    CO_TRY_VOID(co_await session.execute(std::move(commit)));
  }
  CO_TRY_VOID(co_await session.execute(metadata::Publish{.file = upload.file,
                                                         .epoch = upload.epoch,
                                                         .path = std::move(path),
                                                         .length = blocks * kBytes}));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
