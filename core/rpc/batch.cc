#include "core/rpc/batch.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/thread_work.h"

namespace dogfs::rpc {
namespace {

constexpr size_t kCopiedBytesMax = 4 * limits::kKiB;    // a body below this is copied
constexpr size_t kBatchBytes = 64 * limits::kKiB;       // no more frames after this
constexpr size_t kKeptTextBytesMax = 8 * limits::kKiB;  // between batches
constexpr size_t kBodiesPerFrame = 2;

uint32_t ms_left(Instant deadline, Instant now) {
  if (deadline == kNever) return 0;
  // At least 1: what is written must not look as if it had no deadline.
  return static_cast<uint32_t>(
      std::clamp<int64_t>(to_ms(deadline - now), 1, to_ms(limits::kCallDeadlineMax)));
}

}  // namespace

void Batch::add_body(const Buffer& body) {
  if (body.size() > kCopiedBytesMax) return large_.push_back({text_.size(), body});
  text_ += body.text();
  copied_bytes_ += body.size();
  thread_work.copied_bytes += body.size();
}

void Batch::add(const Outgoing& frame, Instant now) {
  FrameHeader header = frame.header;
  if (header.type != FrameType::kResponse) header.deadline_ms = ms_left(frame.deadline, now);
  header.body_crc = body_crc(frame.message.view(), frame.bulk.view(), frame.bulk_crc);
  const HeaderBytes bytes = encode_header(header);
  text_ += as_text(bytes);
  add_body(frame.message);
  add_body(frame.bulk);
  ++frames_;
  bytes_ += bytes.size() + frame.message.size() + frame.bulk.size();
}

// Text may stand before each large body, and behind the last.
bool Batch::full() const {
  return bytes_ >= kBatchBytes || 2 * (large_.size() + kBodiesPerFrame) + 1 > unsent_.size();
}

std::span<const asio::const_buffer> Batch::unsent() {
  size_t count = 0;
  size_t skipped = sent_;
  const auto gather = [&](std::string_view piece) {
    if (piece.size() > skipped) unsent_[count++] = asio::buffer(piece.substr(skipped));
    skipped -= std::min(skipped, piece.size());
  };
  const std::string_view text = text_;
  size_t from = 0;
  for (const LargeBody& body : large_) {
    gather(text.substr(from, body.text_before - from));
    gather(body.bytes.text());
    from = body.text_before;
  }
  gather(text.substr(from));
  return std::span(unsent_).first(count);
}

void Batch::clear() {
  text_.clear();
  if (text_.capacity() > kKeptTextBytesMax) text_.shrink_to_fit();
  large_.clear();
  frames_ = bytes_ = sent_ = copied_bytes_ = 0;
}

}  // namespace dogfs::rpc
