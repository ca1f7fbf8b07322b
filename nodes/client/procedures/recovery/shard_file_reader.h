#pragma once
// ShardFileReader: a shard file read as it is, with no server: what its footer says, and those of
// its cells that are sound.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/chunk/shard_file.h"
#include "nodes/client/procedures/recovery/stored_file.h"

namespace dogfs::procedures {

class ShardFileReader {
 public:
  // kIo; kCorrupt, kUnsupported: its end is no footer, or its checksums are damaged.
  static Result<ShardFileReader> open(const StoredFile& file);

  const chunk::Footer& footer() const { return footer_; }
  // Its name is another shard's.
  bool misplaced() const { return misplaced_; }
  // By number, in order.
  Result<std::vector<uint64_t>> damaged_cells();
  // Consecutive bytes of one cell, from its beginning. kCorrupt: they are not what was stored.
  Result<std::string> read_cell(uint64_t cell);

 private:
  explicit ShardFileReader(StoredFile file) : file_(std::move(file)) {}
  Result<std::string> read(uint64_t offset, size_t length);
  bool is_sound(uint64_t unit, ByteView bytes) const;

  StoredFile file_;
  chunk::Footer footer_;
  std::vector<uint32_t> checksums_;  // of the units
  bool misplaced_ = false;
};

}  // namespace dogfs::procedures
