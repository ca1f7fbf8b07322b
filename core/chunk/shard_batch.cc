#include "core/chunk/shard_batch.h"

#include <charconv>
#include <utility>

#include "core/base/checksum.h"
#include "core/base/coding.h"

namespace dogfs::chunk {
namespace {

constexpr std::string_view kBatchIndexMagic = "DOGINDEX";
constexpr uint32_t kBatchIndexFormat = 1;

ShardFacts decode_indexed_shard(Decoder& in) {
  return {.name = {in.id<BlockId>(), in.u8(), in.id<Generation>()},
          .shape = {in.u8(), in.u8(), in.u32()},
          .block_length = in.u64(),
          .shard_length = in.u64(),
          .checksum = in.u32(),
          .placement = in.id<PlacementVersion>(),
          .unit_bytes = in.u32(),
          .key_bytes = in.u32()};
}

}  // namespace

std::string batch_name(BatchNumber number) { return fmt::format("{}{:06}", kBatchPrefix, number); }

std::optional<BatchNumber> parse_batch_name(std::string_view text) {
  if (!text.starts_with(kBatchPrefix)) return std::nullopt;
  BatchNumber number = kNoBatch;
  std::from_chars(text.begin() + kBatchPrefix.size(), text.end(), number);
  if (number == kNoBatch || batch_name(number) != text) return std::nullopt;
  return number;
}

std::string encode_batch_index(StoreId directory, BatchNumber number,
                               std::span<const ShardFacts> shards) {
  Encoder out;
  out.raw(kBatchIndexMagic).u32(kBatchIndexFormat).id(directory).u32(number);
  for (const ShardFacts& facts : shards) {
    out.id(facts.name.block).u8(static_cast<uint8_t>(facts.name.shard)).id(facts.name.generation);
    out.u8(static_cast<uint8_t>(facts.shape.k)).u8(static_cast<uint8_t>(facts.shape.m));
    out.u32(facts.shape.cell_bytes).u64(facts.block_length).u64(facts.shard_length);
    out.u32(facts.checksum).id(facts.placement).u32(facts.unit_bytes).u32(facts.key_bytes);
  }
  out.u32(crc32c(as_bytes(out.bytes())));
  return std::move(out).take();
}

Result<std::vector<ShardFacts>> decode_batch_index(ByteView bytes, StoreId directory,
                                                   BatchNumber number) {
  const auto damaged = [] { return fail(Code::kCorrupt, "the index is damaged"); };
  if (bytes.size() < sizeof(uint32_t)) return damaged();
  const ByteView body = bytes.first(bytes.size() - sizeof(uint32_t));
  Decoder in(body);
  if (Decoder(bytes.subspan(body.size())).u32() != crc32c(body) ||
      in.raw(kBatchIndexMagic.size()) != kBatchIndexMagic || in.u32() != kBatchIndexFormat ||
      in.id<StoreId>() != directory || in.u32() != number)
    return damaged();
  std::vector<ShardFacts> shards;
  while (!in.at_end()) {
    const ShardFacts& facts = shards.emplace_back(decode_indexed_shard(in));
    if (!in.ok() || !ec::StripeLayout::create(facts.shape, facts.block_length)) return damaged();
  }
  return shards;
}

}  // namespace dogfs::chunk
