#pragma once
// FileWriter: the blocks of one upload. It cuts the source into blocks, writes them (one being
// filled while the one before becomes durable) and commits each in order. Made for one write() and
// then thrown away. One thread.
//
// The bytes of blocks that are not committed are kept, at most ClientOptions::write_memory of them.
// When a block cannot be written to enough servers, the writer goes back to it: this block and the
// one behind it are placed anew and written again. A shard whose server is merely late goes to a
// spare server, from the same bytes. The leader may answer with stand-in replicas
// (core/placement/stand_in.h), so the blocks of a file can differ in their format.
//
// Where blocks are known by their content, each is gathered whole, and sent only when the metadata
// says that it is not there already. One that is too large to be kept is sent in any case.

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/sha256.h"
#include "core/env/task.h"
#include "nodes/client/put/put_source.h"
#include "nodes/client/put/store_options.h"
#include "nodes/transport/block_writer.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

struct WrittenBlocks {
  uint64_t bytes = 0;  // as they are stored
  uint64_t deduplicated_bytes = 0;
  uint32_t below_full_width = 0;
};

class FileWriter {
 public:
  // All four outlive the writer.
  FileWriter(const PutParts& parts, PutSource& source, const StoreOptions& options,
             const metadata::UploadStarted& upload);
  ~FileWriter();

  // Commits all bytes of the source. The caller keeps the lease, and abandons it after an error.
  Task<Result<WrittenBlocks>> write();

 private:
  // A block that is not committed.
  struct Block {
    std::shared_ptr<BlockWriter> writer;
    std::vector<Buffer> batches;  // what was written, to write it again
    uint64_t length = 0;
    std::shared_ptr<Sha256> sum;  // of what was written, if its digest is wanted
    bool ended = false;
    bool kept = true;  // false: too large to be kept, so it cannot be written again
    std::optional<metadata::PlacedBlock> spares;  // of its late shards
  };

  Result<void> choose_format(const placement::Policy& policy);
  Task<> store(Nursery& children, Result<void>& stored);
  Task<Result<void>> store_all(Nursery& children);
  bool asks_first() const;
  Task<Result<void>> store_unknown(Nursery& children);
  Task<Result<void>> gather(Nursery& children);
  Task<Result<bool>> gather_block(Nursery& children);
  Task<Result<void>> settle_all(Nursery& children);
  Task<Result<void>> use_known();
  Task<Result<void>> commit_block(metadata::CommitBlocks commit);
  Task<Result<void>> send_gathered(Nursery& children);
  std::shared_ptr<Sha256> new_sum() const;

  Task<Result<void>> add(Nursery& children, Buffer batch);
  std::shared_ptr<BlockWriter> make_writer(metadata::PlacedBlock placed);
  ShardSender::Parts sender_parts() const;
  Task<std::vector<uint32_t>> move_late_shards(BlockId id, std::vector<uint32_t> late, bool needed);
  Task<Result<void>> write_to_spares(Nursery& children, metadata::CommittedBlock& settled);
  Task<Result<void>> open_block(Nursery& children);
  Task<Result<void>> allocate();
  Task<Result<std::vector<metadata::PlacedBlock>>> place(uint64_t file_offset,
                                                         std::vector<uint64_t> lengths);
  Task<Result<void>> settle_oldest(Nursery& children);
  Task<Result<void>> write_again(Nursery& children, Error why);
  Task<bool> await_space();
  Task<Result<void>> place_again(Nursery& children);
  Task<Result<void>> rewrite();
  void keep(Block& block, Buffer batch);
  void end_block(Block& block);
  std::vector<uint64_t> lengths_to_allocate();
  uint64_t end_of_blocks() const;
  size_t write_memory() const {
    return options_.write_memory.value_or(parts_.options.write_memory);
  }

  const PutParts& parts_;
  PutSource& source_;
  const StoreOptions& options_;  // its size counts stored bytes
  const metadata::UploadStarted& upload_;
  BlockFormat format_;                        // of the latest allocation
  size_t batch_bytes_ = 0;                    // whole stripes
  std::deque<Block> blocks_;                  // not committed, by offset
  std::deque<Block> gathered_;                // behind those, without a writer: to be asked for
  std::deque<metadata::PlacedBlock> placed_;  // allocated ahead, behind blocks_
  size_t allocated_at_once_ = 0;              // grows with the file
  size_t asked_at_once_ = 1;                  // grows while blocks are known
  size_t kept_bytes_ = 0;
  uint64_t committed_bytes_ = 0;
  uint64_t deduplicated_bytes_ = 0;
  uint32_t below_full_width_ = 0;
  int attempts_ = 0;     // since the last commit
  int space_waits_ = 0;  // likewise
};

}  // namespace dogfs::nodes
