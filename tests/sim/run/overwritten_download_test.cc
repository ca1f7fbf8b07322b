// A mount overwrites a file between its lookup and the read of a download or a copy.
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "core/env/nursery.h"
#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/gateway.h"
#include "nodes/gateway/objects/object_file_source.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/unmounted_client.h"
#include "sim/run/workloads/objects/gateway_connection.h"

#include "tests/doctest.h"

namespace dogfs::sim::posix {
namespace {

constexpr int kOverwrittenFiles = 4;
constexpr int kDownloadsPerOverwrite = 24;

Task<> serve_overwritten(Env& env, Cluster& cluster) {
  nodes::GatewayOptions options;
  options.listen = cluster.gateway_address("gateway");
  options.client = cluster.client_options();
  options.s3.keys = {visitor_key()};
  nodes::Gateway gateway(env, std::move(options));
  std::ignore = co_await gateway.run();
}

void start_for_overwrites(DrillFixture& fixture) {
  fixture.cluster().start();
  fixture.world().run_for(5s);
  Host& gateway = fixture.world().add_host("gateway", {});
  gateway.set_main([&](Env& env) { return serve_overwritten(env, fixture.cluster()); });
  gateway.boot();
  fixture.world().run_for(1s);
}

struct OverwrittenDownloads {
  Task<> download(Env& env, std::string path, Duration delay) {
    co_await env.sleep(delay);
    GatewayConnection connection(env, cluster.gateway_address("gateway"));
    const auto answer =
        co_await connection.ask({.path = "/api/v1/files" + path}, visitor_key(), 0s);
    if (removes && answer && answer->status == 404) co_return;
    CHECK((answer && answer->good()));
    if (answer) bodies[std::string(answer->headers.get("etag"))].insert(answer->body);
  }

  static Task<> remove(OperatorClients clients, std::string path) {
    CHECK(co_await clients.client.remove(path, false));
  }

  Task<> race(OperatorClients clients, Kernel& kernel, Nursery& downloads, std::string name) {
    const std::string path = directory + "/" + name;
    const auto appender = (co_await clients.client.open_append(path, {.create = true})).value();
    CHECK(co_await appender->append(Buffer::take(std::string("old"))));
    const auto file = co_await kernel.open(kernel.root(), name, {1, {.writes = true}});
    if (removes) CHECK(co_await kernel.write(file.value(), 0, Buffer::take(std::string("old"))));
    if (removes) CHECK(co_await kernel.sync(file.value()));
    co_await download(clients.env, path, 0s);
    for (int i = 0; i < kDownloadsPerOverwrite; ++i)
      downloads.spawn(download(clients.env, path, i * 500us));
    co_await clients.env.sleep(8ms);
    if (removes) downloads.spawn(remove(clients, path));
    CHECK(co_await kernel.write(file.value(), 0, Buffer::take(std::string("new"))));
    CHECK(co_await kernel.close(file.value()));
    co_await downloads.join();
  }

  Task<> race_often(OperatorClients clients, Kernel& kernel) {
    for (int i = 0; i < kOverwrittenFiles; ++i)
      co_await nursery(clients.env, [&](Nursery& downloads) {
        return race(clients, kernel, downloads, std::to_string(i));
      });
  }

  Task<> mount_and_race(OperatorClients clients) {
    CHECK(co_await clients.client.make_directory(directory, true, {}));
    if (removes) CHECK(co_await clients.client.set_trash(60));
    Kernel kernel(clients.env, clients.client, {.path = directory});
    CHECK(co_await kernel.serve([&] { return race_often(clients, kernel); }));
  }

  Cluster& cluster;
  std::string directory;
  bool removes;  // removes the file while the mount writes to it
  std::map<std::string, std::set<std::string>> bodies;  // by ETag
};

TEST_CASE("a download has the bytes of its ETag while a mount writes") {
  for (const std::string directory : {"/bucket", "/.plain", "/.removed"}) {
    CAPTURE(directory);
    const RunOptions options;
    DrillFixture fixture(1, {}, options);
    OverwrittenDownloads trial{fixture.cluster(), directory, directory == "/.removed", {}};
    start_for_overwrites(fixture);
    REQUIRE(fixture.perform(
        "downloads", [&](OperatorClients clients) { return trial.mount_and_race(clients); }));
    for (const auto& [etag, bodies] : trial.bodies) CHECK_EQ(bodies.size(), 1);
  }
}

struct OverwrittenSources {
  enum class Then { kStays, kMoves, kMovesWithOldTime, kGrows };
  enum class Change { kOverwrite, kAppend, kRemoval };

