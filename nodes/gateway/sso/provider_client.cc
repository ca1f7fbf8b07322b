#include "nodes/gateway/sso/provider_client.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>

#include "core/base/limits.h"
#include "core/rpc/waits.h"
#include "nodes/gateway/http/idle_timeout_stream.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kProviderLimit = waits::kIdentityProvider;
constexpr size_t kProviderCallsMax = 8;
constexpr uint32_t kProviderHeadBytesMax = 32 * limits::kKiB;
constexpr size_t kProviderBodyBytesMax = 256 * limits::kKiB;

std::string request_text(const oidc::ProviderRequest& request) {
  std::string out = fmt::format(
      "{} {} HTTP/1.1\r\nhost: {}\r\naccept: application/json\r\nuser-agent: dogfs\r\n"
      "connection: close\r\n",
      request.form.empty() ? "GET" : "POST", request.url.target, request.url.authority);
  if (!request.authorization.empty())
    out += fmt::format("authorization: {}\r\n", request.authorization);
  if (!request.form.empty())
    out += fmt::format("content-type: application/x-www-form-urlencoded\r\ncontent-length: {}\r\n",
                       request.form.size());
  return out + "\r\n" + request.form;
}

}  // namespace

class ProviderClient::Turn {
 public:
  explicit Turn(ProviderClient& client) : client_(client) { ++client_.running_; }
  ~Turn() {
    --client_.running_;
    client_.ended_.notify();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  ProviderClient& client_;
};

Task<Result<ProviderClient::Answer>> ProviderClient::ask(oidc::ProviderRequest request) {
  auto answer = co_await exchange(request);
  if (answer) co_return answer;
  co_return fail(Code::kUnavailable, "the identity provider gives no answer at {}: {}",
                 request.url.text, answer.error().message);
}

Task<Result<std::string>> ProviderClient::fetch(oidc::ProviderRequest request) {
  CO_TRY(answer, co_await ask(request));
  if (answer.status == 200) co_return std::move(answer.body);
  co_return fail(Code::kUnavailable, "the identity provider answers with the status {} at {}",
                 answer.status, request.url.text);
}

Task<Result<ProviderClient::Answer>> ProviderClient::exchange(oidc::ProviderRequest request) {
  namespace beast_http = boost::beast::http;
  constexpr auto kAsTuple = asio::as_tuple(asio::use_awaitable);
  for (const Instant until = env_.now() + kProviderLimit; running_ == kProviderCallsMax;)
    if (!co_await ended_.wait_until(until))
      co_return fail(Code::kUnavailable, "{} earlier requests still wait for it", running_);
  const Turn turn(*this);
  const oidc::Url& url = request.url;
  CO_TRY(plain, co_await connect_patiently(env_, {url.host, url.port}, kProviderLimit));
  CO_TRY(secured, url.https ? tls_.secure(std::move(plain), url.host) : std::move(plain));
  IdleTimeoutStream stream(env_, secured, kProviderLimit);
  const Error silent{Code::kUnavailable,
                     fmt::format("it was silent for {} s", kProviderLimit / 1s)};
  const std::string text = request_text(request);
  const auto [not_sent, sent] =
      co_await asio::async_write(stream, asio::const_buffer(text.data(), text.size()), kAsTuple);
  if (stream.expired()) co_return fail(silent);
  if (not_sent && url.https && !tls_.failure(url.host).empty())
    co_return fail(Code::kUnavailable, "TLS failed: {}; a private authority needs --oidc-ca-file",
                   tls_.failure(url.host));
  if (not_sent) co_return fail(Code::kUnavailable, "it closed the connection");
  boost::beast::flat_buffer buffer(kProviderHeadBytesMax + kProviderBodyBytesMax);
  beast_http::response_parser<beast_http::string_body> parser;
  parser.header_limit(kProviderHeadBytesMax);
  parser.body_limit(kProviderBodyBytesMax);
  // The head is read first, so that a length above the limit ends the request at once.
  error_code error =
      std::get<0>(co_await beast_http::async_read_header(stream, buffer, parser, kAsTuple));
  if (!error && !parser.is_done())
    error = std::get<0>(co_await beast_http::async_read(stream, buffer, parser, kAsTuple));
  if (error && stream.expired()) co_return fail(silent);
  if (error) co_return fail(Code::kUnavailable, "{}", error.message());
  co_return Answer{parser.get().result_int(), std::move(parser.get().body())};
}

}  // namespace dogfs::nodes
