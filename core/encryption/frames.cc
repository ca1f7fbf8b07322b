#include "core/encryption/frames.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/thread_work.h"
#include "core/crypto/aead.h"

namespace dogfs::encryption {
namespace {

using metadata::kFrameTagBytes;
using metadata::kPlainFrameBytes;
using metadata::kStoredFrameBytes;

static_assert(kFrameTagBytes == crypto::kTagBytes && metadata::kDataKeyBytes == crypto::kKeyBytes);
static_assert(SegmentHeader::kMagic.size() + 2 * sizeof(uint32_t) + metadata::kKeySeedBytes ==
              metadata::kSegmentHeaderBytes);

// Hands out the bytes of several pieces. Only a range that spans pieces is copied.
class PieceReader {
 public:
  explicit PieceReader(std::span<const Buffer> pieces) : pieces_(pieces) {
    for (const Buffer& piece : pieces) left_ += piece.size();
  }
  size_t left() const { return left_; }

  // The returned view is valid until the next call.
  std::string_view next(size_t most) {
    const size_t size = std::min(most, left_);
    left_ -= size;
    const std::string_view whole = from_piece(size);
    if (whole.size() == size) return whole;
    thread_work.copied_bytes += size;
    joined_ = whole;
    while (joined_.size() < size) joined_ += from_piece(size - joined_.size());
    return joined_;
  }

 private:
  std::string_view from_piece(size_t most) {
    const std::string_view bytes = pieces_.front().text().substr(used_, most);
    used_ += bytes.size();
    if (used_ < pieces_.front().size()) return bytes;
    pieces_ = pieces_.subspan(1);
    used_ = 0;
    return bytes;
  }

  std::span<const Buffer> pieces_;
  size_t used_ = 0;  // bytes consumed from the first piece
  size_t left_ = 0;
  std::string joined_;
};

// Each key encrypts one segment, so the frame's number never repeats under it.
crypto::Nonce nonce_of(uint64_t frame, bool last) {
  crypto::Nonce nonce{};
  for (size_t i = 0; i < sizeof(frame); ++i) nonce[10 - i] = static_cast<uint8_t>(frame >> (8 * i));
  nonce[11] = last ? 1 : 0;
  return nonce;
}

}  // namespace

std::string encode_header(const SegmentHeader& header) {
  Encoder out;
  out.raw(SegmentHeader::kMagic).u32(header.length).u32(header.key.ring_key).raw(header.key.seed);
  return std::move(out).take();
}

std::optional<SegmentHeader> parse_header(std::string_view bytes) {
  if (bytes.size() < metadata::kSegmentHeaderBytes || !bytes.starts_with(SegmentHeader::kMagic))
    return std::nullopt;
  Decoder in(bytes.substr(SegmentHeader::kMagic.size()));
  SegmentHeader header;
  header.length = in.u32();
  header.key.ring_key = in.u32();
  header.key.seed = in.raw(metadata::kKeySeedBytes);
  return header;
}

Buffer seal_frames(const crypto::Key& key, FrameRun run, std::span<const Buffer> pieces,
                   std::string_view prefix) {
  PieceReader in(pieces);
  CHECK(run.ends || in.left() % kPlainFrameBytes == 0, "{} bytes are no whole frames", in.left());
  MutableBuffer out(prefix.size() + in.left() + metadata::frame_count(in.left()) * kFrameTagBytes);
  uint8_t* at = std::ranges::copy(as_bytes(prefix), out.data()).out;
  crypto::Aead cipher(key);
  for (uint64_t frame = run.first; in.left() > 0; ++frame) {
    const std::string_view plain = in.next(kPlainFrameBytes);
    cipher.seal(nonce_of(frame, run.ends && in.left() == 0), {}, plain, at);
    at += plain.size() + kFrameTagBytes;
  }
  return std::move(out).freeze();
}

Result<Buffer> open_frames(const crypto::Key& key, FrameRun run, std::span<const Buffer> pieces) {
  PieceReader in(pieces);
  MutableBuffer out(in.left());
  size_t size = 0;
  crypto::Aead cipher(key);
  for (uint64_t frame = run.first; in.left() > 0; ++frame) {
    const std::string_view sealed = in.next(kStoredFrameBytes);
    const crypto::Nonce nonce = nonce_of(frame, run.ends && in.left() == 0);
    if (sealed.size() <= kFrameTagBytes || !cipher.open(nonce, {}, sealed, out.data() + size))
      return fail(Code::kCorrupt, "encrypted frame {} is not what was written", frame);
    size += sealed.size() - kFrameTagBytes;
  }
  out.truncate(size);
  return std::move(out).freeze();
}

}  // namespace dogfs::encryption