  Task<> put(std::string name, std::string bytes) const {
    nodes::MemorySource source(std::move(bytes));
    CHECK(co_await clients.client.put("/bucket/" + name, source, {.overwrite = true}));
  }

  Task<> append(std::string name, std::string bytes) const {
    const auto appender = co_await clients.client.open_append("/bucket/" + name, {.create = true});
    CHECK(co_await appender.value()->append(Buffer::take(std::move(bytes))));
  }

  Task<> overwrite(std::string name, std::string bytes) {
    const auto file = co_await kernel.open(kernel.root(), name, {1, {.writes = true}});
    CHECK(co_await kernel.write(file.value(), 0, Buffer::take(std::move(bytes))));
    CHECK(co_await kernel.close(file.value()));
  }

  Task<metadata::ObjectVersion> look_up(std::string name) const {
    const auto found = co_await clients.client.ask_objects<metadata::ObjectFound>(
        metadata::ObjectQuery{{{"bucket"}, name}});
    co_return found.value().object.value();
  }

  Task<std::string> read(metadata::ObjectVersion object) const {
    nodes::ObjectFileSource source(clients.client, object.file, 0, object.length);
    source.expect("bucket", object);
    const auto bytes = co_await source.read(object.length);
    CHECK((bytes || bytes.error().is(Code::kUnavailable)));
    co_return std::string(bytes ? bytes->text() : "refused");
  }

  Task<> expect_refusal(metadata::ObjectVersion object, Duration delay) const {
    co_await clients.env.sleep(delay);
    while (co_await clients.client.locate(object.file, 0))
      CHECK_EQ(co_await read(object), "refused");
  }

  // Races copies of an overwritten inline file against its deletion. An open reads all its bytes.
  Task<> remove_during(Nursery& copies) {
    co_await put("inline", "old");
    const metadata::ObjectVersion object = co_await look_up("inline");
    co_await overwrite("inline", "new");
    CHECK(co_await clients.client.remove("/bucket/inline", false, true));
    co_await clients.env.sleep(29900ms);  // a removed file lingers for 30 seconds
    CHECK(co_await clients.client.locate(object.file, 0));
    for (int i = 0; i < 4; ++i) copies.spawn(expect_refusal(object, i * 700us));
    co_await copies.join();
  }

  // Returns the bytes that a copy gets if its source is "old" at the lookup, and may then change.
  Task<std::string> copy(bool appending, bool overwrites, Then then) {
    const std::string name = std::to_string(++files);
    const std::string path = "/bucket/" + name;
    co_await (appending ? append(name, "old") : put(name, "old"));
    const metadata::ObjectVersion object = co_await look_up(name);
    if (overwrites) co_await overwrite(name, "new");
    if (then == Then::kGrows) co_await append(name, "more");
    if (then == Then::kMovesWithOldTime)
      CHECK(co_await clients.client.set_attributes({.path = path, .modified = object.modified}));
    if (then == Then::kMoves || then == Then::kMovesWithOldTime)
      CHECK(co_await clients.client.rename(path, path + ".moved"));
    co_return co_await read(object);
  }

  Task<> copy_through_s3(Duration delay) {
    co_await clients.env.sleep(delay);
    const std::string path = fmt::format("/bucket/{}", ++files);
    nodes::S3Request request{.method = "PUT", .path = path};
    request.headers.add("x-amz-copy-source", "/bucket/source");
    request.headers.add("x-amz-checksum-algorithm", "SHA256");
    GatewayConnection connection(clients.env, gateway);
    CHECK_EQ((co_await connection.ask(request, visitor_key(), 0s)).value().status, 200);
    const auto copied = co_await connection.ask({.path = path}, visitor_key(), 0s);
    CHECK((copied && (copied->body == "old" || copied->body == "longer")));
  }

  Task<> overwrite_during(Nursery& copies) {
    co_await put("source", "old");
    for (int i = 0; i < kDownloadsPerOverwrite; ++i) copies.spawn(copy_through_s3(i * 500us));
    co_await clients.env.sleep(3ms);
    co_await overwrite("source", "longer");
    co_await copies.join();
  }

