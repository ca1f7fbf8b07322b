#pragma once
// AccessExchange: an exchange that does something more before its client hears of success. If that
// fails, the client is told so instead. Lives as long as the request.

#include <functional>
#include <string>
#include <utility>

#include "core/s3/error.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

class AccessExchange final : public HttpExchange {
 public:
  // `said`: what the answer tells of an object: its tag, and its XML.
  using Hook = std::function<Task<s3::Result<>>(std::string said)>;
  using Refuse = Task<> (*)(HttpExchange& exchange, s3::Error error);
  AccessExchange(HttpExchange& exchange, Refuse refuse) : exchange_(exchange), refuse_(refuse) {}

  Hook before_answer;
  void add_request_header(std::string_view name, std::string_view value) {
    if (!changed_) changed_ = exchange_.request();
    changed_->headers.add(name, value);
  }

  const HttpRequest& request() const override { return changed_ ? *changed_ : exchange_.request(); }
  bool answered() const override { return exchange_.answered(); }
  Task<Result<Buffer>> read(size_t max) override { return exchange_.read(max); }
  Task<Result<void>> write(Buffer bytes) override { return exchange_.write(std::move(bytes)); }
  Task<Result<void>> begin(HttpResponse response, uint64_t length) override {
    return exchange_.begin(std::move(response), length);
  }

  Task<Result<void>> answer(HttpResponse response, std::string body) override {
    if (const Hook hook = std::exchange(before_answer, {}); hook && response.status < 300) {
      const auto done = co_await hook(std::string(response.headers.get("etag")) + body);
      if (!done) {
        co_await refuse_(exchange_, done.error());
        co_return Result<void>();
      }
    }
    co_return co_await exchange_.answer(std::move(response), std::move(body));
  }

 private:
  HttpExchange& exchange_;
  const Refuse refuse_;
  std::optional<HttpRequest> changed_;
};

}  // namespace dogfs::nodes
