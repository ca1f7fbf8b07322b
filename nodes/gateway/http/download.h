#pragma once
// Download: sends the bytes of files at the pace of the client. A fast client gets a stream, with
// bytes fetched ahead. Any other client gets short rounds of the bytes that its socket can take,
// and holds no memory between them. The answer begins with the first bytes, so until then an error
// can be answered instead. Owned by a handler, for one answer.

#include <vector>

#include "nodes/client/read/paced_sink.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

class Download final : public PacedSink {
 public:
  struct Answer {
    HttpResponse response;
    uint64_t length = 0;
    uint64_t kept_memory = 0;  // reserved bytes that the handler still needs for itself
    bool chunked = false;      // `length` is an estimate, and the handler calls HttpExchange::end()
  };
  // The request must already have a reservation in the memory budget.
  Download(Env& env, HttpExchange& exchange, Answer answer);
  ~Download() override { memory_.set_yielding(false); }
  Download(const Download&) = delete;
  Download& operator=(const Download&) = delete;

  // kClosed: the client is gone; kUnavailable, only before the answer has begun: no memory.
  Task<Result<uint64_t>> next_round(ec::ByteRange rest) override;
  bool lend_memory(uint64_t bytes) override { return streams_ && memory_.borrow(bytes); }
  Task<Result<void>> offer(PieceQueue& bytes) override;
  Task<Result<void>> take_all(Buffer bytes) override { return send({std::move(bytes)}); }
  // Sends a few bytes that go between files, always in full.
  Task<Result<void>> write(Buffer bytes);

 private:
  bool begin_stream();
  uint64_t round_length(ec::ByteRange rest) const;
  Task<Result<void>> reserve(uint64_t bytes);
  Task<Result<void>> await_send_space(std::optional<Duration> patience);
  Task<Result<void>> send(std::vector<Buffer> pieces);

  Env& env_;
  HttpExchange& exchange_;
  MemoryBudget::Reservation& memory_;
  const Answer answer_;
  const uint64_t kept_;
  size_t window_;        // the unsent bytes that the kernel may keep; follows the client's pace
  size_t room_ = 0;      // bytes that the socket takes without waiting
  uint64_t sent_ = 0;    // bytes sent since the window was last adjusted
  Duration waited_{};    // time waited for the client since that adjustment
  Duration patience_{};  // how long to wait for the client before dropping fetched bytes
  bool streams_ = false;
  std::optional<Instant> first_offer_;  // when this round first offered bytes
};

}  // namespace dogfs::nodes