  Task<> check_copies() {
    using enum Then;
    for (const bool appending : {false, true})
      for (const Then then : {kStays, kMoves, kMovesWithOldTime, kGrows}) {
        const std::string bytes = co_await copy(appending, true, then);
        CHECK_MESSAGE(bytes == "refused", appending, " ", std::to_underlying(then));
      }
    co_await nursery(clients.env, [this](Nursery& copies) { return remove_during(copies); });
    co_await nursery(clients.env, [this](Nursery& copies) { return overwrite_during(copies); });
    CHECK_EQ(co_await copy(false, false, kMoves), "old");
    CHECK_EQ(co_await copy(true, false, kMoves), "old");
    CHECK_EQ(co_await copy(true, false, kGrows), "old");
  }

  // Downloads an archive whose second file changes while the first is still being sent.
  Task<std::string> archive(std::string version, Change change) {
    const std::string name = fmt::format("second{}", ++files);
    co_await (change == Change::kOverwrite ? put(name, "old bytes") : append(name, "old bytes"));
    nodes::S3Request request{.path = "/api/v1/archive",
                             .query = {{"path", "/bucket"}, {"name", "first"}, {"name", name}}};
    request.headers.add("connection", "close");
    std::string head = nodes::signed_head({.address = gateway, .key = visitor_key()}, request,
                                          "UNSIGNED-PAYLOAD", clients.env.wall_now().seconds());
    head.replace(head.find("HTTP/1.1"), version.size(), version);
    Stream stream = (co_await clients.env.network().connect(gateway)).value();
    co_await asio::async_write(stream, asio::buffer(head), asio::use_awaitable);
    co_await clients.env.sleep(100ms);
    if (change == Change::kOverwrite) co_await overwrite(name, "new and longer");
    if (change == Change::kAppend) co_await append(name, "more");
    if (change == Change::kRemoval)
      CHECK(co_await clients.client.remove("/bucket/" + name, false, true));
    std::string answer;
    co_await asio::async_read(stream, asio::dynamic_buffer(answer),
                              asio::as_tuple(asio::use_awaitable));
    CHECK(answer.contains(" 200 "));
    co_return answer;
  }

  Task<> check_archives() {
    const std::string end_record = "PK\5\6";
    co_await put("first", std::string(5 << 20, 'x'));
    const std::string chunked = co_await archive("HTTP/1.1", Change::kOverwrite);
    CHECK((chunked.contains("new and longer") && chunked.contains(end_record)));
    const std::string fixed = co_await archive("HTTP/1.0", Change::kOverwrite);
    CHECK_FALSE(fixed.contains(end_record));
    const std::string grown = co_await archive("HTTP/1.0", Change::kAppend);
    CHECK((grown.contains("old bytesPK") && grown.contains(end_record)));
    const std::string removed = co_await archive("HTTP/1.1", Change::kRemoval);
    // A removed log keeps its records while it lingers for mounts.
    CHECK((removed.contains("old bytes") && removed.contains(end_record)));
  }

  using Check = Task<> (OverwrittenSources::*)();

  static Task<> mount_and_check(OperatorClients clients, Address gateway, Check check) {
    CHECK(co_await clients.client.make_directory("/bucket", true, {}));
    Kernel kernel(clients.env, clients.client, {.path = "/bucket"});
    OverwrittenSources trial{clients, kernel, std::move(gateway)};
    CHECK(co_await kernel.serve([&] { return (trial.*check)(); }));
  }

  static void run(Check check) {
    const RunOptions options;
    DrillFixture fixture(1, {}, options);
    start_for_overwrites(fixture);
    REQUIRE(fixture.perform("reads", [&](OperatorClients clients) {
      return mount_and_check(clients, fixture.cluster().gateway_address("gateway"), check);
    }));
  }

  OperatorClients clients;
  Kernel& kernel;
  Address gateway;
  int files = 0;
};

TEST_CASE("a copy takes no bytes that a mount has written since its lookup") {
  OverwrittenSources::run(&OverwrittenSources::check_copies);
}

TEST_CASE("an archive does not cut a file that a mount has written to its planned length") {
  OverwrittenSources::run(&OverwrittenSources::check_archives);
}

}  // namespace
}  // namespace dogfs::sim::posix
