#include "sim/run/workloads/backup/faulty_proxy.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <fmt/format.h>

#include "core/base/check.h"

namespace dogfs::sim {
namespace {

// Parses an HTTP request. Returns nothing if `bytes` do not hold the whole request yet.
std::optional<BucketRequest> parse_bucket_request(std::string_view bytes) {
  if (!bytes.contains("\r\n\r\n")) return std::nullopt;
  const auto take_until = [&bytes](std::string_view end) {
    const std::string_view text = bytes.substr(0, bytes.find(end));
    bytes.remove_prefix(text.size() + end.size());
    return std::string(text);
  };
  http::RawHead raw{take_until(" "), take_until(" HTTP/1.1\r\n")};
  while (!bytes.starts_with("\r\n")) {
    const std::string name = take_until(": ");
    raw.lines.add(name, take_until("\r\n"));
  }
  take_until("\r\n");
  if (std::cmp_less(bytes.size(), http::parse_integer(raw.lines.get("content-length")).value_or(0)))
    return std::nullopt;
  auto head = http::check_head(raw);
  CHECK(head.has_value(), "the S3 client has sent bad HTTP: {}", head.error().reason);
  return BucketRequest{raw.method, *std::move(head), std::string(bytes)};
}

Task<std::optional<BucketRequest>> read_bucket_request(Stream& stream) {
  std::array<char, 4096> piece{};
  for (std::string bytes;;) {
    const auto [error, size] =
        co_await stream.async_read_some(asio::buffer(piece), asio::as_tuple(asio::use_awaitable));
    if (error) co_return std::nullopt;
    bytes.append(piece.data(), size);
    if (auto request = parse_bucket_request(bytes)) co_return request;
  }
}

std::string http_bytes_of(const nodes::S3Answer& answer) {
  std::string out = fmt::format("HTTP/1.1 {} Status\r\n", answer.status);
  for (const auto& [name, value] : answer.headers) out += fmt::format("{}: {}\r\n", name, value);
  return fmt::format("{}content-length: {}\r\n\r\n{}", out, answer.body.size(), answer.body);
}

nodes::S3Answer with_http_header(nodes::S3Answer answer, std::string_view name,
                                 std::string_view value) {
  answer.headers.add(name, value);
  return answer;
}

nodes::S3Answer page_of_proxy(int status) {
  return with_http_header({status, {}, "<html><body>The proxy</body></html>"}, "content-type",
                          "text/html");
}

void flip_random_bit(std::string& bytes, Random& random) {
  if (!bytes.empty()) bytes[random.below(bytes.size())] ^= 1;
}

}  // namespace

ProxyFault ProxyFault::generate(Random& random) {
  if (random.chance(2, 3)) return {};
  constexpr std::array kPlaces{"", "GET ", "RANGE ", "PUT ", "PUT packs/", "DELETE ", "LIST "};
  ProxyFault fault{static_cast<Kind>(random.below(std::to_underlying(Kind::kDenied))),
                   kPlaces.at(random.below(kPlaces.size())), random.below(random.between(1, 8)),
                   random.between(1, 2)};
  if (fault.kind == Kind::kWrongRange) fault.at = "RANGE ";
  return fault;
}

FaultyProxy::FaultyProxy(Env& env, const std::string& host, ForeignBucket& bucket, Tally& tally)
    : env_(env),
      bucket_(bucket),
      tally_(tally),
      listener_(env.network().listen({host, 0}).value()) {}

Task<> FaultyProxy::serve(Nursery& connections) {
  while (auto stream = co_await listener_->accept())
    connections.spawn(serve_connection(*std::move(stream)));
}

bool FaultyProxy::strikes(const BucketRequest& request) {
  if (fault_.count == 0 || !request.summary().starts_with(fault_.at)) return false;
  if (fault_.passes > 0) {
    --fault_.passes;
    return false;
  }
  fault_.at = request.summary();
  --fault_.count;
  ++tally_["backup_store_faults"];
  env_.log().info("the proxy injects fault {} into {}", std::to_underlying(fault_.kind), fault_.at);
  return true;
}

nodes::S3Answer FaultyProxy::forward(const BucketRequest& request) {
  return bucket_.answer(request, env_.wall_now());
}

nodes::S3Answer FaultyProxy::faulty_answer(BucketRequest request) {
  using enum ProxyFault::Kind;
  Random& random = env_.random();
  switch (fault_.kind) {
    case kErrorDocument: {
      constexpr auto kErrors =
          std::to_array<std::pair<int, const char*>>({{200, "InternalError"},
                                                      {400, "RequestTimeout"},
                                                      {400, "IncompleteBody"},
                                                      {409, "OperationAborted"},
                                                      {500, "InternalError"},
                                                      {503, "ServiceUnavailable"}});
      const auto [status, code] = kErrors.at(random.below(kErrors.size()));
      return s3_error_answer(status, code);
    }
    case kSlowDown: return with_http_header(s3_error_answer(503, "SlowDown"), "retry-after", "1");
    case kRedirect:
      return with_http_header(s3_error_answer(307, "TemporaryRedirect"), "location",
                              fmt::format("http://{}{}", address().to_string(), request.head.path));
    case kErrorPage:
      if (random.chance(1, 2)) forward(request);
      return page_of_proxy(std::array{403, 408, 429, 502, 504}.at(random.below(5)));
    case kNotFoundPage: return page_of_proxy(404);
    case kWelcomePage: return page_of_proxy(200);
    case kDenied: return s3_error_answer(403, "AccessDenied");
    case kFlippedBit: flip_random_bit(request.body, random); break;
    case kWrongRange:
    case kCutAnswer:
    case kSlowAnswer: break;
  }
  nodes::S3Answer answer = forward(request);
  if (fault_.kind == kFlippedBit && answer.good() && request.key().starts_with("packs/"))
    flip_random_bit(answer.body, random);
  if (fault_.kind == kWrongRange && answer.status == 206) {
    const std::string& object = bucket_.objects.at(request.key());
    answer.body = object.substr(1, answer.body.size());
    answer.headers.set("content-range",
                       fmt::format("bytes 1-{}/{}", answer.body.size(), object.size()));
  }
  return answer;
}

Task<> FaultyProxy::serve_connection(Stream stream) {
  while (const auto request = co_await read_bucket_request(stream)) {
    const bool is_struck = strikes(*request);
    const bool is_cut = is_struck && fault_.kind == ProxyFault::Kind::kCutAnswer;
    const bool is_slow = is_struck && fault_.kind == ProxyFault::Kind::kSlowAnswer;
    std::string bytes = http_bytes_of(is_struck ? faulty_answer(*request) : forward(*request));
    if (is_cut) bytes.resize(env_.random().chance(1, 3) ? 0 : env_.random().below(bytes.size()));
    const size_t piece_bytes = is_slow ? bytes.size() / 4 : bytes.size();
    while (!bytes.empty()) {
      co_await env_.sleep(1ms * (is_slow ? 100 : env_.random().between(1, 2)));
      const auto [error, size] = co_await stream.async_write_some(
          asio::buffer(bytes, piece_bytes), asio::as_tuple(asio::use_awaitable));
      if (error) co_return;
      bytes.erase(0, size);
    }
    if (is_cut) co_return;
  }
}

}  // namespace dogfs::sim
