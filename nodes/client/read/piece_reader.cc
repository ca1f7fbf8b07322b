#include "nodes/client/read/piece_reader.h"

#include <deque>

#include "core/encryption/frames.h"
#include "core/env/compute.h"
#include "nodes/client/api/piece_queue.h"
#include "nodes/client/lease/file_pin.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kPartBytes = 2 * limits::kMiB;
constexpr size_t kPartsAheadMax = 64;
constexpr int kPieceAttemptsMax = 4;
constexpr int kPieceDenialsMax = 8;

ec::ByteRange first_part(const KnownPiece& piece, uint64_t offset, uint64_t end) {
  return {offset, std::min({end - offset, piece.end() - offset, kPartBytes})};
}

// The stored bytes of the piece that hold a range of the file: whole frames, if it is encrypted.
ec::ByteRange stored_part(const KnownPiece& piece, ec::ByteRange range) {
  const uint64_t offset = range.offset - piece.offset;
  if (!piece.sealed) return {offset, range.length};
  metadata::SegmentSlice slice{.start = piece.sealed->start + offset,
                               .written = piece.sealed->written};
  const uint64_t begin = std::max(slice.stored_begin(), metadata::kSegmentHeaderBytes);
  return {begin - piece.sealed->stored_begin(), slice.stored_end(range.length) - begin};
}

Task<Result<Buffer>> decrypt_part(Env& env, KnownPieces::Piece piece, ec::ByteRange range,
                                  std::vector<Buffer> stored) {
  const auto key = crypto::key_from(piece->data_key);
  if (!key) co_return fail(Code::kCorrupt, "the metadata server sent no key for the file");
  const uint64_t start = piece->sealed->start + (range.offset - piece->offset);
  const encryption::FrameRun run{.first = start / metadata::kPlainFrameBytes,
                                 .ends = metadata::frame_count(start + range.length) ==
                                         metadata::frame_count(piece->sealed->written)};
  auto open = [key = *key, run, stored = std::move(stored)] {
    return encryption::open_frames(key, run, stored);
  };
  Result<Buffer> plain;
  if (range.length < kOffloadedCipherBytesMin)
    plain = open();
  else
    plain = co_await offload(env, range.length, std::move(open));
  if (!plain) co_return fail(plain.error().in("the file is damaged"));
  co_return plain->slice(start % metadata::kPlainFrameBytes, range.length);
}

}  // namespace

PieceReader::PieceReader(ReadPath& path, std::shared_ptr<FilePlaces> places, ByteSink& sink,
                         const GetOptions& options)
    : path_(path),
      places_(std::move(places)),
      sink_(sink),
      options_(options),
      next_offset_(std::min(options.offset, places_->length())),
      end_(next_offset_ + std::min(options.length, places_->length() - next_offset_)),
      result_{.position = places_->position()} {}

Task<Result<GetResult>> PieceReader::read() {
  if (next_offset_ == end_) co_return result_;
  if (end_ - next_offset_ <= kPartBytes && end_ < places_->length())
    fetch_ahead(path_.readahead.after(places_->file().file, {next_offset_, end_ - next_offset_}));
  FilePin hold(path_.leases(places_->session()), places_->hold_request());
  if (options_.hold && places_->incomplete()) CO_TRY_VOID(co_await hold.try_to_take());
  Result<void> copied;
  co_await nursery(path_.env, [&](Nursery& children) {
    if (options_.hold) children.spawn(hold.keep());
    return copy(children, copied);
  });
  co_await hold.release();
  CO_TRY_VOID(copied);
  co_return result_;
}

Task<> PieceReader::copy(Nursery& children, Result<void>& copied) {
  copied = co_await copy_all(children);
}

Task<Result<void>> PieceReader::copy_all(Nursery& children) {
  std::deque<std::shared_ptr<Part>> parts;  // asked for and not delivered
  uint64_t bytes_ahead = 0;
  while (next_offset_ < end_ || !parts.empty()) {
    while (next_offset_ < end_ && parts.size() < kPartsAheadMax &&
           (parts.size() < 2 || bytes_ahead < path_.options.read_ahead)) {
      CO_TRY(piece, co_await places_->find_piece({next_offset_, end_ - next_offset_}));
      const ec::ByteRange range = first_part(*piece, next_offset_, end_);
      parts.push_back(std::make_shared<Part>(path_.env, range));
      children.spawn(fetch(parts.back(), std::move(piece)));
      next_offset_ += range.length;
      bytes_ahead += range.length;
    }
    Part& part = *parts.front();
    co_await part.done.wait();
    CO_TRY_VOID(part.fetched);
    for (Buffer& bytes : part.bytes) {
      result_.bytes += bytes.size();
      CO_TRY_VOID(co_await sink_.write(std::move(bytes)));
    }
    if (options_.progress) options_.progress(result_.bytes);
    bytes_ahead -= part.range.length;
    parts.pop_front();
  }
  co_return Result<void>();
}

