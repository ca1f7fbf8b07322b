// Tests the multi-step operations of nodes/client/procedures in simulation, also when interrupted.
#include <functional>
#include <map>
#include <string>

#include "core/chunk/shard_file.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/client/procedures/continued_put.h"
#include "nodes/client/procedures/fsck.h"
#include "nodes/client/procedures/recovery/export_text.h"
#include "nodes/client/procedures/recovery/rescue.h"
#include "nodes/client/procedures/restore.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

template <class T>
Task<> keep_procedure_result(Task<T> task, std::optional<T>& result) {
  result = co_await std::move(task);
}

Task<Result<procedures::FsckReport>> fsck_of_root(Env& env, Client& client, ClientOptions options) {
  GroupAdmin admin(env, options.metadata, {});
  co_return co_await procedures::fsck(env, client, admin,
                                      {.paths = {"/"}, .names_only = true, .deep = true});
}

struct ProcedureRig : LocalCluster {
  explicit ProcedureRig(int chunks = 3, uint32_t version = metadata::kLatestClusterVersion)
      : LocalCluster(
            {.chunks = chunks, .policy = "rs-2-1", .inline_bytes = 64, .version = version}) {}

  // Runs one task on a new client.
  template <class Make, class T = std::invoke_result_t<Make, Env&, Client&>::value_type>
  T result_of(Make make) {
    std::optional<T> result;
    REQUIRE(run([&](Env& env, Client& client) {
      return keep_procedure_result(make(env, client), result);
    }));
    return *std::move(result);
  }

  // Kills the client when the metadata server has seen `calls` calls. False if it finished first.
  template <class Make>
  bool cut_off(int calls, Make make) {
    std::optional<typename std::invoke_result_t<Make, Env&, Client&>::value_type> result;
    metadata.on_call = [&] { --calls; };
    start(
        [&](Env& env, Client& client) { return keep_procedure_result(make(env, client), result); });
    while (calls > 0 && !ended()) world.run_for(50us);
    if (!ended()) client_host.crash();
    metadata.on_call = [] {};
    world.run_for(1s);
    return !result;
  }

  void store(const std::string& path, const std::string& bytes) {
    REQUIRE(result_of([&](Env&, Client& client) {
      return client.make_directory(path.substr(0, path.rfind('/')), true, std::nullopt);
    }));
    MemorySource source(bytes);
    REQUIRE(result_of([&](Env&, Client& client) { return client.put(path, source, {}); }));
  }

  std::string bytes_at(const std::string& path) {
    MemorySink sink;
    return result_of([&](Env&, Client& client) { return client.get(path, sink, {}); }) ? sink.bytes
                                                                                       : "absent";
  }

  metadata::ListEntry remove_to_trash(const std::string& path) {
    REQUIRE(result_of([](Env&, Client& client) { return client.set_trash(3600); }));
    REQUIRE(result_of([&](Env&, Client& client) { return client.remove(path, true); }));
    return result_of([](Env&, Client& client) { return procedures::removed_entries(client); })
        .value()
        .back();
  }

  // The path of a server's only shard file.
  std::string shard_on(int server) {
    for (const std::string& path : chunk(server).disk_image().files())
      if (path.starts_with("shards/")) return path;
    return "";
  }
};

class ResumableBytes final : public procedures::FileSource {
 public:
  explicit ResumableBytes(const std::string& bytes) : bytes_(Buffer::copy(bytes)) {}
  Task<Result<Buffer>> read(size_t max) override {
    const Buffer piece = bytes_.slice(at_, std::min(max, bytes_.size() - at_));
    at_ += piece.size();
    co_return piece;
  }
  Result<void> seek(uint64_t offset) override {
    at_ = offset;
    return {};
  }
  const std::string& path() const override { return name_; }
  const std::string& state() const override { return name_; }
  std::optional<uint64_t> size() const override { return bytes_.size(); }
  bool is_unchanged() const override { return true; }

 private:
  const std::string name_ = "film";
  Buffer bytes_;
  size_t at_ = 0;
};

TEST_CASE("one file of a removed directory is restored alone") {
  ProcedureRig rig;
  for (const char* path : {"/d/deep/a", "/d/b"}) rig.store(path, path);
  const metadata::ListEntry entry = rig.remove_to_trash("/d");
  CHECK_FALSE(procedures::plan_trash_restore(entry, "/dog"));
  const auto way = procedures::plan_trash_restore(entry, "/d/deep/a").value();
  CHECK(rig.result_of([&](Env&, Client& client) { return procedures::restore(client, way, {}); }));
  CHECK_EQ(rig.bytes_at("/d/deep/a"), "/d/deep/a");
  CHECK_EQ(rig.bytes_at("/d/b"), "absent");
}

TEST_CASE("a merge from the trash that is cut off at any call loses and replaces no file") {
  int calls = 0;
  for (bool cut = true; cut;) {
    ProcedureRig rig;
    for (const char* path : {"/d/a", "/d/b", "/d/deep/c"}) rig.store(path, "old");
    const auto way = procedures::plan_trash_restore(rig.remove_to_trash("/d"), "/d").value();
    for (const char* path : {"/d/b", "/d/deep/e"}) rig.store(path, "new");
    const auto merge = [&](Env&, Client& client) {
      return procedures::restore(client, way, {.merge = true});
    };
    cut = rig.cut_off(++calls, merge);
    CHECK_FALSE(rig.result_of(merge));
    for (const char* path : {"/d/a", "/d/deep/c"}) CHECK_EQ(rig.bytes_at(path), "old");
    for (const char* path : {"/d/b", "/d/deep/e"}) CHECK_EQ(rig.bytes_at(path), "new");
    CHECK_EQ(rig.bytes_at(way.from + "/b"), "old");
  }
  CHECK_GT(calls, 8);
}

