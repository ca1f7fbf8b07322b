#pragma once
// HttpConnection: the requests of one client, one after another. Owned by the server's task for
// this connection.

#include <memory>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/env/event.h"
#include "core/http/request_head.h"
#include "nodes/gateway/http/eviction.h"
#include "nodes/gateway/http/http_exchange.h"
#include "nodes/gateway/http/http_server.h"

namespace dogfs::nodes {

class HttpConnection final : public HttpExchange {
 public:
  // The server must outlive the connection.
  HttpConnection(HttpServer& server, Stream stream);
  ~HttpConnection() override;

  // Returns after the stream is closed.
  Task<> run();
  ConnectionUsage connection_usage() const;
  // Closes the stream, and interrupts hold() or a wait for memory; run() returns soon after.
  void evict();

  const HttpRequest& request() const override { return request_; }
  Task<Result<void>> answer(HttpResponse response, std::string body) override;
  Task<Result<void>> begin(HttpResponse response, uint64_t length) override;
  bool takes_chunks() const override { return !http_1_0_; }
  Task<Result<void>> begin_chunks(HttpResponse response) override;
  Task<Result<void>> end() override;
  Task<Result<void>> write(Buffer bytes) override { return write_pieces({std::move(bytes)}); }
  Task<Result<void>> write_pieces(std::vector<Buffer> pieces) override;
  Task<Result<Buffer>> read(size_t max) override;
  Task<> hold(Duration time) override;
  Task<Result<size_t>> await_send_space(size_t unsent_max,
                                        std::optional<Duration> patience) override;
  size_t slow_clients() const override;
  bool answered() const override { return answered_; }

 private:
  struct Input;  // the parser, and the bytes that were read for it
  class ClientWait;

  Task<bool> serve_next();
  Task<bool> await_request();
  Task<bool> read_head();
  std::optional<http::HeadRefusal> take_head();
  Task<> refuse(http::HeadRefusal refusal);
  Task<> prepare_answer();
  Task<Result<void>> send_continue();
  Task<Result<Buffer>> read_known(size_t max);
  Task<Result<Buffer>> read_chunked(size_t max);
  Result<void> check_rate(uint64_t bytes);
  void moved(uint64_t bytes);
  Task<bool> drop_body();
  Task<> flush();
  Task<Result<void>> send(std::string head, std::vector<Buffer> body);
  void begin_request(HttpRequest request);
  std::string head_of(const HttpResponse& response, std::optional<uint64_t> length) const;

  Env& env_;
  Stream stream_;
  const HttpBounds& bounds_;
  HttpServer& server_;
  const std::list<HttpConnection*>::iterator place_;
  const std::unique_ptr<Input> input_;
  Tenant tenant_;  // between requests, the tenant of the last request
  HttpRequest request_;
  bool http_1_0_ = false;
  bool keep_alive_ = false;       // another request may follow
  bool awaits_continue_ = false;  // the client sends the body after "100 Continue"
  uint64_t body_left_ = 0;        // unread bytes of a body of known length
  bool body_ended_ = false;
  Instant body_began_;
  uint64_t body_bytes_ = 0;
  bool answered_ = false;
  uint64_t answer_left_ = 0;
  bool sends_chunks_ = false;
  std::string head_;  // unsent response headers; they go out with the first bytes
  bool broken_ = false;
  bool awaits_send_space_ = false;
  uint64_t unflushed_ = 0;  // bytes that the kernel may still have
  Event evicted_;
  std::optional<MemoryBudget::Reservation> memory_;  // reserved while the handler runs
  std::optional<Instant> waits_since_;               // set while waiting for the client
  Duration lag_{};        // how far the client is behind a modest transfer rate
  Duration crawl_lag_{};  // how far the client is behind a barely moving transfer
};

}  // namespace dogfs::nodes
