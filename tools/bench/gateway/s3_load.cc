#include "tools/bench/gateway/s3_load.h"

#include <ctime>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>

namespace dogfs::tool {
namespace {

bool was_dropped(const error_code& error) {
  namespace beast_http = boost::beast::http;
  return error == asio::error::connection_reset || error == asio::error::broken_pipe ||
         error == asio::error::eof || error == beast_http::error::end_of_stream ||
         error == beast_http::error::partial_message;
}

}  // namespace

struct S3Connection::State {
  using Tcp = asio::ip::tcp;
  static constexpr size_t kReadAtOnce = size_t{64} * 1024;

  // These methods throw the socket's exceptions.
  Result<nodes::S3Answer> ask(const nodes::S3Request& request,
                              std::optional<std::string_view> expected) {
    namespace beast_http = boost::beast::http;
    if (!socket.is_open()) {
      asio::connect(socket, Tcp::resolver(io).resolve(endpoint.address.host,
                                                      std::to_string(endpoint.address.port)));
      socket.set_option(Tcp::no_delay(true));
    }
    const std::string head = signed_head(endpoint, request, "UNSIGNED-PAYLOAD", std::time(nullptr));
    asio::write(socket, std::array<asio::const_buffer, 2>{asio::buffer(head),
                                                          asio::buffer(request.body.text())});
    beast_http::response_parser<beast_http::string_body> parser;
    parser.body_limit(UINT64_MAX);
    parser.skip(request.method == "HEAD");
    buffer.reserve(kReadAtOnce);  // else Beast reads 512 bytes at a time
    beast_http::read_header(socket, buffer, parser);
    nodes::S3Answer answer{.status = static_cast<int>(parser.get().result_int())};
    answer.headers.add("etag", parser.get()["etag"]);
    if (!expected || !answer.good())
      beast_http::read(socket, buffer, parser);
    else if (parser.content_length().value_or(0) != expected->size() || !reads(*expected))
      return fail(Code::kCorrupt, "{} came back with other bytes", request.path);
    if (!parser.keep_alive()) socket.close();
    answer.body = std::move(parser.get().body());
    return answer;
  }

  // Whether the response body equals `expected`. By default only a sample of each page is compared,
  // as in the native client's benchmark.
  bool reads(std::string_view expected) {
    constexpr size_t kPage = 4096;
    const size_t sample = compare == Compare::kAllBytes ? kPage : 16;
    while (!expected.empty()) {
      if (buffer.size() == 0)
        buffer.commit(socket.read_some(buffer.prepare(std::min(expected.size(), 64 * kPage))));
      const std::string_view came(static_cast<const char*>(buffer.data().data()),
                                  std::min(buffer.size(), expected.size()));
      for (size_t at = 0; at < came.size(); at += kPage)
        if (!expected.substr(at).starts_with(came.substr(at, sample))) return false;
      expected.remove_prefix(came.size());
      buffer.consume(came.size());
    }
    return true;
  }

  nodes::S3Endpoint endpoint;
  Compare compare = Compare::kHeadsOfPages;
  asio::io_context io;
  Tcp::socket socket{io};
  boost::beast::flat_buffer buffer;
};

S3Connection::S3Connection(nodes::S3Endpoint endpoint, Compare compare)
    : state_(std::make_unique<State>()) {
  state_->compare = compare;
  state_->endpoint = std::move(endpoint);
}

S3Connection::~S3Connection() = default;

Result<nodes::S3Answer> S3Connection::ask(const nodes::S3Request& request,
                                          std::optional<std::string_view> expected) {
  constexpr int kAttemptsMax = 4;
  for (int attempt = 1;; ++attempt, ++resets_) {
    try {
      return state_->ask(request, expected);
    } catch (const boost::system::system_error& error) {
      if (attempt == kAttemptsMax || !was_dropped(error.code()))
        return fail(Code::kUnavailable, "{} does not answer: {}",
                    state_->endpoint.address.to_string(), error.code().message());
    }
    error_code ignored;
    state_->socket.close(ignored);
    state_->buffer.clear();
  }
}

}  // namespace dogfs::tool
