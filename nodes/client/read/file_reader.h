#pragma once
// FileReader: one read of a range of plain bytes, of any file. It walks the file's pieces, fetches
// their stored bytes in parts, checks and decrypts them, and gives them to the sink in order. A
// single part is fetched at once. Several are fetched ahead of the sink: ClientOptions::read_ahead
// bytes, or two parts; more while the read is fast or its link is long. When a part has moved, the
// walk begins again at the first byte that the sink lacks. Made for one read and then thrown away.
// One thread.

#include <memory>
#include <optional>

#include "core/env/event.h"
#include "core/env/task.h"
#include "nodes/client/api/byte_stream.h"
#include "nodes/client/read/block_check.h"
#include "nodes/client/read/file_places.h"
#include "nodes/client/read/frame_decrypter.h"
#include "nodes/client/read/paced_sink.h"

namespace dogfs::nodes {

// The state of reads that continue each other.
struct ReadSeries {
  BlockCheck check;                      // of what is delivered
  std::optional<uint64_t> reached = {};  // the stored offset of the part that was delivered last
  bool more_at_hand = false;  // if the sink's present write succeeds, another follows at once
  PacedSink* sink = nullptr;  // which accounts for the memory of these reads
};

class FileReader {
 public:
  // Of the options it uses the range, `progress`, `trace`, `hold` and `customer_key`.
  FileReader(ReadPath& path, std::shared_ptr<FilePlaces> places, ByteSink& sink,
             const GetOptions& options, ReadSeries* series = nullptr);

  // Errors as of Client::get().
  Task<Result<GetResult>> read();
  // What the sink has taken.
  uint64_t delivered() const { return result_.bytes; }

 private:
  // What a walk has left: stored bytes of its present piece, and plain bytes behind that piece.
  struct Walk {
    ec::ByteRange plain;
    FilePlaces::Piece piece = {};
    ec::ByteRange stored = {};
    bool fast = false;  // its parts may be twice as long
    bool ended() const { return plain.empty() && stored.empty(); }
  };
  // Stored bytes that are fetched as a unit: some stripes of a block, inline bytes, or zeros.
  struct Part {
    FilePlaces::Piece piece;
    ec::ByteRange stored;
    FilePlaces::Extent extent = {};  // null: no block has the bytes
    std::shared_ptr<BlockReader> reader = {};
    Result<BlockBytes> bytes = {};
    bool has_moved = false;  // the leader has named other addresses since `extent`
  };
  struct PartAhead {
    PartAhead(Env& env, Part planned) : part(std::move(planned)), fetched(env) {}
    Part part;
    Event fetched;
  };

  std::optional<Part> next_part(Walk& walk) const;
  Result<CellCache::Wanted> wanted(const Part& part) const;
  void fetch_ahead(ec::ByteRange range);
  void follow_stream();
  void locate_ahead(ec::ByteRange range);
  uint64_t widened(uint64_t window);
  Task<> copy_pinned();
  Task<> copy();
  Task<> copy_ahead(Nursery& children);
  Task<> fetch(Part& part);
  Task<> fetch(std::shared_ptr<PartAhead> ahead);
  bool has_new_addresses(const Part& part);
  Task<Result<void>> find_elsewhere(Part failed);
  FilePlaces::FailedPosition spot_of(const Part& part) const;
  Result<Buffer> decrypt(const FilePiece& piece, Buffer stored);
  Task<Result<void>> deliver(Part& part);
  Task<Result<void>> check_digest(Part& part);

  ReadPath& path_;
  const std::shared_ptr<FilePlaces> places_;
  ByteSink& sink_;
  const GetOptions& options_;
  ec::ByteRange rest_;  // the plain bytes that the sink lacks
  ReadSeries own_series_;
  ReadSeries& series_;
  std::optional<FrameDecrypter> decrypter_;  // of the piece that is being delivered
  Result<void> outcome_;                     // of the last walk
  std::optional<Part> failed_;               // the part that ended that walk
  int relocations_ = 0;                      // both since the last delivery
  int denials_ = 0;
  GetResult result_;
};

// A FileReader's read. `delivered`: the bytes that the sink has taken, also after an error.
Task<Result<GetResult>> read_plain_bytes(ReadPath& path, std::shared_ptr<FilePlaces> places,
                                         ByteSink& sink, GetOptions options, uint64_t& delivered,
                                         ReadSeries* series = nullptr);

}  // namespace dogfs::nodes
