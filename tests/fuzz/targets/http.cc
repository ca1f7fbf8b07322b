// Fuzzes the HTTP server: the input is the bytes that one simulated client sends.

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/write.hpp>

#include "core/base/check.h"
#include "core/http/etag.h"
#include "core/http/percent.h"
#include "core/http/range.h"
#include "core/namespace/api/objects/key_path.h"
#include "nodes/gateway/http/http_server.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/fuzz/targets/targets.h"

namespace dogfs::fuzz {
namespace {

Task<> read_request(nodes::HttpExchange& exchange, bool& understood) {
  constexpr uint64_t kSize = 1000;
  const nodes::HttpRequest& request = exchange.request();
  std::ignore = http::parse_query(request.query);
  std::ignore = http::evaluate_read_preconditions(request.headers, {.tag = "tag", .modified = 0});
  if (const auto range = http::parse_range(request.headers.get("range"), kSize).range)
    CHECK(range->offset < kSize && range->length <= kSize - range->offset);
  const std::string key = http::percent_decode(request.path.substr(1)).value_or("");
  if (const auto path = metadata::path_of_key("bucket", key)) {
    CHECK(!(*path + '/').contains("/../") && !path->contains("//"));
    CHECK(metadata::key_of_path(*path)->key == key);
  }
  uint64_t length = 0;
  for (;;) {
    const auto piece = co_await exchange.read(kSize);
    if (!piece) co_return;
    if (piece->empty()) break;
    length += piece->size();
  }
  CHECK(length == request.length.value_or(length));
  understood = true;
  std::ignore = co_await exchange.answer({}, "ok");
}

Task<> send_bytes(Env& env, std::string bytes) {
  Stream stream = (co_await env.network().connect({"host", 80})).value();
  co_await asio::async_write(stream, asio::buffer(bytes), asio::as_tuple(asio::use_awaitable));
  co_await env.sleep(100ms);
  stream.close();
  co_await env.sleep(100ms);
}

Task<> serve_bytes(Env& env, std::string bytes, bool& understood) {
  nodes::HttpServer server(env, {.header_bytes = 1000}, [&](nodes::HttpExchange& exchange) {
    return read_request(exchange, understood);
  });
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(server.serve(env.network().listen({"host", 80}).value()));
    return send_bytes(env, bytes);
  });
}

}  // namespace

bool fuzz_http(std::string_view bytes) {
  bool understood = false;
  sim::World world(1);
  sim::Host& host = world.add_host("host", {});
  host.set_main([&](Env& env) { return serve_bytes(env, std::string(bytes), understood); });
  host.boot();
  world.run();
  return understood;
}

}  // namespace dogfs::fuzz
