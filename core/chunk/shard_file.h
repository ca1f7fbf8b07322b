#pragma once
// The format of a shard file (drawn in README.md): names, checksums, footer. Pure; store.h does the
// waiting. Clients use the checksums, too: they compute what a shard must be while they encode it.
//
// Every checksum covers what the bytes are as well as the bytes: cluster, block, generation, shard
// and offset. Right bytes in the wrong place do not pass.

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/checksum.h"
#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/chunk/checksum_units.h"
#include "core/ec/stripe.h"

namespace dogfs::chunk {

using ec::StripeShape;

inline constexpr uint32_t kShardFormatVersion = 2;  // the newest; all before are read
inline constexpr size_t kShardFooterBytes = 128;
inline constexpr size_t kWrappedKeyBytesMax = 1024;

// One shard within a cluster, in the order of listings.
struct ShardName {
  BlockId block;
  uint32_t shard = 0;  // < k + m
  Generation generation;
  auto operator<=>(const ShardName&) const = default;
};

struct ShardIdentity {
  ClusterId cluster;
  ShardName name;
  bool operator==(const ShardIdentity&) const = default;
};

// How a shard came to be where it is, as its file says for whoever has nothing else.
struct ShardOrigin {
  // Of the block, by the change that put the shard here: an order to delete it names that one or a
  // later one. 0: not known, and the file has format 1, which says none of this.
  PlacementVersion placement;
  InodeId home;  // of the file that the block was written for, which may have been copied since
  InodeId file;
  uint64_t file_offset = 0;  // of the block
  std::string wrapped_key;   // of the bytes, when they are encrypted
  bool operator==(const ShardOrigin&) const = default;
};

// What is known of a whole shard; all of it stands in its footer.
struct ShardFacts {
  ShardName name;
  StripeShape shape;
  uint64_t block_length = 0;
  uint64_t shard_length = 0;
  uint32_t checksum = 0;         // as recorded in the block's row
  PlacementVersion placement{};  // as in ShardOrigin
  uint32_t unit_bytes = 0;       // that have a checksum of their own; 0: cells do (format 1)
  uint32_t key_bytes = 0;        // of the wrapped key

  uint64_t cell_count() const { return (shard_length + shape.cell_bytes - 1) / shape.cell_bytes; }
  ChecksumUnits units() const { return {shape.cell_bytes, unit_bytes, shard_length}; }
  uint64_t table_bytes() const { return 4 * units().count(); }
  uint64_t file_bytes() const {
    return shard_length + table_bytes() + key_bytes + kShardFooterBytes;
  }
  // The same shard of the same bytes, however and why ever it was stored.
  bool same_content(const ShardFacts& other) const {
    return name == other.name && shape == other.shape && block_length == other.block_length &&
           checksum == other.checksum;
  }
  bool operator==(const ShardFacts&) const = default;
};

// Bytes of shards, and their plain CRC32C when it is known, whole or by pieces (crc32c_pieces): of
// those that were checked on their way in, or out of a file. It spares whoever comes next a pass
// over them.
struct CheckedBytes {
  Buffer bytes;
  std::optional<uint32_t> crc = std::nullopt;
  std::vector<uint32_t> pieces = {};
};

// Of the bytes of one cell, which begins at `offset` of the shard.
uint32_t cell_checksum(const ShardIdentity& identity, uint64_t offset, ByteView bytes);
// The same, of `length` bytes with this CRC32C.
uint32_t cell_checksum(const ShardIdentity& identity, uint64_t offset, uint32_t crc,
                       uint64_t length);

// The plain CRC32C of bytes that end with a unit, from that of the bytes before the unit and the
// unit's checksum in the table.
uint32_t extend_by_unit(uint32_t crc, const ShardIdentity& identity, ec::ByteRange unit,
                        uint32_t checksum);

// The checksums of the units of one cell, which begins at `offset`, go to `table`; gives that of
// the cell. With the checksums of its pieces, if they are known, its bytes are not read again.
uint32_t add_units(const ShardIdentity& identity, uint64_t offset, ByteView cell,
                   const std::vector<uint32_t>& pieces, std::vector<uint32_t>& table);

// Computes the checksums of a shard, cell by cell. The shard's checksum is one over its identity,
// its cells' checksums and its length: it costs no second pass over the bytes, and proves a table
// of cell checksums right.
class ShardChecksum {
 public:
  explicit ShardChecksum(const ShardIdentity& identity);

  // The next cell's bytes; gives the cell's checksum.
  uint32_t add_cell(ByteView bytes);
  // The next cell by its checksum.
  void add_checksum(uint32_t checksum, uint64_t length);

  const ShardIdentity& identity() const { return identity_; }
  uint64_t length() const { return length_; }
  // Of the shard that ends here.
  uint32_t value() const { return Crc32c(running_).add(length_).value(); }

 private:
  ShardIdentity identity_;
  Crc32c running_;
  uint64_t length_ = 0;
};

// What follows the cells: the table of checksums, one for each unit, then the footer. With a
// placement version among the facts it is of format 2.
std::string encode_tail(ClusterId cluster, const ShardFacts& facts,
                        const std::vector<uint32_t>& checksums, const ShardOrigin& origin = {});

// What a footer of exactly kShardFooterBytes says: whose the file is, with nothing else to go by.
// kCorrupt when it is damaged, kUnsupported for another format.
struct Footer {
  ClusterId cluster;
  ShardFacts facts;
  ShardOrigin origin{};       // without the key
  uint32_t key_checksum = 0;  // of a wrapped key
};
Result<Footer> decode_footer(ByteView footer);
// The same for a file that must be this shard: also kCorrupt when it is another, and errors name
// it.
Result<ShardFacts> decode_footer(ByteView footer, const ShardIdentity& expected);
// The checksums of the units, proved by the shard's checksum; kCorrupt otherwise.
Result<std::vector<uint32_t>> decode_table(ByteView table, ClusterId cluster,
                                           const ShardFacts& facts);

// "00010000000000a3-04-1.shard": block, shard, generation.
std::string file_name(const ShardName& name);
std::optional<ShardName> parse_file_name(std::string_view text);
// A file that is being written: its number tells apart two that will bear the same name.
std::string temporary_name(const ShardName& name, uint64_t number);
// The number, if `text` is such a name.
std::optional<uint64_t> parse_temporary_name(std::string_view text);

// For messages: "shard 4 of block 123 generation 1".
std::string describe(const ShardName& name);

}  // namespace dogfs::chunk
