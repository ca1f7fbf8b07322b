#pragma once
// BlockCheck: an end-to-end check of blocks that are read whole. It compares their SHA-256 with the
// writer's digest in the metadata, in addition to the checksums of cells and frames. Partial reads
// and blocks without a digest are not checked. Owned by one get; hashing runs off the event loop.
// One thread.

#include <memory>
#include <optional>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/sha256.h"
#include "core/env/task.h"

namespace dogfs {
class Env;
}

namespace dogfs::nodes {

// Adds the pieces to the hash. Nobody else may use `sum` until the task ends.
Task<> add_to_sum(Env& env, std::shared_ptr<Sha256> sum, std::vector<Buffer> pieces);

class BlockCheck {
 public:
  // Bytes of a block from an offset on.
  struct Part {
    BlockId block;
    uint64_t block_length = 0;
    std::optional<Sha256Digest> digest;  // the expected digest of the whole block
    uint64_t offset = 0;
    std::vector<Buffer> pieces;
  };
  explicit BlockCheck(Env& env) : env_(env) {}

  // The parts of a block must come in order, and may overlap. The only error is kCorrupt: this part
  // completes the block, and the digest does not match.
  Task<Result<void>> add(Part part);

 private:
  Env& env_;
  BlockId block_;      // the block being hashed; 0: none
  uint64_t next_ = 0;  // the next offset in block_ to hash
  std::shared_ptr<Sha256> sum_;
};

}  // namespace dogfs::nodes
