#include "core/namespace/api/sizes.h"

#include "core/base/limits.h"

namespace dogfs::metadata {

Result<> check_block_sizes(uint64_t block_bytes, uint64_t cell_bytes) {
  if (block_bytes < limits::kBlockBytesMin || block_bytes > limits::kBlockBytesMax) {
    return fail(Code::kInvalid, "blocks of {} bytes: {} to {} are allowed", block_bytes,
                limits::kBlockBytesMin, limits::kBlockBytesMax);
  }
  if (cell_bytes == 0 || cell_bytes > limits::kCellBytesMax) {
    return fail(Code::kInvalid, "cells of {} bytes: 1 to {} are allowed", cell_bytes,
                limits::kCellBytesMax);
  }
  // Chunk servers refuse a shard with too many cells, and a replica holds all cells of its block.
  if (block_bytes <= limits::kCellsPerShardMax * cell_bytes) return {};
  return fail(Code::kInvalid, "cells of {} bytes are too small for blocks of {}: need {} or more",
              cell_bytes, block_bytes,
              (block_bytes + limits::kCellsPerShardMax - 1) / limits::kCellsPerShardMax);
}

Result<> check_inline_bytes(uint64_t bytes) {
  if (bytes <= limits::kInlineBytesMax) return {};
  return fail(Code::kInvalid, "files of {} bytes cannot be kept inline; at most {} are allowed",
              bytes, limits::kInlineBytesMax);
}

Result<> check_sizes(const CreateCluster& operation) {
  if (!operation.cluster) return fail(Code::kInvalid, "the cluster id must not be 0");
  TRY_VOID(check_block_sizes(operation.block_bytes, operation.cell_bytes));
  return check_inline_bytes(operation.inline_bytes);
}

}  // namespace dogfs::metadata
