#include "sim/run/workloads/objects/gateway_connection.h"

#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/write.hpp>

#include "core/env/deadline.h"

namespace dogfs::sim {
namespace {

constexpr size_t kHeadPiece = 4 << 10;
constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kHeadEnd = "\r\n\r\n";

std::string anonymous_head(const Address& gateway, const nodes::S3Request& request) {
  std::string head = request.method + ' ' + http::percent_encode(request.path, true);
  char separator = '?';
  for (const auto& [name, value] : request.query)
    head +=
        fmt::format("{}{}={}", std::exchange(separator, '&'), name, http::percent_encode(value));
  head += fmt::format(" HTTP/1.1\r\nhost: {}\r\n", gateway.to_string());
  for (const http::Header& header : request.headers)
    head += fmt::format("{}: {}\r\n", header.name, header.value);
  return head + fmt::format("content-length: {}\r\n\r\n", request.body.size());
}

// Parses an HTTP status line and headers. The last line of `head`, too, must end with CRLF.
nodes::S3Answer parse_answer_head(std::string_view head) {
  constexpr size_t kStatusAt = std::string_view("HTTP/1.1 ").size();
  nodes::S3Answer answer;
  answer.status = static_cast<int>(http::parse_integer(head.substr(kStatusAt, 3)).value_or(0));
  for (;;) {
    head.remove_prefix(head.find(kLineEnd) + kLineEnd.size());
    if (head.empty()) return answer;
    const std::string_view line = head.substr(0, head.find(kLineEnd));
    const size_t colon = line.find(':');
    answer.headers.add(line.substr(0, colon), http::trimmed(line.substr(colon + 1)));
  }
}

}  // namespace

Task<Result<nodes::S3Answer>> GatewayConnection::ask(nodes::S3Request request,
                                                     std::optional<nodes::AccessKey> key,
                                                     Duration pause) {
  if (!stream_) {
    auto stream = co_await within(env_, patience_, env_.network().connect(gateway_));
    if (!stream) co_return fail(Code::kUnavailable, "{}", stream.error().message);
    stream_.emplace(*std::move(stream));
    received_.clear();
  }
  const std::string payload(
      request.headers.find("x-amz-content-sha256").value_or("UNSIGNED-PAYLOAD"));
  std::string head = key ? nodes::signed_head({.address = gateway_, .key = *key}, request, payload,
                                              env_.wall_now().seconds())
                         : anonymous_head(gateway_, request);
  auto answer = co_await exchange(std::move(head), std::move(request), pause);
  if (!answer || answer->headers.get("connection") == "close") stream_.reset();
  co_return answer;
}

Task<Result<nodes::S3Answer>> GatewayConnection::exchange(std::string head,
                                                          nodes::S3Request request,
                                                          Duration pause) {
  const Deadline deadline(env_, *stream_, patience_);
  const size_t size = request.body.size();
  const size_t first = pause > 0s ? size / 2 : size;
  CO_TRY_VOID(co_await send(Buffer::take(std::move(head))));
  // Ignores send errors: a gateway may send a refusal and close before the whole body has arrived.
  if (co_await send(request.body.slice(0, first)) && first < size) {
    co_await env_.sleep(std::exchange(pause, 0s));
    (void)co_await send(request.body.slice(first, size - first));
  }
  while (!received_.contains(kHeadEnd)) CO_TRY_VOID(co_await receive(kHeadPiece));
  const size_t end = received_.find(kHeadEnd);
  nodes::S3Answer answer =
      parse_answer_head(std::string_view(received_).substr(0, end + kLineEnd.size()));
  received_.erase(0, end + kHeadEnd.size());
  constexpr int kNotModified = 304;
  if (request.method == "HEAD" || answer.status == kNotModified) co_return answer;
  const auto length =
      static_cast<size_t>(http::parse_integer(answer.headers.get("content-length")).value_or(0));
  if (pause > 0s) co_await env_.sleep(pause);
  received_.reserve(length);
  while (received_.size() < length)
    CO_TRY_VOID(co_await receive(std::min<size_t>(length - received_.size(), 64 * kHeadPiece)));
  answer.body = std::exchange(received_, {});
  co_return answer;
}

Task<Result<void>> GatewayConnection::send(Buffer bytes) {
  if (bytes.empty()) co_return Result<void>();
  const auto [error, sent] =
      co_await asio::async_write(*stream_, asio::const_buffer(bytes.data(), bytes.size()),
                                 asio::as_tuple(asio::use_awaitable));
  if (error) co_return fail(Code::kUnknown, "the request broke off");
  co_return Result<void>();
}

Task<Result<void>> GatewayConnection::receive(size_t wanted) {
  const size_t had = received_.size();
  received_.resize(had + wanted);
  const auto [error, count] = co_await stream_->async_read_some(
      asio::mutable_buffer(&received_[had], wanted), asio::as_tuple(asio::use_awaitable));
  received_.resize(had + count);
  if (error) co_return fail(Code::kUnknown, "the answer broke off");
  co_return Result<void>();
}

}  // namespace dogfs::sim
