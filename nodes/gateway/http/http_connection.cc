#include "nodes/gateway/http/http_connection.h"

#include <algorithm>
#include <array>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/status.hpp>

#include "core/env/deadline.h"
#include "core/http/date.h"

namespace dogfs::nodes {
namespace {

namespace beast_http = boost::beast::http;

constexpr auto kAsTuple = asio::as_tuple(asio::use_awaitable);
constexpr size_t kReadBytes = 2 * limits::kMiB;  // at once, of a body: what a put encodes at once
constexpr size_t kChunkReadBytes = 64 * limits::kKiB;  // as much as Beast gives
constexpr uint64_t kModestRate = 64 * limits::kKiB;    // a second
constexpr Duration kBehindMax = 5s;
// What is left of a body is read and dropped, so that the client sees the answer before the end.
constexpr uint64_t kDroppedMax = 64 * limits::kMiB;
constexpr Duration kDropLimit = 2s;

std::string text(beast_http::field field, std::string_view name) {
  return field == beast_http::field::unknown ? std::string(name)
                                             : std::string(beast_http::to_string(field));
}

Error closed(std::string_view what) { return {Code::kClosed, std::string(what)}; }

}  // namespace

struct HttpConnection::Parser {
  using Message = beast_http::request_parser<beast_http::buffer_body>;
  // What was read and not parsed. Bounded, for the line before a chunk might never end.
  boost::beast::flat_buffer buffer{kChunkReadBytes};
  std::optional<Message> message;
};

// A wait for the client: it has a limit, and its time counts against the client.
class HttpConnection::ClientWait {
 public:
  ClientWait(HttpConnection& connection, Duration limit)
      : connection_(connection),

        limit_(connection.env_, connection.stream_, limit) {
    connection_.waits_since_ = connection.env_.now();
  }
  ~ClientWait() {
    connection_.behind_ += connection_.env_.now() - *connection_.waits_since_;
    connection_.waits_since_.reset();
  }
  ClientWait(const ClientWait&) = delete;
  ClientWait& operator=(const ClientWait&) = delete;

  bool expired() const { return limit_.expired(); }

