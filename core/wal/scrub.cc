#include "core/wal/scrub.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "core/env/env.h"
#include "core/wal/read_back.h"

namespace dogfs::wal {
namespace {

constexpr size_t kScrubbedPieceBytes = limits::kSnapshotChunkBytes;
constexpr Duration kAfterScrubbedPiece = std::chrono::milliseconds(15);

// Follows the chain of a segment's frames while its bytes arrive. Buffers one frame at most.
class FrameChain {
 public:
  FrameChain(const SegmentIdentity& identity, Lsn until) : identity_(identity), until_(until) {}

  // False: the segment is damaged at offset().
  bool add(std::string_view piece) {
    if (is_complete()) return true;
    pending_ += piece;
    const uint64_t begin = offset_;
    if (offset_ == 0 && !take_header()) return false;
    while (!is_complete()) {
      const auto rest = std::string_view(pending_).substr(offset_ - begin);
      if (rest.size() < kFrameHeaderBytes) break;
      const auto header = decode_frame_header(rest, identity_, offset_);
      if (!header || header->durable != last_) return false;
      const auto payload = rest.substr(kFrameHeaderBytes, header->payload_bytes);
      if (payload.size() < header->payload_bytes) break;
      if (crc32c(as_bytes(payload)) != header->payload_crc) return false;
      if (header->records > 0) last_ = header->last();
      offset_ += kFrameHeaderBytes + payload.size();
    }
    pending_.erase(0, offset_ - begin);
    return true;
  }
  bool is_complete() const { return offset_ > 0 && last_ >= until_; }
  uint64_t offset() const { return offset_; }

 private:
  bool take_header() {
    const auto header = decode_segment_header(as_bytes(pending_), identity_);
    if (!header) return false;
    last_ = header->after;
    offset_ = kSegmentHeaderBytes;
    return true;
  }

  const SegmentIdentity identity_;
  const Lsn until_;
  Lsn last_;
  uint64_t offset_ = 0;
  std::string pending_;  // the bytes from offset_ on
};

}  // namespace

// Reads to the end of the file, because an unreadable sector anywhere keeps the log from opening.
Task<Result<uint64_t>> scrub_segment(Env& env, Options log, Segment segment) {
  const std::string path = segment_path(log, segment.sequence);
  Lsn until;
  for (const auto& [group, last] : segment.last_of_group) until = std::max(until, last);
  CO_TRY(file, co_await env.disk().open(path, OpenMode::kReadDevice));
  FrameChain chain({log.cluster, log.store, segment.sequence}, until);
  uint64_t offset = 0;
  while (offset < limits::kWalSegmentBytes) {
    const auto piece = co_await read_back(*file, offset, kScrubbedPieceBytes);
    if (!piece) co_return fail(piece.error());
    offset += piece->size();
    if (!chain.add(piece->text()) || piece->size() < kScrubbedPieceBytes) break;
    co_await env.sleep(kAfterScrubbedPiece);
  }
  if (chain.is_complete()) co_return offset;
  co_return fail(Code::kCorrupt, "{} is damaged at offset {}", path, chain.offset());
}

Task<Result<uint64_t>> scrub_snapshot(Env& env, SnapshotPlace place, LogIndex index) {
  CO_TRY(file, co_await SnapshotFile::open_on_device(env, std::move(place), index));
  for (uint64_t offset = 0; offset < file->size(); offset += kScrubbedPieceBytes) {
    if (offset > 0) co_await env.sleep(kAfterScrubbedPiece);
    CO_TRY_VOID(co_await file->read(offset, kScrubbedPieceBytes));
  }
  co_return file->size();
}

}  // namespace dogfs::wal