Task<> PieceReader::fetch(std::shared_ptr<Part> part, KnownPieces::Piece piece) {
  part->fetched = co_await fetch_all(*part, std::move(piece));
  part->done.set();
}

// After a failure the leader is asked again: the capabilities may have expired, or repair,
// compaction or a merge may have moved the bytes.
Task<Result<void>> PieceReader::fetch_all(Part& part, KnownPieces::Piece piece) {
  int failures = 0;
  int denials = 0;
  for (uint64_t offset = part.range.offset; offset < part.range.end();) {
    const ec::ByteRange rest{offset, part.range.end() - offset};
    if (offset >= piece->end()) {
      CO_TRY(next, co_await places_->find_piece(rest));
      piece = std::move(next);
    }
    const ec::ByteRange range = first_part(*piece, offset, rest.end());
    auto bytes = co_await fetch_from(piece, range);
    if (bytes) {
      std::ranges::move(*bytes, std::back_inserter(part.bytes));
      offset += range.length;
      continue;
    }
    const bool denied = bytes.error().is(Code::kDenied);
    if (denied ? ++denials > kPieceDenialsMax : ++failures == kPieceAttemptsMax)
      co_return fail(std::move(bytes).error());
    CO_TRY(moved, co_await places_->relocate_piece(piece, rest));
    if (moved) {
      piece = std::move(moved);
      continue;
    }
    if (!denied) co_return fail(std::move(bytes).error());
    // The leader has no other capabilities, so it is the server that is at fault.
    CO_TRY(reads, wanted(*piece, stored_part(*piece, range)));
    for (const CellCache::Wanted& one : reads) one.reader->accept_refusals();
  }
  co_return Result<void>();
}

Task<Result<std::vector<Buffer>>> PieceReader::fetch_from(KnownPieces::Piece piece,
                                                          ec::ByteRange range) {
  if (piece->is_hole()) co_return std::vector{MutableBuffer::zeroed(range.length).freeze()};
  const ec::ByteRange stored = stored_part(*piece, range);
  std::vector<Buffer> bytes;
  if (!piece->content.empty())
    bytes = {Buffer::copy(std::string_view(piece->content).substr(stored.offset, stored.length))};
  CO_TRY(reads, wanted(*piece, stored));
  for (CellCache::Wanted& one : reads) {
    CO_TRY(read, co_await path_.cache.read(std::move(one)));
    result_.rebuilt_bytes += std::min(read.rebuilt_bytes, range.length);
    std::ranges::move(read.pieces, std::back_inserter(bytes));
  }
  if (!piece->sealed) co_return bytes;
  CO_TRY(plain, co_await decrypt_part(path_.env, std::move(piece), range, std::move(bytes)));
  co_return std::vector{std::move(plain)};
}

Result<std::vector<CellCache::Wanted>> PieceReader::wanted(const KnownPiece& piece,
                                                           ec::ByteRange stored) const {
  std::vector<CellCache::Wanted> out;
  uint64_t offset = 0;
  for (const metadata::LocatedBlock& block : piece.stored) {
    const uint64_t begin = std::max(offset, stored.offset);
    const uint64_t end = std::min(offset + block.length, stored.end());
    if (begin < end) {
      TRY(reader, path_.readers.of(block));
      const uint64_t in_block = block.block_offset + (begin - offset);
      out.push_back({{block.block, block.generation, in_block},
                     std::move(reader),
                     {in_block, end - begin},
                     options_.trace});
    }
    offset += block.length;
  }
  return out;
}

// Only in pieces that are known.
void PieceReader::fetch_ahead(ec::ByteRange range) {
  for (uint64_t offset = range.offset; offset < range.end();) {
    const auto piece = places_->known_piece(offset);
    if (!piece) return;
    const ec::ByteRange part = first_part(*piece, offset, range.end());
    offset = part.end();
    auto reads = wanted(*piece, stored_part(*piece, part));
    if (!reads) return;
    for (CellCache::Wanted& one : *reads)
      if (auto task = path_.cache.fetch_ahead(std::move(one)))
        path_.in_background(*std::move(task));
  }
}

}  // namespace dogfs::nodes
