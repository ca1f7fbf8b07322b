// Every metadata disk is destroyed; a new group is founded with the cluster's id, the exported
// namespace is imported, and the files are read back from the chunk servers that were there.
#include <map>

#include "core/env/nursery.h"
#include "core/namespace/recovery/import_plan.h"
#include "nodes/chunk/chunk_node.h"
#include "nodes/client/admin/group_steps.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/metadata/metadata_node.h"
#include "nodes/metadata/partition/group_options.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

constexpr ClusterId kCluster{9};
constexpr uint32_t kMetadata = 3;
constexpr int kChunk = 7;

std::string metadata_name(uint32_t number) { return fmt::format("meta-{}", number); }

class Collected : public RowSink {
 public:
  Task<Result<void>> take(metadata::BeginImport now,
                          std::vector<metadata::ImportedRow> part) override {
    settings = now;
    for (auto& row : part) rows.push_back(std::move(row));
    co_return Result<void>();
  }
  metadata::BeginImport settings;
  std::vector<metadata::ImportedRow> rows;
};

class SlowlyCollected final : public Collected {
 public:
  explicit SlowlyCollected(Env& env) : env_(env) {}
  Task<Result<void>> take(metadata::BeginImport now,
                          std::vector<metadata::ImportedRow> part) override {
    co_await env_.sleep(6s);
    co_return co_await Collected::take(now, std::move(part));
  }

 private:
  Env& env_;
};

class Bench {
 public:
  using Script = std::function<Task<>(Client&)>;

  explicit Bench(uint64_t seed = 3) : world_(seed), client_(world_.add_host("client", {})) {
    for (uint32_t i = 1; i <= kMetadata; ++i) {
      metadata_.push_back(&world_.add_host(metadata_name(i), {}));
      metadata_.back()->set_main([this, i](Env& env) { return metadata_main(env, i); });
    }
    for (int i = 1; i <= kChunk; ++i) {
      const auto name = fmt::format("chunk-{}", i);
      chunk_.push_back(&world_.add_host(name, {}));
      chunk_.back()->set_main([name](Env& env) { return chunk_main(env, name); });
      chunk_.back()->boot();
    }
    found();
  }

  // A new group of metadata servers with blank disks.
  void found() {
    ++life_;
    for (sim::Host* host : metadata_) {
      if (host->up()) host->lose_disk();
      host->boot();
    }
    world_.run_for(10s);
  }

  void run(Script script) {
    if (client_.up()) client_.crash();
    bool ended = false;
    client_.set_main([&](Env& env) { return client_main(env, script, ended); });
    client_.boot();
    for (int i = 0; i < 600 && !ended; ++i) world_.run_for(100ms);
    REQUIRE(ended);
  }

  // Kills the client and a metadata server after this time, and starts that server again.
  void cut_off(Script script, Duration time, size_t server) {
    if (client_.up()) client_.crash();
    bool ended = false;
    client_.set_main([&](Env& env) { return client_main(env, script, ended); });
    client_.boot();
    world_.run_for(time);
    if (client_.up()) client_.crash();
    metadata_.at(server)->power_off();
    metadata_.at(server)->boot();
    world_.run_for(10s);
  }

  // Pauses each metadata server in turn, so that all groups get other leaders meanwhile.
  void run_through_elections(Script script) {
    if (client_.up()) client_.crash();
    bool ended = false;
    client_.set_main([&](Env& env) { return client_main(env, script, ended); });
    client_.boot();
    for (sim::Host* host : metadata_) {
      world_.run_for(2s);
      host->process()->pause();
      world_.run_for(3s);
      host->process()->resume();
    }
    world_.run_for(30s);
    REQUIRE(ended);
  }

  void split_into(uint32_t groups) {
    if (client_.up()) client_.crash();
    client_.set_main([groups](Env& env) { return split_main(env, groups); });
    client_.boot();
    for (int i = 0; i < 600 && !client_.process()->ended(); ++i) world_.run_for(100ms);
    REQUIRE(client_.process()->ended());
  }

  void wait(Duration time) { world_.run_for(time); }
  sim::Host& chunk(int number) { return *chunk_.at(static_cast<size_t>(number - 1)); }

