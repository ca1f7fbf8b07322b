#include "core/chunk/open_shard.h"

#include <algorithm>

#include "core/base/checksum_combine.h"
#include "core/base/limits.h"
#include "core/base/mutation.h"

namespace dogfs::chunk {
namespace {

// The end of a file, enough for the footer and the table of most shards.
constexpr uint64_t kTailBytes = 4096;
constexpr uint32_t kLargeUnitBytes = 16 * limits::kKiB;

struct Tail {
  ShardFacts facts;
  uint64_t file_bytes = 0;
  Buffer bytes;  // the last ones of the file, footer included
};

// Exactly `length` bytes, or an error: a file that ends early has lost some.
Task<Result<Buffer>> read_exactly(File& file, uint64_t offset, size_t length) {
  CO_TRY(bytes, co_await file.read(offset, length));
  if (bytes.size() != length)
    co_return fail(Code::kCorrupt, "the file ends after {} of {} bytes at {}", bytes.size(), length,
                   offset);
  co_return bytes;
}

Task<Result<Tail>> read_tail(File& file, ShardIdentity identity) {
  CO_TRY(size, co_await file.size());
  if (size < kShardFooterBytes)
    co_return fail(Code::kCorrupt, "{}: a file of {} bytes", describe(identity.name), size);
  const size_t length = std::min(size, kTailBytes);
  CO_TRY(bytes, co_await read_exactly(file, size - length, length));
  CO_TRY(facts, decode_footer(bytes.view().last(kShardFooterBytes), identity));
  if (facts.file_bytes() != size)
    co_return fail(Code::kCorrupt, "{}: a file of {} bytes, not {}", describe(identity.name), size,
                   facts.file_bytes());
  co_return Tail{facts, size, bytes};
}

}  // namespace

Task<Result<std::shared_ptr<OpenShard>>> OpenShard::open(Disk& disk, std::string path,
                                                         ShardIdentity identity, OpenMode mode) {
  CO_TRY(file, co_await disk.open(path, mode));
  CO_TRY(tail, co_await read_tail(*file, identity));
  const uint64_t needed = tail.facts.file_bytes() - tail.facts.shard_length;
  if (needed > tail.bytes.size()) {
    CO_TRY(more, co_await read_exactly(*file, tail.file_bytes - needed, needed));
    tail.bytes = more;
  }
  const ByteView table = tail.bytes.view().last(needed).first(tail.facts.table_bytes());
  CO_TRY(checksums, decode_table(table, identity.cluster, tail.facts));
  co_return std::shared_ptr<OpenShard>(
      new OpenShard(std::move(file), identity.cluster, tail.facts, std::move(checksums)));
}

Task<Result<Footer>> OpenShard::read_footer(Disk& disk, std::string path, ShardIdentity identity) {
  CO_TRY(file, co_await disk.open(path, OpenMode::kRead));
  CO_TRY(tail, co_await read_tail(*file, identity));
  co_return decode_footer(tail.bytes.view().last(kShardFooterBytes));
}

Task<Result<CheckedBytes>> OpenShard::read(std::shared_ptr<OpenShard> self, uint64_t offset,
                                           size_t length) {
  const ShardFacts& facts = self->facts_;
  if (length > limits::kShardReadBytesMax)
    co_return fail(Code::kTooLarge, "a read of {} bytes; at most {}", length,
                   limits::kShardReadBytesMax);
  if (offset > facts.shard_length || length > facts.shard_length - offset)
    co_return fail(Code::kInvalid, "{} bytes at {} of {}, which has {}", length, offset,
                   describe(facts.name), facts.shard_length);
  if (length == 0) co_return CheckedBytes();
  const ChecksumUnits units = facts.units();
  const uint64_t begin = units.range(units.at(offset)).offset;
  const uint64_t end = units.range(units.at(offset + length - 1)).end();
  CO_TRY(bytes, co_await read_exactly(*self->file_, begin, end - begin));
  CO_TRY(crc, self->verify(begin, bytes.view()));
  if (bytes.size() == length) co_return CheckedBytes{std::move(bytes), crc};
  // Planted bug M193: a read behind a border of units within a cell begins at that border.
  if (begin % facts.shape.cell_bytes != 0 && MUTANT("M193"))
    co_return CheckedBytes{bytes.slice(0, length)};
  co_return CheckedBytes{bytes.slice(offset - begin, length)};
}

// Whole units from the beginning of one on; gives the checksum of them all. Where they are small it
// costs less to let the next one compute it.
Result<std::optional<uint32_t>> OpenShard::verify(uint64_t offset, ByteView bytes) const {
  const ShardIdentity identity{cluster_, facts_.name};
  const ChecksumUnits units = facts_.units();
  const bool large = units.size() >= kLargeUnitBytes;
  uint32_t all = 0;
  for (uint64_t unit = units.at(offset); !bytes.empty(); ++unit) {
    const auto [begin, length] = units.range(unit);
    const ByteView content = bytes.first(length);
    const uint32_t crc = large ? crc32c(content) : 0;
    const uint32_t found = large ? cell_checksum(identity, begin, crc, length)
                                 : cell_checksum(identity, begin, content);
    if (found != checksums_[unit] && !MUTANT("M20"))
      return fail(Code::kCorrupt, "{} is damaged in cell {}, within {} bytes at {}",
                  describe(facts_.name), begin / facts_.shape.cell_bytes, length, begin);
    if (large) all = crc32c_combine(all, crc, length);
    bytes = bytes.subspan(length);
  }
  return large ? std::optional(all) : std::nullopt;
}

std::shared_ptr<OpenShard> OpenShards::find(const ShardName& name) {
  const auto found = shards_.find(name);
  if (found == shards_.end()) return nullptr;
  order_.splice(order_.end(), order_, found->second);
  return order_.back();
}

void OpenShards::insert(std::shared_ptr<OpenShard> shard) {
  const ShardName name = shard->facts().name;
  drop(name);
  table_bytes_ += shard->facts().table_bytes();
  shards_.emplace(name, order_.insert(order_.end(), std::move(shard)));
  while (order_.size() > files_max_ || table_bytes_ > limits::kOpenShardTableBytesMax)
    drop(ShardName(order_.front()->facts().name));
}

void OpenShards::drop(const ShardName& name) {
  const auto found = shards_.find(name);
  if (found == shards_.end()) return;
  table_bytes_ -= (*found->second)->facts().table_bytes();
  order_.erase(found->second);
  shards_.erase(found);
}

void OpenShards::clear() { *this = OpenShards(files_max_); }

}  // namespace dogfs::chunk