 private:
  HttpConnection& connection_;
  const Deadline limit_;
};

HttpConnection::HttpConnection(HttpServer& server, Stream stream)
    : env_(server.env_),
      stream_(std::move(stream)),
      bounds_(server.bounds_),
      server_(server),
      place_(server.open_.insert(server.open_.end(), this)),
      parser_(std::make_unique<Parser>()) {}

HttpConnection::~HttpConnection() { server_.open_.erase(place_); }

bool HttpConnection::is_slow() const {
  return waits_since_ && behind_ + (env_.now() - *waits_since_) > kBehindMax;
}

void HttpConnection::moved(uint64_t bytes) {
  if (waits_since_) behind_ += env_.now() - *std::exchange(waits_since_, env_.now());
  behind_ -=
      std::min<Duration>(behind_, std::chrono::microseconds(bytes * 1'000'000 / kModestRate));
}

Task<> HttpConnection::run() {
  while (co_await serve_next()) {
  }
  stream_.close();
}

// True when another request may follow.
Task<bool> HttpConnection::serve_next() {
  if (!co_await read_header()) co_return false;
  if (const auto taken = take_header(); !taken) {
    (void)co_await refuse(400, taken.error().message);
    co_return false;
  }
  request_.memory = &memory_.emplace(server_.memory_);
  co_await server_.handler_(*this);
  request_.memory = nullptr;
  memory_.reset();
  if (!answered_) (void)co_await refuse(500, "The request was not answered");
  if (broken_ || answer_left_ > 0) co_return false;
  co_return co_await drop_body() && keeps_;
}

// False when there is none, or it was refused.
Task<bool> HttpConnection::read_header() {
  auto& message = parser_->message.emplace();
  auto& buffer = parser_->buffer;
  message.header_limit(static_cast<uint32_t>(bounds_.header_bytes));
  message.body_limit(boost::none);
  if (buffer.size() == 0) {
    const ClientWait idle(*this, bounds_.idle);
    const auto [error, bytes] =
        co_await stream_.async_read_some(buffer.prepare(4 * limits::kKiB), kAsTuple);
    if (error) co_return false;
    buffer.commit(bytes);
  }
  const ClientWait limit(*this, bounds_.header);
  const auto [error, bytes] =
      co_await beast_http::async_read_header(stream_, buffer, message, kAsTuple);
  if (!error) co_return true;
  request_ = {.method = "GET", .path = {}, .query = {}, .headers = {}, .length = 0, .peer = {}};
  begin_request();
  if (error == beast_http::error::header_limit)
    (void)co_await refuse(431, "The headers of the request are too long");
  else if (error.category() ==
               beast_http::make_error_code(beast_http::error::bad_target).category() &&
           error != beast_http::error::end_of_stream && error != beast_http::error::partial_message)
    (void)co_await refuse(400, "This is not an HTTP/1.1 request");
  co_return false;
}

// Each gets a number that its answer tells, under the names that clients of S3 print with errors.
void HttpConnection::begin_request() {
  answered_ = false;
  request_.number = ++server_.last_request_;
  request_.secure = static_cast<bool>(server_.secure_);
  behind_ = {};
  const int64_t now = env_.wall_now().nanoseconds;
  add_header("date", http::http_date(now / 1'000'000'000));
  add_header("x-amz-request-id", fmt::format("{:016X}", request_.number));
  add_header("x-amz-id-2", fmt::format("{:016X}{:016X}", now, request_.number));
}

Result<void> HttpConnection::take_header() {
  const auto& message = parser_->message->get();
  const std::string_view target = message.target();
  const size_t question = std::min(target.find('?'), target.size());
  request_ = {.method = std::string(message.method_string()),
              .path = std::string(target.substr(0, question)),
              .query = std::string(target.substr(std::min(question + 1, target.size()))),
              .headers = {},
              .length = {},
              .peer = stream_.peer()};
  begin_request();
  for (const auto& field : message)
    request_.headers.add(text(field.name(), field.name_string()), field.value());
  if (request_.headers.size() > http::kHeadersMax)
    return fail(Code::kInvalid, "The request has more than {} headers", http::kHeadersMax);
  if (request_.headers.has("transfer-encoding") && !parser_->message->chunked())
    return fail(Code::kInvalid, "The only Transfer-Encoding that is understood is chunked");
  keeps_ = message.keep_alive();
  body_left_ = 0;
  if (!parser_->message->chunked()) {
    const auto length = parser_->message->content_length();
    request_.length = body_left_ = length ? *length : 0;
  }
  awaits_word_ = http::lower_case(request_.headers.get("expect")) == "100-continue";
  body_ended_ = request_.length == 0;
  body_began_ = env_.now();
  body_bytes_ = 0;
  answer_left_ = 0;
  if (!request_.path.starts_with('/') && request_.path != "*")
    return fail(Code::kInvalid, "The target of the request must begin with a slash");
  return {};
}

Task<Result<void>> HttpConnection::refuse(int status, std::string why) {
  keeps_ = false;
  HttpResponse response{.status = status, .headers = {}};
  response.headers.add("content-type", "text/plain; charset=utf-8");
  co_return co_await answer(std::move(response), why + '\n');
}

std::string HttpConnection::head_of(const HttpResponse& response, uint64_t length) const {
  request_.note->status = response.status;
  const auto status = static_cast<beast_http::status>(response.status);
  std::string head = fmt::format("HTTP/1.1 {} {}\r\n", response.status,
                                 std::string_view(beast_http::obsolete_reason(status)));
  const std::array<const http::Headers*, 2> all = {&response.headers, request_.of_answer.get()};
  for (const http::Headers* headers : all)
    for (const http::Header& header : *headers)
      if (http::is_token(header.name)) head += fmt::format("{}: {}\r\n", header.name, header.value);
  const bool bodiless = response.status == 204 || response.status == 304;
  if (!bodiless && !response.headers.has("content-length"))
    head += fmt::format("content-length: {}\r\n", length);
  if (!keeps_) head += "connection: close\r\n";
  return head + "\r\n";
}

// Who waits for a word before the body gets it also when there is no body: some clients take an
// answer without it for one to all further requests. Otherwise the body will not come, or may, and
// the connection ends.
Task<> HttpConnection::prepare_answer() {
  if (!awaits_word_) co_return;
  if (body_ended_)
    (void)co_await tell_to_go_on();
  else
    keeps_ = false;
}

Task<Result<void>> HttpConnection::answer(HttpResponse response, std::string body) {
  co_await prepare_answer();
  answered_ = true;
  const bool bodiless =
      request_.method == "HEAD" || response.status == 204 || response.status == 304;
  std::string head = head_of(response, body.size());
  co_return co_await send(std::move(head), bodiless ? Buffer() : Buffer::take(std::move(body)));
}

Task<Result<void>> HttpConnection::begin(HttpResponse response, uint64_t length) {
  co_await prepare_answer();
  answered_ = true;
  answer_left_ = length;
  if (length == 0) co_return co_await send(head_of(response, length), {});
  head_ = head_of(response, length);
  co_return Result<void>();
}

Task<Result<void>> HttpConnection::write(Buffer bytes) {
  if (bytes.size() > answer_left_)
    co_return fail(Code::kInvalid, "the answer is longer than it was said to be");
  const size_t size = bytes.size();
  CO_TRY_VOID(co_await send(std::exchange(head_, {}), std::move(bytes)));
  answer_left_ -= size;
  co_return Result<void>();
}

Task<Result<void>> HttpConnection::send(std::string head, Buffer body) {
  std::array buffers = {asio::const_buffer(head.data(), head.size()),
                        asio::const_buffer(body.data(), body.size())};
  while (asio::buffer_size(buffers) > 0) {
    const ClientWait limit(*this, bounds_.pause);
    const auto [error, bytes] = co_await stream_.async_write_some(buffers, kAsTuple);
    broken_ = broken_ || error.failed();
    if (error)
      co_return fail(closed(limit.expired() ? "the client takes nothing" : "the client went away"));
    moved(bytes);
    const size_t of_head = std::min(bytes, buffers[0].size());
    buffers[0] += of_head;
    buffers[1] += bytes - of_head;
    server_.totals_.sent_bytes += bytes - of_head;
  }
  co_return Result<void>();
}

Task<Result<void>> HttpConnection::tell_to_go_on() {
  if (!std::exchange(awaits_word_, false) || parser_->buffer.size() > 0) co_return Result<void>();
  co_return co_await send("HTTP/1.1 100 Continue\r\n\r\n", {});
}

Task<Result<Buffer>> HttpConnection::read(size_t max) {
  if (body_ended_ || max == 0) co_return Buffer();
  if (body_bytes_ == 0) {
    CO_TRY_VOID(
        co_await reserve(std::min(request_.length.value_or(UINT64_MAX), kUploadMemory / 4) * 4));
    body_began_ = env_.now();
  }
  CO_TRY_VOID(co_await tell_to_go_on());
  auto bytes = request_.length ? co_await read_known(max) : co_await read_chunked(max);
  if (!bytes) broken_ = true;
  co_return bytes;
}

// Straight into the buffer that goes on to the servers. What came with the headers is first.
Task<Result<Buffer>> HttpConnection::read_known(size_t max) {
  MutableBuffer into(std::min<uint64_t>({max, kReadBytes, body_left_}));
  auto& buffer = parser_->buffer;
  size_t filled = std::min(into.size(), buffer.size());
  std::copy_n(static_cast<const uint8_t*>(buffer.data().data()), filled, into.data());
  buffer.consume(filled);
  CO_TRY_VOID(check_rate(filled));
  while (filled < into.size()) {
    const ClientWait limit(*this, bounds_.pause);
    const auto [error, bytes] = co_await stream_.async_read_some(
        asio::mutable_buffer(into.data() + filled, into.size() - filled), kAsTuple);
    if (error)
      co_return fail(closed(limit.expired() ? "the client sends nothing more"
                                            : "the client went away before the end of the body"));
    filled += bytes;
    CO_TRY_VOID(check_rate(bytes));
  }
  body_left_ -= filled;
  body_ended_ = body_left_ == 0;
  co_return std::move(into).freeze();
}

Task<Result<Buffer>> HttpConnection::read_chunked(size_t max) {
  MutableBuffer into(std::min(max, kChunkReadBytes));
  parser_->buffer.reserve(kChunkReadBytes);  // else Beast reads 512 bytes at a time
  auto& message = *parser_->message;
  auto& body = message.get().body();
  body.data = into.data();
  body.size = into.size();
  body.more = true;
  // Filled, or many tiny chunks would each keep a whole buffer.
  while (body.size > 0 && !message.is_done()) {
    const size_t room = body.size;
    const ClientWait limit(*this, bounds_.pause);
    const auto [error, bytes] =
        co_await beast_http::async_read_some(stream_, parser_->buffer, message, kAsTuple);
    if (error && error != beast_http::error::need_buffer)
      co_return fail(closed(limit.expired() ? "the client sends nothing more"
                                            : "the body broke off, or is not in chunks"));
    CO_TRY_VOID(check_rate(room - body.size));
  }
  into.truncate(into.size() - body.size);
  body_ended_ = message.is_done();
  co_return std::move(into).freeze();
}

Result<void> HttpConnection::check_rate(uint64_t bytes) {
  body_bytes_ += bytes;
  server_.totals_.received_bytes += bytes;
  moved(bytes);
  const Duration time = env_.now() - body_began_;
  const auto seconds = static_cast<uint64_t>(to_ms(time) / 1000);
  if (time < bounds_.pause || body_bytes_ >= seconds * bounds_.body_rate) return {};
  broken_ = true;
  return fail(closed("the client sends too slowly"));
}

// True when the next request can follow.
Task<bool> HttpConnection::drop_body() {
  if (body_ended_) co_return true;
  if (awaits_word_) co_return false;
  const Deadline limit(env_, stream_, kDropLimit);
  for (uint64_t dropped = 0; !body_ended_ && dropped < kDroppedMax;) {
    const auto bytes = co_await read(kChunkReadBytes / 4);
    if (!bytes) co_return false;
    dropped += bytes->size();
  }
  co_return body_ended_;
}

}  // namespace dogfs::nodes
