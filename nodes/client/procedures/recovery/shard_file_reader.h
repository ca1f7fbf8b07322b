#pragma once
// ShardFileReader: reads a shard file directly, without a server.
// It gives the file's footer and its intact cells.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/chunk/shard_file.h"
#include "nodes/client/procedures/recovery/raw_stored_file.h"

namespace dogfs::procedures {

class ShardFileReader {
 public:
  // kIo; kCorrupt or kUnsupported if the file has no valid footer, or its checksums are damaged.
  static Result<ShardFileReader> open(const RawStoredFile& file);

  const chunk::Footer& footer() const { return footer_; }
  // Whether the file name belongs to another shard than the footer describes.
  bool misplaced() const { return misplaced_; }
  // Returns the numbers of the damaged cells, in ascending order.
  Result<std::vector<uint64_t>> damaged_cells();
  // Reads one cell from its beginning. kCorrupt: the bytes do not match their checksums.
  Result<std::string> read_cell(uint64_t cell);

 private:
  explicit ShardFileReader(RawStoredFile file) : file_(std::move(file)) {}
  Result<std::string> read(uint64_t offset, size_t length);
  bool is_intact(uint64_t unit, ByteView bytes) const;

  RawStoredFile file_;
  chunk::Footer footer_;
  std::vector<uint32_t> checksums_;  // one for each checksum unit of the shard
  bool misplaced_ = false;
};

}  // namespace dogfs::procedures
