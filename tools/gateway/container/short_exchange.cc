#include "tools/gateway/container/short_exchange.h"

#include <charconv>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/write.hpp>

#include "core/base/limits.h"
#include "core/rpc/waits.h"
#include "nodes/gateway/http/idle_timeout_stream.h"

namespace dogfs::tool {
namespace {

constexpr Duration kShortExchangeLimit = waits::kHttpFirstAnswer;
constexpr Duration kKnockLimit = waits::kConnect;
constexpr size_t kShortAnswerBytesMax = 64 * limits::kMiB;

Result<ShortAnswer> parse_short_answer(const std::string& text) {
  constexpr size_t kStatusOffset = std::string_view("HTTP/1.1 ").size();
  const size_t head_end = text.find("\r\n\r\n");
  if (!text.starts_with("HTTP/1.") || head_end == std::string::npos || head_end < kStatusOffset)
    return fail(Code::kUnavailable, "the answer is not HTTP");
  ShortAnswer answer{.body = text.substr(head_end + 4)};
  std::from_chars(text.data() + kStatusOffset, text.data() + head_end, answer.status);
  return answer;
}

Task<Result<ShortAnswer>> send_and_read(Env& env, net::TlsClient* tls, ShortRequest request) {
  constexpr auto kAsTuple = asio::as_tuple(asio::use_awaitable);
  CO_TRY(connection, co_await nodes::connect_patiently(env, request.server, kShortExchangeLimit));
  if (tls != nullptr) connection = tls->secure(std::move(connection));
  nodes::IdleTimeoutStream stream(env, connection, kShortExchangeLimit);
  const Error silent{Code::kUnavailable,
                     fmt::format("it was silent for {} s", kShortExchangeLimit / 1s)};
  const std::string text =
      fmt::format("{} {} HTTP/1.0\r\nhost: {}\r\ncontent-length: {}\r\n{}\r\n{}", request.method,
                  request.target, request.server.to_string(), request.body.size(), request.headers,
                  request.body);
  const auto [not_sent, sent] =
      co_await asio::async_write(stream, asio::const_buffer(text.data(), text.size()), kAsTuple);
  if (stream.expired()) co_return fail(silent);
  if (not_sent && tls != nullptr && !tls->failure().empty())
    co_return fail(Code::kUnavailable, "TLS failed: {}", tls->failure());
  if (not_sent) co_return fail(Code::kUnavailable, "{}", not_sent.message());
  std::string answer;
  std::string piece(16 * limits::kKiB, '\0');
  while (answer.size() <= kShortAnswerBytesMax) {
    const auto [ended, size] =
        co_await stream.async_read_some(asio::mutable_buffer(piece.data(), piece.size()), kAsTuple);
    answer.append(piece, 0, size);
    if (stream.expired()) co_return fail(silent);
    if (ended) co_return parse_short_answer(answer);
  }
  co_return fail(Code::kUnavailable, "the answer has more than {} bytes", kShortAnswerBytesMax);
}

}  // namespace

Task<Result<ShortAnswer>> exchange_once(Env& env, net::TlsClient* tls, ShortRequest request) {
  auto answer = co_await send_and_read(env, tls, request);
  if (answer) co_return answer;
  co_return fail(Code::kUnavailable, "no answer from {}: {}", request.server.to_string(),
                 answer.error().message);
}

Task<bool> accepts_connections(Env& env, Address address) {
  const auto stream = co_await nodes::connect_patiently(env, std::move(address), kKnockLimit);
  co_return stream.has_value();
}

}  // namespace dogfs::tool
