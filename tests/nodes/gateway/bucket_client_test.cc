// Tests how long BucketClient retries, in simulated time, and its handling of Amazon's host names.
#include "nodes/gateway/import/bucket_client.h"

#include "nodes/gateway/http/http_server.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// Answers with an error for some time, and then with an empty listing.
struct FailingBucket {
  Task<> serve(Env& env) {
    const Instant end = env.now() + lasts;
    HttpServer running(env, {.memory = kUploadMemory},
                       [&](HttpExchange& exchange) { return handle(exchange, env.now() < end); });
    co_await running.serve(env.network().listen({"server", 80}).value());
  }

  Task<> handle(HttpExchange& exchange, bool fails) {
    std::ignore = co_await exchange.answer(
        {.status = fails ? status : 200, .headers = {}},
        fails ? "<Error><Code>" + code + "</Code></Error>" : "<ListBucketResult/>");
  }

  Task<> list(Env& env) {
    co_await env.sleep(1s);
    BucketClient client(env, {{.address = {"server", 80}, .key = {}}, "bucket"}, 1min,
                        limits::kMiB);
    listed = (co_await client.list("", false, {})).has_value();
  }

  bool is_outlasted() {
    sim::World world{1};
    sim::Host& server = world.add_host("server", {});
    sim::Host& client = world.add_host("client", {});
    server.set_main([this](Env& env) { return serve(env); });
    client.set_main([this](Env& env) { return list(env); });
    server.boot();
    client.boot();
    world.run_for(lasts + 1min);
    return listed.value();
  }

  int status;
  std::string code;
  Duration lasts;
  // NOLINTNEXTLINE(readability-redundant-member-init): most cases leave the member out
  std::optional<bool> listed = {};
};

TEST_CASE("each kind of failure of a store is retried for its own time") {
  for (FailingBucket bucket : {FailingBucket{503, "SlowDown", 14min},
                               {502, "", 160s},
                               {200, "InternalError", 45s},
                               {409, "NeverHeardOf", 45s},
                               {404, "", 10s}}) {
    CAPTURE(bucket.status);
    CHECK(bucket.is_outlasted());
    bucket.lasts *= 3;
    CHECK_FALSE(bucket.is_outlasted());
  }
  FailingBucket refusing{403, "AccessDenied", 2s};
  CHECK_FALSE(refusing.is_outlasted());
}

TEST_CASE("a host of Amazon keeps its bucket and service in another region") {
  const auto moved = [](std::string_view name) {
    auto host = AmazonHost::parse(name);
    if (host) host->region = "eu-west-1";
    return host ? host->bucket + ' ' + host->to_string() : "";
  };
  CHECK_EQ(moved("s3.amazonaws.com"), " s3.eu-west-1.amazonaws.com");
  CHECK_EQ(moved("a.s3.s3-us-west-2.amazonaws.com"), "a.s3 a.s3.s3.eu-west-1.amazonaws.com");
  CHECK_EQ(moved("a.s3.dualstack.us-east-2.amazonaws.com"),
           "a a.s3.dualstack.eu-west-1.amazonaws.com");
  CHECK_EQ(moved("a.s3-accelerate.amazonaws.com"), "a a.s3-accelerate.amazonaws.com");
  CHECK_EQ(moved("bucket.vpce-1.s3.us-east-1.vpce.amazonaws.com"), "");
  CHECK_EQ(moved("a.s3.example.org"), "");
}

}  // namespace
}  // namespace dogfs::nodes
