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

namespace dogfs::nodes {

struct HttpRequest {
  std::string method;
  std::string path;   // as it came, before the question mark
  std::string query;  // likewise, behind it
  http::Headers headers;
  std::optional<uint64_t> length;  // of the body; absent: its end will tell
  Address peer;
  uint64_t number = 0;  // of the connection's server: names the request in logs and answers
  std::shared_ptr<http::Headers> of_answer = std::make_shared<http::Headers>();  // see add_header()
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
    request().of_answer->add(name, value);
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
