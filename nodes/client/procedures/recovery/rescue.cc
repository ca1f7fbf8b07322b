#include "nodes/client/procedures/recovery/rescue.h"

#include <algorithm>
#include <optional>
#include <set>

#include "core/base/words.h"
#include "core/ec/codec.h"
#include "nodes/client/procedures/recovery/inspected_log.h"
#include "nodes/client/procedures/recovery/shard_file_reader.h"

namespace dogfs::procedures {
namespace {

// The shards of one generation of a block, and how they make it up.
class ShardedBlock {
 public:
  // Returns nothing if fewer than k of the shard files belong together.
  static std::optional<ShardedBlock> open(const BlockFiles& files,
                                          const std::vector<std::string>& paths,
                                          std::string& trouble) {
    ShardedBlock block;
    std::set<uint32_t> numbers;
    for (const std::string& path : paths) {
      const auto file = files.open(path);
      auto reader = file ? ShardFileReader::open(*file) : fail(file.error());
      if (!reader) {
        trouble = reader.error().in(path).message;
        continue;
      }
      const chunk::ShardFacts& facts = reader->footer().facts;
      if (reader->misplaced() || (!block.readers_.empty() && !block.fits(facts))) continue;
      numbers.insert(facts.name.shard);
      block.readers_.push_back(std::move(*reader));
    }
    if (block.readers_.empty()) return std::nullopt;
    const uint32_t k = block.facts().shape.k;
    if (numbers.size() >= k) return block;
    trouble = fmt::format("{} of the {} needed shards {} there", numbers.size(), k,
                          singular_or_plural(numbers.size(), "is", "are"));
    return std::nullopt;
  }

  const chunk::ShardFacts& facts() const { return readers_.front().footer().facts; }
  const chunk::ShardOrigin& origin() const { return readers_.front().footer().origin; }

  // Returns the block's bytes in this stripe.
  Result<std::string> read_stripe(uint64_t stripe, uint64_t length) {
    std::map<uint32_t, std::string> cells;  // the cells read, by shard index
    const uint32_t k = facts().shape.k;
    std::ranges::sort(readers_, {},
                      [](const auto& reader) { return reader.footer().facts.name.shard; });
    for (auto reader = readers_.begin(); reader != readers_.end() && cells.size() < k; ++reader) {
      const uint32_t shard = reader->footer().facts.name.shard;
      if (cells.contains(shard)) continue;
      if (auto cell = reader->read_cell(stripe)) cells.emplace(shard, std::move(*cell));
    }
    if (cells.size() < k)
      return fail(Code::kCorrupt, "only {} of {} cells are intact", cells.size(), k);
    return decode(cells, length);
  }

 private:
  bool fits(const chunk::ShardFacts& other) const {
    return other.shape == facts().shape && other.block_length == facts().block_length;
  }

  Result<std::string> decode(const std::map<uint32_t, std::string>& cells, uint64_t length) const {
    const ec::StripeShape& shape = facts().shape;
    TRY(codec, ec::Codec::create(shape.k, shape.m));
    const size_t size = cells.begin()->second.size();
    std::vector<uint32_t> sources, wanted;
    std::vector<ByteView> inputs;
    std::vector<ec::MutableBytes> outputs;
    std::vector<uint8_t> bytes(shape.k * size);
    for (const auto& [shard, cell] : cells) {
      sources.push_back(shard);
      inputs.push_back(as_bytes(cell));
    }
    for (uint32_t shard = 0; shard < shape.k; ++shard) {
      wanted.push_back(shard);
      outputs.emplace_back(bytes.data() + shard * size, size);
    }
    TRY(plan, codec.plan_decode(std::move(sources), std::move(wanted)));
    plan.decode(inputs, outputs);
    return std::string(bytes.begin(), bytes.begin() + static_cast<std::ptrdiff_t>(length));
  }

  std::vector<ShardFileReader> readers_;
};

Result<RescuedBlock> rescue_log(BlockId block, const BlockFiles& files,
                                const std::function<Result<void>(const RescuedBlock&)>& begin,
                                const WriteBytes& write, std::string trouble) {
  std::optional<RawStoredFile> longest;
  RescuedBlock rescued{.block = block};
  for (const std::string& path : files.logs) {
    const auto file = files.open(path);
    const auto log = file ? inspect_log(*file) : fail(file.error());
    if (!log) trouble = log.error().in(path).message;
    if (!log || !*log || (*log)->misplaced || (*log)->length <= rescued.length) continue;
    rescued.length = (*log)->length;
    longest = *file;
  }
  if (!longest) return fail(Code::kCorrupt, "{}", trouble.empty() ? "its logs are empty" : trouble);
  TRY_VOID(begin(rescued));
  Result<void> written;
  uint64_t at = 0;
  TRY_VOID(inspect_log(*longest, [&](ByteView bytes) {
    if (written) written = write(at, bytes);
    at += bytes.size();
  }));
  TRY_VOID(std::move(written));
  return rescued;
}

}  // namespace

Result<RescuedBlock> rescue_block(BlockId block, const BlockFiles& files,
                                  const std::function<Result<void>(const RescuedBlock&)>& begin,
                                  const WriteBytes& write) {
  std::string trouble;
  for (const auto& [generation, paths] : files.shards) {
    auto shards = ShardedBlock::open(files, paths, trouble);
    if (!shards) continue;
    const chunk::ShardFacts facts = shards->facts();
    TRY(layout, ec::StripeLayout::create(facts.shape, facts.block_length));
    RescuedBlock rescued{.block = block,
                         .file = shards->origin().file,
                         .file_offset = shards->origin().file_offset,
                         .length = facts.block_length,
                         .missing = {},
                         .trouble = {}};
    TRY_VOID(begin(rescued));
    for (uint64_t stripe = 0; stripe < layout.stripe_count(); ++stripe) {
      const ec::ByteRange range = layout.block_range(stripe);
      const auto bytes = shards->read_stripe(stripe, range.length);
      if (bytes) {
        TRY_VOID(write(range.offset, as_bytes(*bytes)));
        continue;
      }
      rescued.missing.push_back(range);
      rescued.trouble = bytes.error().message;
    }
    return rescued;
  }
  return rescue_log(block, files, begin, write, std::move(trouble));
}

}  // namespace dogfs::procedures