TEST_CASE("a resumable put that is cut off shows no partial file, and continues") {
  const std::string bytes = pattern(2 * procedures::kPutPieceBytesMin, 1);
  ResumableBytes source(bytes);
  const auto put = [&](Env&, Client& client) {
    return procedures::put_further(client, source, "/d/film", procedures::kPutPieceBytesMin, {});
  };
  int continued = 0;
  for (int calls = 1;; ++calls) {
    CAPTURE(calls);
    ProcedureRig rig;
    rig.store("/d/film", "old");
    if (!rig.cut_off(calls, put)) break;
    const std::string between = rig.bytes_at("/d/film");
    CHECK((between == "old" || between == bytes));
    if (rig.result_of(put).value().begun_at > 0) ++continued;
    CHECK((rig.bytes_at("/d/film") == bytes));
    const auto page = rig.result_of([](Env&, Client& client) { return client.list("/d", "", 9); });
    CHECK_EQ(page.value().listing.entries.size(), 1);
  }
  CHECK_GT(continued, 0);
}

TEST_CASE("fsck tells a whole file from a degraded and from an unreadable file") {
  ProcedureRig rig;
  rig.store("/d/deep/a", pattern(100'000, 1));
  const auto check = [&](Env& env, Client& client) {
    return fsck_of_root(env, client, rig.client_options);
  };
  CHECK(rig.result_of(check).value().is_whole());
  REQUIRE(rig.chunk(1).disk_image().rot(rig.shard_on(1), 10, 1));
  CHECK(rig.result_of(check).value().degraded.contains("/d/deep/a"));
  rig.chunk(2).crash();
  CHECK(rig.result_of(check).value().unreadable.contains("/d/deep/a"));
}

TEST_CASE("the text of an export is imported whole, also after an import that was cut off") {
  ProcedureRig old;
  old.store("/d/deep/a", "small");
  MemorySink text;
  const auto exported =
      old.result_of([&](Env&, Client& client) { return procedures::export_text(client, text); });
  ProcedureRig fresh(0);
  MemorySource half(text.bytes.substr(0, text.bytes.rfind("{\"end\"")));
  CHECK_FALSE(fresh.result_of(
      [&](Env&, Client& client) { return procedures::import_text(client, half, {}); }));
  MemorySource whole(text.bytes, 7);
  const auto rows = fresh.result_of(
      [&](Env&, Client& client) { return procedures::import_text(client, whole, {}); });
  CHECK_EQ(rows.value(), exported.value().rows);
  CHECK_EQ(fresh.bytes_at("/d/deep/a"), "small");
}

TEST_CASE("a rescue decodes around damaged cells, and reports a stripe that is lost") {
  ProcedureRig rig;
  const std::string bytes = pattern(100'000, 2);
  rig.store("/d/a", bytes);
  std::map<std::string, std::string> shards;
  procedures::BlockFiles files{.open = [&](const std::string& name) {
    const auto read = [&, name](uint64_t at, size_t count) {
      return shards[name].substr(at, count);
    };
    return procedures::RawStoredFile{name, shards[name].size(), read};
  }};
  for (int server = 1; server <= 3; ++server) {
    const std::string path = rig.shard_on(server);
    const std::string name = path.substr(path.rfind('/') + 1);
    shards[name] = *rig.chunk(server).disk_image().durable_bytes(path);
    files.shards[chunk::parse_file_name(name).value().generation].push_back(name);
  }
  std::string rescued;
  const auto rescue = [&] {
    rescued.clear();
    const auto write = [&](uint64_t, ByteView piece) {
      rescued.append(piece.begin(), piece.end());
      return Result<void>();
    };
    return procedures::rescue_block({}, files, [](const auto&) { return Result<void>(); }, write);
  };
  shards.begin()->second[0] ^= 1;
  shards.rbegin()->second[20'000] ^= 1;
  CHECK(rescue().value().missing.empty());
  CHECK((rescued == bytes));
  shards.rbegin()->second[0] ^= 1;
  CHECK_EQ(rescue().value().missing.size(), 1);
  CHECK((rescued == bytes.substr(32 * limits::kKiB)));
}

TEST_CASE("a refusal keeps its reason when a retry gets the stored reply") {
  for (const uint32_t version : {metadata::kMountsVersion, metadata::kStoredReasonsVersion}) {
    ProcedureRig rig(3, version);
    rig.store("/d/a", "a");
    int removals = 0;
    rig.metadata.falsify = [&](const metadata::Operation& operation) {
      if (std::holds_alternative<metadata::Remove>(operation) && ++removals == 1)
        rig.metadata.replies_to_lose = 1;
    };
    const auto done =
        rig.result_of([](Env&, Client& client) { return client.remove("/d", false); });
    REQUIRE_FALSE(done);
    CHECK(done.error().is(ErrorReason::kNotEmpty));
    CHECK_EQ(removals, 2);
  }
}

}  // namespace
}  // namespace dogfs::nodes::testing
