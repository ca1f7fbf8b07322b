#include "nodes/gateway/http/download.h"

#include <algorithm>

namespace dogfs::nodes {
namespace {

// The least that a download fetches at once: checksums and encryption work on units of this size.
constexpr uint64_t kRoundUnit = 32 * limits::kKiB;
constexpr uint64_t kRoundBytesMax = limits::kMiB;
// The most bytes per socket write. Gathering saves short packets and client wake-ups, but longer
// writes would keep other connections waiting.
constexpr size_t kGatheredBytesMax = limits::kMiB;
// An answer up to this length is fetched at once.
constexpr uint64_t kShortAnswerMax = 2 * limits::kMiB;

// The window doubles when the client takes two windows within kDownloadPatience, and halves for
// each kWindowHalvesAfter that it takes instead. With the widest window the client counts as fast.
constexpr size_t kSendWindowMin = 128 * limits::kKiB;
constexpr size_t kSendWindowFirst = 256 * limits::kKiB;
constexpr size_t kSendWindowMax = 4 * limits::kMiB;
constexpr Duration kDownloadPatience = 400ms;
constexpr Duration kWindowHalvesAfter = 2s;
// After this time, a streaming download yields its memory to waiting requests.
constexpr Duration kStreamTurn = 500ms;
// Up to this size, memory is not counted in the budget, just like a request's headers.
constexpr uint64_t kUncountedBytesMax = 16 * limits::kKiB;

}  // namespace

Download::Download(Env& env, HttpExchange& exchange, Answer answer)
    : env_(env),
      exchange_(exchange),
      memory_(*exchange.request().memory),
      answer_(std::move(answer)),
      kept_(answer_.kept_memory > kUncountedBytesMax ? answer_.kept_memory : 0),
      window_(answer_.length <= kShortAnswerMax ? kSendWindowMax : kSendWindowFirst) {
  memory_.assign(exchange.request().tenant());
  memory_.set_yielding(kept_ == 0);
}

Task<Result<uint64_t>> Download::next_round(ec::ByteRange rest) {
  memory_.shrink(kept_);
  if (answer_.length <= kRoundUnit)
    room_ = answer_.length;  // too short to query the socket
  else
    CO_TRY_VOID(co_await await_send_space(std::nullopt));
  streams_ = rest.length > kShortAnswerMax && begin_stream();
  const uint64_t length = streams_ ? rest.length : round_length(rest);
  // Long downloads reserve memory for a full-sized fetch, even for a short one. That limits
  // concurrent fetches: hundreds would queue at the chunk servers, and time out there.
  const uint64_t least = answer_.length > kShortAnswerMax ? kRoundBytesMax : 0;
  if (!streams_) CO_TRY_VOID(co_await reserve(kept_ + 2 * std::max(length, least)));
  // A round that was shortened to fit the socket must not hold its memory waiting for the client.
  patience_ = streams_ || length > std::max<uint64_t>(room_, kRoundUnit) ? kDownloadPatience : 0s;
  first_offer_.reset();
  co_return length;
}

// Whether to prefetch for this client. A new client is presumed fast while memory is ample, unless
// many others are slow: the prefetched bytes would then mostly be wasted.
bool Download::begin_stream() {
  constexpr size_t kSlowCrowd = 16;
  if (!exchange_.answered())
    return exchange_.slow_clients() < kSlowCrowd && memory_.borrow(kDownloadMemory);
  return window_ == kSendWindowMax && memory_.try_reserve(kept_ + kDownloadMemory);
}

uint64_t Download::round_length(ec::ByteRange rest) const {
  if (!exchange_.answered() && rest.length <= kShortAnswerMax) return rest.length;
  const uint64_t length = std::clamp<uint64_t>(room_, kRoundUnit, kRoundBytesMax);
  return rest.length <= length ? rest.length : length - (rest.offset + length) % kRoundUnit;
}

// Reserves memory. A response that has begun cannot become an error, so it waits without a limit.
Task<Result<void>> Download::reserve(uint64_t bytes) {
  for (;;) {
    auto reserved = co_await memory_.reserve(bytes);
    if (reserved || !exchange_.answered()) co_return reserved;
    if (memory_.cancelled())
      co_return fail(Code::kClosed, "the connection was closed to make room");
  }
}

Task<Result<void>> Download::offer(PieceQueue& bytes) {
  if (!first_offer_) first_offer_ = env_.now();
  while (const size_t left = bytes.size()) {
    if (streams_ && memory_.others_wait() && env_.now() - *first_offer_ >= kStreamTurn) break;
    if (room_ < std::min<size_t>(left, kRoundUnit))
      CO_TRY_VOID(co_await await_send_space(patience_));
    if (room_ == 0) break;
    const size_t length = std::min({room_, left, kGatheredBytesMax});
    const bool cut = length > 1 && env_.buggify("a download ends its round early");
    CO_TRY_VOID(co_await send(bytes.take(cut ? length / 2 : length)));
    if (cut) break;
  }
  co_return Result<void>();
}

Task<Result<void>> Download::write(Buffer bytes) {
  memory_.shrink(kept_);
  return send({std::move(bytes)});
}

Task<Result<void>> Download::await_send_space(std::optional<Duration> patience) {
  const Instant began = env_.now();
  CO_TRY(room, co_await exchange_.await_send_space(window_, patience));
  room_ = room;
  const Duration waited = env_.now() - began;
  patience_ -= std::min(patience_, waited);
  for (waited_ += waited; waited_ >= kWindowHalvesAfter; waited_ -= kWindowHalvesAfter) {
    window_ = std::max(window_ / 2, kSendWindowMin);
    sent_ = 0;
  }
  if (room == 0) window_ = std::min(window_, kSendWindowMax / 2);
  co_return Result<void>();
}

Task<Result<void>> Download::send(std::vector<Buffer> pieces) {
  if (!exchange_.answered())
    CO_TRY_VOID(co_await (answer_.chunked ? exchange_.begin_chunks(answer_.response)
                                          : exchange_.begin(answer_.response, answer_.length)));
  for (const Buffer& piece : pieces) {
    room_ -= std::min(room_, piece.size());
    sent_ += piece.size();
  }
  if (sent_ >= 2 * window_) {
    if (waited_ < kDownloadPatience) window_ = std::min(2 * window_, kSendWindowMax);
    sent_ = 0;
    waited_ = {};
    if (streams_) patience_ = kDownloadPatience;
  }
  co_return co_await exchange_.write_pieces(std::move(pieces));
}

}  // namespace dogfs::nodes
