#pragma once
// Names and index files of batches. A batch is a subdirectory of `shards` that is filled once with
// shard files (README.md). Pure; store_batches.cc does the I/O.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/chunk/shard_file.h"

namespace dogfs::chunk {

using BatchNumber = uint32_t;
inline constexpr BatchNumber kNoBatch = 0;  // the shard is directly in the directory `shards`

inline constexpr size_t kBatchShardsMin = 128;
inline constexpr size_t kBatchShardsMax = 4096;
inline constexpr size_t kBatchIndexBytesMax = 128 * kBatchShardsMax;
inline constexpr std::string_view kBatchPrefix = "batch-";
inline constexpr std::string_view kBatchIndexFile = "index";

// The name of the batch's directory, such as "batch-000042".
std::string batch_name(BatchNumber number);
std::optional<BatchNumber> parse_batch_name(std::string_view text);

std::string encode_batch_index(StoreId directory, BatchNumber number,
                               std::span<const ShardFacts> shards);
// Fails with kCorrupt if the index is damaged, or of another format, batch or data directory.
Result<std::vector<ShardFacts>> decode_batch_index(ByteView bytes, StoreId directory,
                                                   BatchNumber number);

}  // namespace dogfs::chunk
