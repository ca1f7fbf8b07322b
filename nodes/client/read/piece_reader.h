#pragma once
// PieceReader: one read of a range of a file that was written in place. Each piece is a hole, bytes
// of the answer, or bytes of blocks, and has its own key if it is encrypted. Like a FileReader it
// fetches ahead of the sink, and gives the bytes in order. Made for one read; one thread.

#include <memory>
#include <vector>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "nodes/client/api/byte_stream.h"
#include "nodes/client/read/file_places.h"
#include "nodes/client/read/read_path.h"

namespace dogfs::nodes {

class PieceReader {
 public:
  // Of the options it uses the range, `progress`, `trace` and `hold`.
  PieceReader(ReadPath& path, std::shared_ptr<FilePlaces> places, ByteSink& sink,
              const GetOptions& options);

  Task<Result<GetResult>> read();
  uint64_t delivered() const { return result_.bytes; }

 private:
  // Plain bytes that are fetched as a unit.
  struct Part {
    Part(Env& env, ec::ByteRange in_file) : range(in_file), done(env) {}
    const ec::ByteRange range;
    std::vector<Buffer> bytes;
    Result<void> fetched;
    Event done;
  };

  Task<> copy(Nursery& children, Result<void>& copied);
  Task<Result<void>> copy_all(Nursery& children);
  Task<> fetch(std::shared_ptr<Part> part, KnownPieces::Piece piece);
  Task<Result<void>> fetch_all(Part& part, KnownPieces::Piece piece);
  Task<Result<std::vector<Buffer>>> fetch_from(KnownPieces::Piece piece, ec::ByteRange range);
  Result<std::vector<CellCache::Wanted>> wanted(const KnownPiece& piece,
                                                ec::ByteRange stored) const;
  void fetch_ahead(ec::ByteRange range);

  ReadPath& path_;
  const std::shared_ptr<FilePlaces> places_;
  ByteSink& sink_;
  const GetOptions& options_;
  uint64_t next_offset_;  // what lies before was asked for
  const uint64_t end_;
  GetResult result_;
};

}  // namespace dogfs::nodes