  // Does that to chunk-1; how many shards the metadata have there.
  uint64_t change_first_server(GroupAdmin::ServersAction action) {
    uint64_t shards = 0;
    if (client_.up()) client_.crash();
    client_.set_main([&](Env& env) { return admin_main(env, action, shards); });
    client_.boot();
    for (int i = 0; i < 60'000 && !client_.process()->ended(); ++i) world_.run_for(1ms);
    REQUIRE(client_.process()->ended());
    return shards;
  }

 private:
  static Address address(uint32_t number) { return {metadata_name(number), 7000}; }

  Task<> metadata_main(Env& env, uint32_t number) {
    MetadataNodeOptions options;
    options.listen = address(number);
    options.founding.policy = *placement::Policy::parse("rs-4-2");
    options.founding.block_bytes = limits::kMiB;
    options.founding.cell_bytes = life_ == 1 ? 16 * limits::kKiB : 64 * limits::kKiB;
    options.raft.node = NodeId(number);
    options.raft.cluster = kCluster;
    Bootstrap bootstrap{.store = StoreId(100 * life_ + number), .voters = {}};
    for (uint32_t i = 1; i <= kMetadata; ++i) {
      options.raft.peers.push_back({NodeId(i), metadata_name(i), address(i)});
      bootstrap.voters.push_back({NodeId(i), StoreId(100 * life_ + i)});
    }
    options.raft.bootstrap = bootstrap;
    MetadataNode node(env, options);
    auto ended = co_await node.run();
    env.log().error("the metadata server ended: {}", ended.error());
  }

  static Task<> chunk_main(Env& env, std::string name) {
    ChunkNodeOptions options;
    options.name = name;
    options.cluster = kCluster;
    options.listen = options.advertise = {name, 7100};
    for (uint32_t i = 1; i <= kMetadata; ++i) options.metadata.push_back(address(i));
    ChunkNode node(env, options);
    auto ended = co_await node.run();
    FAIL_CHECK("a chunk server ended: " << ended.error().message);
  }

  static Task<> admin_main(Env& env, GroupAdmin::ServersAction action, uint64_t& shards) {
    GroupAdmin admin(env, {address(1), address(2), address(3)}, kCluster);
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(admin.run());
      return change_server(admin, action, shards);
    });
  }

  static Task<> split_main(Env& env, uint32_t groups) {
    GroupAdmin admin(env, {address(1), address(2), address(3)}, kCluster);
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(admin.run());
      return split(env, admin, groups);
    });
  }

  static Task<> split(Env& env, GroupAdmin& admin, uint32_t groups) {
    GroupsChange change;
    change.action = GroupsChange::Action::kSplit;
    change.into = groups;
    const auto done = co_await split_groups(env, admin, change, [](const auto&) {});
    REQUIRE_MESSAGE(done.has_value(), done.error().message);
  }

  static Task<> change_server(GroupAdmin& admin, GroupAdmin::ServersAction action,
                              uint64_t& shards) {
    const std::vector<std::string> names{"chunk-1"};
    const auto view = co_await admin.change_servers(names, action);
    REQUIRE_MESSAGE(view.has_value(), view.error().message);
    shards = view->shards();
  }

  static Task<> client_main(Env& env, Script script, bool& ended) {
    ClientOptions options;
    options.cluster = kCluster;
    for (uint32_t i = 1; i <= kMetadata; ++i) options.metadata.push_back(address(i));
    Client client(env, options);
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(client.run());
      return script(client);
    });
    ended = true;
  }

  sim::World world_;
  sim::Host& client_;
  std::vector<sim::Host*> metadata_, chunk_;
  uint64_t life_ = 0;
};

using Files = std::map<std::string, std::string>;

Task<> put_all(Client& client, const Files& files) {
  REQUIRE((co_await client.make_directory("/d/e", true, std::nullopt)).has_value());
  for (const auto& [path, bytes] : files) {
    MemorySource source(bytes);
    const auto stored = co_await client.put(path, source, {});
    REQUIRE_MESSAGE(stored.has_value(), stored.error().message);
  }
}

Task<> get_all(Client& client, const Files& files) {
  for (const auto& [path, bytes] : files) {
    CAPTURE(path);
    MemorySink sink;
    const auto got = co_await client.get(path, sink, {});
    REQUIRE_MESSAGE(got.has_value(), got.error().message);
    CHECK((sink.bytes == bytes));
  }
}

Task<> export_all(Client& client, Collected& collected) {
  const auto exported = co_await client.export_namespace(collected);
  REQUIRE_MESSAGE(exported.has_value(), exported.error().message);
  CHECK_EQ(exported->rows, collected.rows.size());
}

Task<> import_all(Client& client, const Collected& collected) {
  const auto refused = co_await client.import_rows({});
  REQUIRE_FALSE(refused.has_value());
  REQUIRE((co_await client.begin_import(collected.settings)).has_value());
  CHECK_EQ((co_await client.stat("/")).error().code, Code::kUnavailable);
  for (const auto& row : collected.rows) {
    const auto taken = co_await client.import_rows({row});
    REQUIRE_MESSAGE(taken.has_value(), taken.error().message);
  }
  const auto finished = co_await client.finish_import(collected.rows.size());
  REQUIRE_MESSAGE(finished.has_value(), finished.error().message);
}

