#pragma once
// HttpExchange: one request and its answer, as those who answer see them. The request's body is a
// ByteSource, and what they write is the answer's. Owned by the connection; a handler uses it while
// it runs, from one task at a time for each direction.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/env/network.h"
#include "core/http/headers.h"
#include "nodes/client/byte_stream.h"
#include "nodes/gateway/http/memory_budget.h"

namespace dogfs::nodes {

// What is found out about a request while it is served, for metrics, logs and the audit log.
struct RequestNote {
  std::string operation = "other";  // one of few names, never a client's text
  std::string user;
  std::string path;
  std::string detail;
  std::string error;  // its code
  int status = 0;     // 0: it was not answered
};

// The requests for files and objects since the gateway started.
struct RequestTotals {
  uint64_t requests = 0;
  uint64_t errors = 0;
  Duration took{};
};

struct HttpRequest {
  std::string method;
  std::string path;   // as it came, before the question mark
  std::string query;  // likewise, behind it
  http::Headers headers;
  std::optional<uint64_t> length;  // of the body; absent: its end will tell
  Address peer;
  uint64_t number = 0;  // of the connection's server: names the request in logs and answers
  std::shared_ptr<http::Headers> of_answer = std::make_shared<http::Headers>();  // see add_header()
  std::shared_ptr<RequestNote> note = std::make_shared<RequestNote>();
  MemoryBudget::Share* memory = nullptr;  // null: nobody counts
  bool secure = false;                    // it came over TLS

  // False: it has neither Content-Length nor Transfer-Encoding, and `length` is 0.
  bool declares_body() const {
    return headers.has("content-length") || headers.has("transfer-encoding");
  }
  // As the client reached this gateway: "https://host:port".
  std::string origin() const {
    const bool https = secure || headers.get("x-forwarded-proto") == "https";
    return fmt::format("{}://{}", https ? "https" : "http", headers.get("host"));
  }
};

struct HttpResponse {
  int status = 200;
  http::Headers headers;
};

class HttpExchange : public ByteSource, public ByteSink {
 public:
  virtual const HttpRequest& request() const = 0;
  // The answer will have this header too, whoever gives it.
  void add_header(std::string_view name, std::string_view value) {
    request().of_answer->set(name, value);
  }
  // Before the request holds so many bytes; the first read() of a body does it by itself.
  Task<Result<void>> reserve(uint64_t bytes) {
    if (request().memory == nullptr) co_return Result<void>();
    co_return co_await request().memory->reserve(bytes, request().note->user.empty());
  }

  // Answers with all of it. The length is that of `body`, unless the headers say another, as those
  // of HEAD do.
  virtual Task<Result<void>> answer(HttpResponse response, std::string body) = 0;
  // The same in two steps: exactly `length` bytes have to be written then, or the client learns
  // that the answer broke off.
  virtual Task<Result<void>> begin(HttpResponse response, uint64_t length) = 0;
  // An answer was begun.
  virtual bool answered() const = 0;
};

}  // namespace dogfs::nodes
