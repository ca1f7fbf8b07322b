#include "tools/gateway/container/short_exchange.h"

#include <charconv>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/write.hpp>

#include "core/base/limits.h"
#include "core/env/deadline.h"

namespace dogfs::tool {
namespace {

constexpr Duration kShortExchangeLimit = 20s;
constexpr Duration kKnockLimit = 2s;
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
  CO_TRY(stream, co_await env.network().connect(request.server));
  if (tls != nullptr) stream = tls->secure(std::move(stream));
  const std::string text =
      fmt::format("{} {} HTTP/1.0\r\nhost: {}\r\ncontent-length: {}\r\n{}\r\n{}", request.method,
                  request.target, request.server.to_string(), request.body.size(), request.headers,
                  request.body);
  const auto [not_sent, sent] =
      co_await asio::async_write(stream, asio::const_buffer(text.data(), text.size()), kAsTuple);
  if (not_sent && tls != nullptr && !tls->failure().empty())
    co_return fail(Code::kUnavailable, "TLS failed: {}", tls->failure());
  if (not_sent) co_return fail(Code::kUnavailable, "{}", not_sent.message());
  std::string answer;
  std::string piece(16 * limits::kKiB, '\0');
  while (answer.size() <= kShortAnswerBytesMax) {
    const auto [ended, size] =
        co_await stream.async_read_some(asio::mutable_buffer(piece.data(), piece.size()), kAsTuple);
    answer.append(piece, 0, size);
    if (ended) co_return parse_short_answer(answer);
  }
  co_return fail(Code::kUnavailable, "the answer has more than {} bytes", kShortAnswerBytesMax);
}

}  // namespace

Task<Result<ShortAnswer>> exchange_once(Env& env, net::TlsClient* tls, ShortRequest request) {
  auto answer = co_await within(env, kShortExchangeLimit, send_and_read(env, tls, request));
  if (answer) co_return answer;
  co_return fail(Code::kUnavailable, "no answer from {}: {}", request.server.to_string(),
                 answer.error().message);
}

Task<bool> takes_connections(Env& env, Address address) {
  const auto stream = co_await within(env, kKnockLimit, env.network().connect(std::move(address)));
  co_return stream.has_value();
}

}  // namespace dogfs::tool