TEST_CASE("files are read back after every metadata disk was destroyed and an export imported") {
  const Files files{{"/small", "some bytes"},
                    {"/d/medium", pattern(100'000, 1)},
                    {"/d/e/large", pattern(3'000'000, 2)},
                    {"/d/empty", ""}};
  const Files later{{"/d/after", pattern(200'000, 3)}, {"/new", "new"}};
  Bench bench;
  Collected collected;
  bench.run([&](Client& client) { return put_all(client, files); });
  bench.run([&](Client& client) { return export_all(client, collected); });
  bench.found();
  bench.run([&](Client& client) { return import_all(client, collected); });
  bench.wait(10s);  // the chunk servers find that they are known again
  bench.run([&](Client& client) { return get_all(client, files); });
  bench.run([&](Client& client) { return put_all(client, later); });
  bench.run([&](Client& client) { return get_all(client, later); });
  bench.run([&](Client& client) { return get_all(client, files); });
}

Task<> export_slowly(Client& client, size_t rows) {
  SlowlyCollected collected(client.put_parts().env);
  co_await export_all(client, collected);
  CHECK_EQ(collected.rows.size(), rows);
}

TEST_CASE("an export goes on when the groups get other leaders") {
  Files files;
  for (uint64_t i = 0; i < 8; ++i) files[fmt::format("/d/{}", i)] = pattern(10, i);
  for (uint32_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    Bench bench(seed);
    Collected before;
    bench.split_into(3);
    bench.run([&](Client& client) { return put_all(client, files); });
    bench.run([&](Client& client) { return export_all(client, before); });
    bench.run_through_elections(
        [&](Client& client) { return export_slowly(client, before.rows.size()); });
  }
}

Task<Result<void>> import_by_plan(Client& client, const Collected& collected) {
  CO_TRY(status, co_await client.cluster_status());
  CO_TRY(plan, metadata::ImportPlan::begin(status.settings, collected.settings));
  for (const auto& row : collected.rows) CO_TRY_VOID(plan.add(row));
  CO_TRY(steps, std::move(plan).finish(status.groups, GroupOptions().stripe_names));
  co_return co_await client.import_into_groups(std::move(steps));
}

// After an import that had reached its end, the cluster refuses another.
Task<> import_unless_done(Client& client, const Collected& collected) {
  const auto imported = co_await import_by_plan(client, collected);
  if (!imported)
    REQUIRE_MESSAGE(imported.error().message.contains("already holds"), imported.error().message);
}

TEST_CASE("an import into other groups is cut off and run again, and the files are read back") {
  Files files;
  for (uint64_t i = 0; i < 8; ++i) files[fmt::format("/d/{}", i)] = pattern(1 + 3000 * i * i, i);
  const Files later{{"/d/after", pattern(200'000, 3)}};
  for (uint32_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    Bench bench(seed);
    Collected collected;
    const auto import = [&](Client& client) { return import_unless_done(client, collected); };
    bench.split_into(2);
    bench.run([&](Client& client) { return put_all(client, files); });
    bench.run([&](Client& client) { return export_all(client, collected); });
    bench.found();
    bench.split_into(1 + seed);
    bench.cut_off(import, seed * seed * 20ms, seed - 1);
    bench.run(import);
    bench.wait(10s);
    bench.run([&](Client& client) { return get_all(client, files); });
    bench.run([&](Client& client) { return put_all(client, later); });
    bench.run(import);
    bench.run([&](Client& client) { return get_all(client, later); });
  }
}

// The export names shards on the drained server that were moved and deleted since, and knows
// nothing of their new places.
TEST_CASE("an export that was made during a drain is imported, and all redundancy comes back") {
  using Action = GroupAdmin::ServersAction;
  Files files;
  // Two blocks each. Smaller files would share the block of a pack, and be moved all at once.
  for (uint64_t i = 0; i < 20; ++i) files[fmt::format("/d/{}", i)] = pattern(1'100'000 + i, i);
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    Bench bench(seed);
    Collected collected;
    bench.run([&](Client& client) { return put_all(client, files); });
    // The shards that have to go to this server stay where they are.
    bench.chunk(kChunk).disk_model().stall_until(kNever);
    const uint64_t before = bench.change_first_server(Action::kEmpty);
    for (int i = 0; i < 200 && bench.change_first_server(Action::kTell) >= before; ++i)
      bench.wait(100ms);
    bench.run([&](Client& client) { return export_all(client, collected); });
    const uint64_t left = bench.change_first_server(Action::kTell);
    REQUIRE_GT(left, 0);
    REQUIRE_LT(left, before);
    bench.chunk(kChunk).disk_model().stall_until(Instant());
    if (seed % 2 == 0) bench.wait(30s);  // the drain ends before the metadata are lost

    bench.found();
    bench.run([&](Client& client) { return import_all(client, collected); });
    bench.wait(10s);
    bench.run([&](Client& client) { return get_all(client, files); });
    bench.wait(120s);
    bench.chunk(2).power_off();
    bench.chunk(3).power_off();
    bench.wait(5s);
    bench.run([&](Client& client) { return get_all(client, files); });
  }
}

}  // namespace
}  // namespace dogfs::nodes::testing
