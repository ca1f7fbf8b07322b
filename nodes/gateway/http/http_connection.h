#pragma once
// HttpConnection: the requests of one client, one after another. Owned by the server's task for it,
// and used by that task alone.

#include <memory>
#include <string>

#include "core/env/env.h"
#include "nodes/gateway/http/http_exchange.h"
#include "nodes/gateway/http/http_server.h"

namespace dogfs::nodes {

class HttpConnection final : public HttpExchange {
 public:
  // The server outlives it.
  HttpConnection(HttpServer& server, Stream stream);
  ~HttpConnection() override;

  // Returns when it is over; the stream is closed then.
  Task<> run();
  // It waits for a client that is idle, or seconds behind a modest rate.
  bool is_slow() const;
  bool holds_memory() const { return memory_ && memory_->bytes() > 0; }
  void close() { stream_.close(); }

  const HttpRequest& request() const override { return request_; }
  Task<Result<void>> answer(HttpResponse response, std::string body) override;
  Task<Result<void>> begin(HttpResponse response, uint64_t length) override;
  Task<Result<void>> write(Buffer bytes) override;
  Task<Result<Buffer>> read(size_t max) override;
  bool answered() const override { return answered_; }

 private:
  struct Parser;  // Beast's, and what was read for it
  class ClientWait;

  Task<bool> serve_next();
  Task<bool> read_header();
  Result<void> take_header();
  Task<Result<void>> refuse(int status, std::string why);
  Task<> prepare_answer();
  Task<Result<void>> tell_to_go_on();
  Task<Result<Buffer>> read_known(size_t max);
  Task<Result<Buffer>> read_chunked(size_t max);
  Result<void> check_rate(uint64_t bytes);
  void moved(uint64_t bytes);
  Task<bool> drop_body();
  Task<Result<void>> send(std::string head, Buffer body);
  void begin_request();
  std::string head_of(const HttpResponse& response, uint64_t length) const;

  Env& env_;
  Stream stream_;
  const HttpBounds& bounds_;
  HttpServer& server_;
  const std::list<HttpConnection*>::iterator place_;
  const std::unique_ptr<Parser> parser_;
  HttpRequest request_;
  bool keeps_ = false;        // the connection goes on behind this request
  bool awaits_word_ = false;  // the client sends the body when it is told to
  uint64_t body_left_ = 0;    // of a body of known length
  bool body_ended_ = false;
  Instant body_began_;
  uint64_t body_bytes_ = 0;
  bool answered_ = false;
  uint64_t answer_left_ = 0;
  std::string head_;  // of an answer that was begun; it goes out with the first bytes
  bool broken_ = false;
  std::optional<MemoryBudget::Share> memory_;  // while the handler runs
  std::optional<Instant> waits_since_;         // for the client
  Duration behind_{};                          // the modest rate
};

}  // namespace dogfs::nodes
