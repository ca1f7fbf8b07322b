#pragma once
// FileReader: one read of a range of a file. A short range is fetched at once. Of a long range it
// fetches pieces ahead of the sink, ClientOptions::read_ahead bytes of them or two pieces (each a
// stripe at least), and gives them to the sink in order. Made for one read and then thrown away.
// One thread.

#include <memory>
#include <vector>

#include "core/env/event.h"
#include "core/env/task.h"
#include "nodes/client/api/byte_stream.h"
#include "nodes/client/read/block_check.h"
#include "nodes/client/read/file_places.h"

namespace dogfs::nodes {

// The state of reads that continue each other.
struct ReadSeries {
  BlockCheck check;                      // of what is delivered
  std::optional<uint64_t> reached = {};  // the stored offset of the piece that was delivered last
};

class FileReader {
 public:
  // Of the options it uses the range, `progress`, `trace` and `hold`.
  FileReader(ReadPath& path, std::shared_ptr<FilePlaces> places, ByteSink& sink,
             const GetOptions& options, ReadSeries* series = nullptr);

  Task<Result<GetResult>> read();
  // What the sink has taken.
  uint64_t delivered() const { return result_.bytes; }

 private:
  // Bytes of the file that are fetched as a unit: some stripes of a block.
  struct Piece {
    Piece(Env& env, FilePlaces::Extent first, ec::ByteRange range_in_file)
        : extent(std::move(first)), range(range_in_file), done(env) {}
    FilePlaces::Extent extent;
    const ec::ByteRange range;
    std::vector<BlockCheck::Part> parts;  // several if the bytes have moved to several blocks
    uint64_t rebuilt_bytes = 0;
    Result<void> fetched;
    Event done;
  };

  Task<Result<void>> read_blocks();
  Task<> copy(Nursery& children, Result<void>& copied);
  Task<Result<void>> copy_all(Nursery& children);
  Task<> fetch(std::shared_ptr<Piece> piece);
  Task<Result<void>> fetch_parts(Piece& piece);
  Task<Result<FilePlaces::Extent>> find_elsewhere(FilePlaces::Extent extent, uint64_t offset,
                                                  Error error, bool misplaced);
  Result<CellCache::Wanted> wanted(const metadata::LocatedBlock& extent, ec::ByteRange range) const;
  void fetch_ahead(ec::ByteRange range);
  Task<Result<void>> deliver(Piece& piece);

  ReadPath& path_;
  const std::shared_ptr<FilePlaces> places_;
  ByteSink& sink_;
  const GetOptions& options_;
  uint64_t next_offset_;  // of the file; what lies before was asked for
  const uint64_t end_;    // of the range
  ReadSeries own_series_;
  ReadSeries& series_;
  GetResult result_;
};

}  // namespace dogfs::nodes
