// A mount overwrites a file between its lookup and the read of a download or a copy.
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "core/env/nursery.h"
#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "nodes/gateway/gateway.h"
#include "nodes/gateway/objects/file_source.h"
#include "sim/run/runner/drills/drill_stage.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/visitor.h"
#include "sim/run/workloads/objects/gateway_connection.h"

#include "tests/doctest.h"

namespace dogfs::sim::posix {
namespace {

constexpr int kOverwrittenFiles = 4;
constexpr int kDownloadsPerOverwrite = 24;

struct OverwrittenDownloads {
  Task<> run_gateway(Env& env) const {
    nodes::GatewayOptions options;
    options.listen = cluster.gateway_address("gateway");
    options.client = cluster.client_options();
    options.s3.keys = {visitor_key()};
    nodes::Gateway gateway(env, std::move(options));
    std::ignore = co_await gateway.run();
  }

  Task<> download(Env& env, std::string path, Duration delay) {
    co_await env.sleep(delay);
    GatewayConnection connection(env, cluster.gateway_address("gateway"));
    const auto answer =
        co_await connection.ask({.path = "/api/v1/files" + path}, visitor_key(), 0s);
    if (removes && answer && answer->status == 404) co_return;
    CHECK((answer && answer->good()));
    if (answer) bodies[std::string(answer->headers.get("etag"))].insert(answer->body);
  }

  static Task<> remove(Desk desk, std::string path) {
    CHECK(co_await desk.client.remove(path, false));
  }

  static Task<> copy_moved_source(Desk desk, Kernel& kernel, std::string name, bool overwrites) {
    const auto found = co_await desk.client.ask_objects<metadata::ObjectFound>(
        metadata::ObjectQuery{{{"bucket"}, name}});
    const metadata::ObjectVersion object = found.value().object.value();
    nodes::FileSource source(desk.client, object.file, 0, object.length);
    source.expect("bucket", object);
    if (overwrites) {
      const auto file = co_await kernel.open(kernel.root(), name, {1, {.writes = true}});
      CHECK(co_await kernel.write(file.value(), 0, Buffer::take(std::string("longer"))));
      CHECK(co_await kernel.close(file.value()));
    }
    CHECK(co_await desk.client.rename("/bucket/" + name, "/bucket/moved"));
    const auto bytes = co_await source.read(object.length);
    CHECK_EQ(bytes.has_value(), !overwrites);
  }

  Task<> race(Desk desk, Kernel& kernel, Nursery& downloads, std::string name) {
    const std::string path = directory + "/" + name;
    const auto appender = (co_await desk.client.open_append(path, {.create = true})).value();
    CHECK(co_await appender->append(Buffer::take(std::string("old"))));
    const auto file = co_await kernel.open(kernel.root(), name, {1, {.writes = true}});
    if (removes) CHECK(co_await kernel.write(file.value(), 0, Buffer::take(std::string("old"))));
    if (removes) CHECK(co_await kernel.sync(file.value()));
    co_await download(desk.env, path, 0s);
    for (int i = 0; i < kDownloadsPerOverwrite; ++i)
      downloads.spawn(download(desk.env, path, i * 500us));
    co_await desk.env.sleep(8ms);
    if (removes) downloads.spawn(remove(desk, path));
    CHECK(co_await kernel.write(file.value(), 0, Buffer::take(std::string("new"))));
    CHECK(co_await kernel.close(file.value()));
    co_await downloads.join();
  }

  Task<> race_often(Desk desk, Kernel& kernel) {
    for (int i = 0; i < kOverwrittenFiles; ++i)
      co_await nursery(desk.env, [&](Nursery& downloads) {
        return race(desk, kernel, downloads, std::to_string(i));
      });
    if (directory != "/bucket") co_return;
    co_await copy_moved_source(desk, kernel, "0", false);
    co_await copy_moved_source(desk, kernel, "1", true);
  }

  Task<> mount_and_race(Desk desk) {
    CHECK(co_await desk.client.make_directory(directory, true, {}));
    if (removes) CHECK(co_await desk.client.set_trash(60));
    Kernel kernel(desk.env, desk.client, {.path = directory});
    CHECK(co_await kernel.serve([&] { return race_often(desk, kernel); }));
  }

  Cluster& cluster;
  std::string directory;
  bool removes;                                         // the file, while the mount writes to it
  std::map<std::string, std::set<std::string>> bodies;  // by ETag
};

TEST_CASE("a download or a copy has the bytes of its ETag while a mount writes") {
  for (const std::string directory : {"/bucket", "/.plain", "/.removed"}) {
    CAPTURE(directory);
    const RunOptions options;
    DrillStage stage(1, {}, true, options);
    OverwrittenDownloads trial{stage.cluster(), directory, directory == "/.removed", {}};
    stage.cluster().start();
    stage.world().run_for(5s);
    Host& gateway = stage.world().add_host("gateway", {});
    gateway.set_main([&](Env& env) { return trial.run_gateway(env); });
    gateway.boot();
    stage.world().run_for(1s);
    REQUIRE(stage.perform("downloads", [&](Desk desk) { return trial.mount_and_race(desk); }));
    for (const auto& [etag, bodies] : trial.bodies) CHECK_EQ(bodies.size(), 1);
  }
}

}  // namespace
}  // namespace dogfs::sim::posix
