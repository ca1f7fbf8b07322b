// Bytes on the disks of chunk servers change behind their backs: what is read is right, or an
// error, and the damage becomes known to the metadata.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "core/chunk/append_file.h"
#include "core/chunk/shard_file.h"
#include "core/namespace/api/cluster_version.h"
#include "core/proto/cluster_messages.h"

#include "tests/nodes/local_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

constexpr size_t kFileBytes = 150'000;  // three stripes, the last one short

Task<> put_file(Client& client, std::string path, uint64_t seed, std::string& code) {
  MemorySource source(pattern(kFileBytes, seed));
  auto put = co_await client.put(path, source, {});
  code = put ? "ok" : code_name(put.error().code);
}

Task<> get_file(Client& client, std::string path, std::string& bytes) {
  MemorySink sink;
  if (co_await client.get(path, sink, {})) bytes = sink.bytes;
}

class DamageWorld {
 public:
  explicit DamageWorld(const LocalClusterOptions& options) : cluster(options) {}

  void put(const std::string& path, uint64_t seed) {
    std::string code;
    REQUIRE(cluster.run([&](Env&, Client& client) { return put_file(client, path, seed, code); }));
    REQUIRE_EQ(code, "ok");
  }
  bool reads_right(const std::string& path, uint64_t seed) {
    std::string bytes;
    REQUIRE(cluster.run([&](Env&, Client& client) { return get_file(client, path, bytes); }));
    return bytes == pattern(kFileBytes, seed);
  }
  // The shard files of one server.
  std::vector<std::string> shards(int number) {
    std::vector<std::string> paths;
    for (const auto& path : cluster.chunk(number).disk_image().files())
      if (path.ends_with(".shard")) paths.push_back(path);
    return paths;
  }
  uint64_t narrow() const { return cluster.metadata.machine.counters().blocks_below_full_width; }
  void restart(int number) {
    cluster.chunk(number).crash();
    cluster.chunk(number).boot();
  }
  // What is on the disk now, durably: the content of one file under the name of another.
  void copy_over(int number, const std::string& from, const std::string& to) {
    auto& image = cluster.chunk(number).disk_image();
    const std::string bytes = *image.durable_bytes(from);
    const auto file = image.open(to, OpenMode::kWrite).value();
    CHECK(image.truncate(file, 0));
    CHECK(image.write(file, 0, Buffer::copy(bytes)));
    image.sync(file, image.sync_mark(file));
  }

  LocalCluster cluster;
};

// One byte of each part of a shard file: cells, table, footer.
std::vector<uint64_t> parts_of(uint64_t file_bytes, uint64_t shard_length) {
  return {0,
          1,
          shard_length / 2,
          shard_length - 1,
          shard_length,
          shard_length + 3,
          file_bytes - chunk::kShardFooterBytes,
          file_bytes - chunk::kShardFooterBytes + 5,
          file_bytes - 60,
          file_bytes - 12,
          file_bytes - 1};
}

TEST_CASE("a flipped bit anywhere in a shard file is never read, and becomes known") {
  constexpr uint64_t kShardBytes = kFileBytes / 4;
  constexpr uint64_t kCells = 3;
  constexpr uint64_t kWhole = kShardBytes + 4 * kCells + chunk::kShardFooterBytes;
  const auto parts = parts_of(kWhole, kShardBytes);
  for (size_t part = 0; part < parts.size(); ++part) {
    CAPTURE(part);
    DamageWorld world(
        {.seed = part + 1, .scrub = {.bytes_per_second = limits::kMiB, .delay = 4s, .every = 4s}});
    world.put("/f", 7);
    const int victim = 1 + static_cast<int>(part % 6);
    const auto paths = world.shards(victim);
    REQUIRE_EQ(paths.size(), 1u);
    auto& image = world.cluster.chunk(victim).disk_image();
    REQUIRE_EQ(image.durable_bytes(paths[0])->size(), kWhole);
    REQUIRE(image.rot(paths[0], parts[part], part % 8));
    CHECK(world.reads_right("/f", 7));
    world.restart(victim);
    world.cluster.world.run_for(3s);
    CHECK(world.reads_right("/f", 7));
    world.cluster.world.run_for(8s);
    CHECK_EQ(world.narrow(), 1u);
    CHECK(world.reads_right("/f", 7));
  }
}

TEST_CASE("damage in bytes that a server sent unverified becomes known without a scrub") {
  DamageWorld world({});
  for (int server = 1; server <= 6; ++server)
    world.cluster.chunk(server).disk_model().set_cache_misses(0);
  world.put("/f", 7);
  REQUIRE(world.reads_right("/f", 7));  // opens the shards
  int victim = 1;
  while (!world.shards(victim).at(0).contains("-00-")) ++victim;
  sim::Host& host = world.cluster.chunk(victim);
  const uint64_t reads = host.disk_model().reads();
  const uint64_t hits = host.disk_model().cache_hits();
  REQUIRE(world.reads_right("/f", 7));
  CHECK_EQ(host.disk_model().reads(), reads);
  CHECK_EQ(host.disk_model().cache_hits(), hits + 1);  // intact bytes are not asked for again
  REQUIRE(host.disk_image().rot(world.shards(victim).at(0), 20'000, 2));
  CHECK(world.reads_right("/f", 7));
  CHECK_EQ(host.disk_model().sends().spoiled, 1);
  world.cluster.world.run_for(2s);
  CHECK_EQ(world.narrow(), 1u);
}

TEST_CASE("a block is read around damage in all its shards, unless too much lies at one place") {
  constexpr uint64_t kCell = 16 * limits::kKiB;
  DamageWorld world({});
  world.put("/f", 7);
  const auto rot = [&](int server, uint64_t offset) {
    REQUIRE(world.cluster.chunk(server).disk_image().rot(world.shards(server).at(0), offset, 2));
  };
  for (int server = 1; server <= 6; ++server) rot(server, server % 3 * kCell + 100);
  CHECK(world.reads_right("/f", 7));
  rot(1, 100);
  CHECK_FALSE(world.reads_right("/f", 7));
}

TEST_CASE("the scrub finds damage that nobody reads, and its repair would be known") {
  DamageWorld world(
      {.disks = 2, .scrub = {.bytes_per_second = limits::kMiB, .delay = 2s, .every = 10s}});
  for (uint64_t i = 0; i < 4; ++i) world.put(fmt::format("/f{}", i), i);
  world.cluster.world.run_for(15s);
  CHECK_EQ(world.narrow(), 0u);
  const auto paths = world.shards(2);
  REQUIRE_EQ(paths.size(), 4u);
  auto& image = world.cluster.chunk(2).disk_image();
  REQUIRE(image.rot(paths[1], 20'000, 2));
  REQUIRE(image.add_latent_error(paths[2], 512));
  world.cluster.world.run_for(30s);
  CHECK_EQ(world.narrow(), 2u);
  // A file that vanished is missed at the next start.
  REQUIRE(image.remove(paths[3]));
  world.restart(2);
  world.cluster.world.run_for(10s);
  CHECK_EQ(world.narrow(), 3u);
  for (uint64_t i = 0; i < 4; ++i) CHECK(world.reads_right(fmt::format("/f{}", i), i));
}

// Ten files; the shard that the scrub of server 2 reads last is damaged.
void rot_last_shard(DamageWorld& world) {
  for (uint64_t i = 0; i < 10; ++i) world.put(fmt::format("/f{}", i), i);
  const auto paths = world.shards(2);
  REQUIRE(world.cluster.chunk(2).disk_image().rot(std::ranges::max(paths), 20'000, 2));
}

TEST_CASE("the scrub reaches the last shard of a server that restarts before each pass ends") {
  DamageWorld world({.scrub = {.bytes_per_second = 20'000, .delay = 2s, .checkpoint_every = 1s}});
  rot_last_shard(world);
  for (int life = 0; life < 12 && world.narrow() == 0; ++life) {
    world.restart(2);
    world.cluster.world.run_for(12s);
    if (life == 0) CHECK_EQ(world.narrow(), 0u);
  }
  CHECK_EQ(world.narrow(), 1u);
}

TEST_CASE("the scrub speeds up on a disk that it could not read in time") {
  DamageWorld world({.scrub = {.bytes_per_second = 100, .delay = 10s, .pass_within = 20s}});
  rot_last_shard(world);
  world.cluster.world.run_for(50s);
  CHECK_EQ(world.narrow(), 1u);
}

TEST_CASE("the scrub misses a file that vanished") {
  DamageWorld world({.scrub = {.bytes_per_second = limits::kMiB, .delay = 2s, .every = 5s}});
  world.put("/f", 1);
  world.cluster.world.run_for(6s);
  REQUIRE(world.cluster.chunk(2).disk_image().remove(world.shards(2).at(0)));
  world.cluster.world.run_for(10s);
  CHECK_EQ(world.narrow(), 1u);
}

TEST_CASE("what lay on a disk that failed is known as lost, and as there when it is back") {
  DamageWorld world({.disks = 2});
  for (uint64_t i = 0; i < 8; ++i) world.put(fmt::format("/f{}", i), i);
  uint64_t there = 0;
  for (const auto& path : world.shards(2)) there += path.starts_with("disk-2");
  REQUIRE_GT(there, 0u);
  world.cluster.chunk(2).disk_model().kill_below("disk-2");
  for (uint64_t i = 8; i < 12; ++i) world.put(fmt::format("/f{}", i), i);
  for (uint64_t i = 0; i < 12; ++i) CHECK(world.reads_right(fmt::format("/f{}", i), i));
  world.cluster.world.run_for(15s);
  CHECK_GE(world.narrow(), there);
  const uint64_t during = world.narrow();
  world.cluster.chunk(2).disk_model().revive();
  world.restart(2);
  world.cluster.world.run_for(15s);
  CHECK_EQ(world.narrow(), during - there);
  for (uint64_t i = 0; i < 12; ++i) CHECK(world.reads_right(fmt::format("/f{}", i), i));
}

// Server 2 has two disks, of which the second fails with some shards on it.
class FailedDiskWorld : public DamageWorld {
 public:
  FailedDiskWorld() : DamageWorld({.disks = 2}) {
    const NodeId server = cluster.metadata.machine.cluster_map().find("chunk-2")->id;
    cluster.metadata.on_heartbeat = [this, server](const proto::HeartbeatRequest& request, auto&) {
      if (request.node == server) failed = !request.disks[1].failure.empty();
    };
    for (uint64_t i = 0; i < 8; ++i) put(fmt::format("/f{}", i), i);
  }
  sim::DiskModel& model() { return cluster.chunk(2).disk_model(); }
  // Until the server has noticed.
  void use_until_failed() {
    for (int i = 0; i < 60 && !failed; ++i) {
      put(fmt::format("/more-{}", ++puts_), 1);
      cluster.world.run_for(1s);
    }
    REQUIRE(failed);
  }

  bool failed = false;

 private:
  int puts_ = 0;
};

TEST_CASE("a disk that works again is used again without a restart") {
  for (const bool hangs : {false, true}) {
    CAPTURE(hangs);
    FailedDiskWorld world;
    hangs ? world.model().hang_below("disk-2") : world.model().kill_below("disk-2");
    world.use_until_failed();
    world.cluster.world.run_for(60s);
    CHECK(world.failed);
    const uint64_t during = world.narrow();
    const auto* process = world.cluster.chunk(2).process();
    world.model().revive();
    world.cluster.world.run_for(30s);
    CHECK_FALSE(world.failed);
    CHECK_LT(world.narrow(), during);
    // The starts that it counts later are not taken for those of a copy.
    world.cluster.world.run_for(11min);
    CHECK_EQ(world.cluster.chunk(2).process(), process);
    CHECK_FALSE(process->ended());
    for (uint64_t i = 0; i < 8; ++i) CHECK(world.reads_right(fmt::format("/f{}", i), i));
  }
}

TEST_CASE("a disk that comes and goes stays out, and longer after each failure") {
  FailedDiskWorld world;
  world.model().kill_below("disk-2");
  world.use_until_failed();
  for (int i = 0; i < 10; ++i) {
    world.model().revive();
    world.cluster.world.run_for(8s);
    CHECK(world.failed);
    world.model().kill_below("disk-2");
    world.cluster.world.run_for(3s);
  }
  world.model().revive();
  world.cluster.world.run_for(17s);
  REQUIRE_FALSE(world.failed);
  world.model().kill_below("disk-2");
  world.use_until_failed();
  world.model().revive();
  world.cluster.world.run_for(17s);
  CHECK(world.failed);
  world.cluster.world.run_for(12s);
  CHECK_FALSE(world.failed);
}

TEST_CASE("the append logs of a disk that returns as an older copy are set aside") {
  for (const bool is_copy : {false, true}) {
    FailedDiskWorld world;
    auto& image = world.cluster.chunk(2).disk_image();
    const std::string starts = *image.durable_bytes("disk-2/starts");
    world.restart(2);
    world.cluster.world.run_for(3s);
    world.model().kill_below("disk-2");
    world.use_until_failed();
    const std::string log = chunk::append_file_name({BlockId(0xa3), 1, Generation(1)});
    REQUIRE(image.open("disk-2/appends/" + log, OpenMode::kCreate));
    if (is_copy)
      CHECK(image.write(image.open("disk-2/starts", OpenMode::kWrite).value(), 0,
                        Buffer::copy(starts)));
    world.model().revive();
    world.cluster.world.run_for(30s);
    CHECK_FALSE(world.failed);
    const auto aside = [](const std::string& path) { return path.starts_with("disk-2/restored-"); };
    CHECK_EQ(std::ranges::any_of(image.files(), aside), is_copy);
  }
}

TEST_CASE("files that are removed while the scrub reads them are no damage") {
  DamageWorld world(
      {.disks = 2, .scrub = {.bytes_per_second = limits::kGiB, .delay = 1s, .every = 20ms}});
  uint64_t doubted = 0;
  world.cluster.metadata.on_heartbeat = [&](const proto::HeartbeatRequest& request, auto&) {
    for (const auto& disk : request.disks) doubted += disk.doubted;
  };
  for (uint64_t i = 0; i < 30; ++i) world.put(fmt::format("/f{}", i), i);
  // A removal waits for the sync of its directory, and many reads fit into that.
  for (int server = 1; server <= 6; ++server)
    world.cluster.chunk(server).disk_model().set_slow_factor(50);
  REQUIRE(world.cluster.run([](Env&, Client& client) -> Task<> {
    for (uint64_t i = 0; i < 30; ++i)
      CHECK((co_await client.remove(fmt::format("/f{}", i), false)).has_value());
  }));
  world.cluster.world.run_for(5s);
  CHECK_EQ(world.cluster.shards_on_disks(), 0u);
  CHECK_EQ(doubted, 0u);
}

TEST_CASE("the leader has heard of damage when the reader has its answer") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    DamageWorld world({.seed = seed, .chunks = 1, .policy = "rep-1"});
    world.put("/f", 7);
    uint64_t doubts = 0;
    bool heard = false;
    world.cluster.metadata.on_heartbeat = [&](const proto::HeartbeatRequest& request, auto&) {
      doubts = request.doubts;
      heard = heard || doubts > 0;
    };
    REQUIRE(world.cluster.chunk(1).disk_image().rot(world.shards(1).at(0), 100, 2));
    REQUIRE(world.cluster.run([&](Env&, Client& client) -> Task<> {
      MemorySink sink;
      CHECK_FALSE((co_await client.get("/f", sink, {.length = 1000})).has_value());
      CHECK(heard);
    }));
    world.cluster.world.run_for(100ms);
    CHECK_EQ(doubts, 0u);
    CHECK_EQ(world.narrow(), 1u);
  }
}

TEST_CASE("a put that a full server refuses goes on with others") {
  DamageWorld world({.chunks = 4, .policy = "rs-2-1"});
  auto& model = world.cluster.metadata;
  model.on_heartbeat = [&](const proto::HeartbeatRequest& request, auto&) {
    const proto::DiskTotals space = proto::disk_totals(request);
    model.apply(metadata::SetNodeSpace{request.node, space.capacity_bytes, space.used_bytes});
  };
  auto& image = world.cluster.chunk(1).disk_image();
  const uint64_t capacity = image.capacity();
  for (uint64_t i = 0; i < 6; ++i) {
    image.set_capacity(capacity);
    world.cluster.world.run_for(1s);
    image.set_capacity(capacity - image.space().free_bytes);
    const Instant begun = world.cluster.world.now();
    world.put(fmt::format("/f{}", i), i);
    CHECK_LT(to_ms(world.cluster.world.now() - begun), 600);  // placed anew once at most
  }
  CHECK_EQ(world.narrow(), 0u);
}

// One block of rs-2-1, whose first two shards a test spoils; the leader's part is played here.
class SalvageWorld : public DamageWorld {
 public:
  SalvageWorld() : DamageWorld({.chunks = 3, .policy = "rs-2-1", .cell_bytes = 64 * limits::kKiB}) {
    // So that shards are written with units of checksums.
    cluster.metadata.on_heartbeat = [](const auto&, proto::HeartbeatReply& reply) {
      reply.cluster_version = metadata::kPlacementsVersion;
    };
    cluster.world.run_for(1s);
    put("/f", 7);
    block_ = cluster.metadata.machine.locate("/f", {0, 1})->blocks.at(0);
    cluster.metadata.on_heartbeat = [this](const auto& request, auto& reply) {
      unsalvageable.insert(request.unsalvageable.begin(), request.unsalvageable.end());
      if (request.node == block_.shards[0].node && std::exchange(due_, false))
        reply.repair_tasks.push_back(task());
    };
  }
  int server(uint32_t shard) const { return block_.shards[shard].name.back() - '0'; }
  sim::DiskImage& image(uint32_t shard) { return cluster.chunk(server(shard)).disk_image(); }
  std::string path(uint32_t shard) { return shards(server(shard)).at(0); }
  void salvage() {
    for (const uint32_t shard : {0, 1})
      cluster.metadata.apply(metadata::JudgeShards{
          block_.shards[shard].node,
          {{.block = block_.block, .index = shard, .generation = block_.generation}}});
    REQUIRE_EQ(narrow(), 1u);
    due_ = true;
    cluster.world.run_for(20s);
  }

  std::set<BlockId> unsalvageable;

 private:
  metadata::RepairTask task() const {
    metadata::RepairTask task{
        .block = block_.block, .placement = block_.placement_version, .shards = {}};
    for (const uint32_t shard : {0, 1})
      task.shards.push_back({shard, block_.shards[shard].node, block_.shards[shard].address, true});
    return task;
  }

  metadata::LocatedBlock block_;
  bool due_ = false;
};

TEST_CASE("more than m shards that are damaged at different places are repaired in place") {
  constexpr uint64_t kUnit = 32 * limits::kKiB;
  // In different cells, and on both sides of a boundary between units of checksums.
  for (const auto& [first, second] :
       {std::pair<uint64_t, uint64_t>{100, 70'000}, {kUnit - 1, kUnit}})
    for (const bool bad_sectors : {false, true}) {
      CAPTURE(first);
      CAPTURE(bad_sectors);
      SalvageWorld world;
      const auto spoil = [&](uint32_t shard, uint64_t at) {
        auto& image = world.image(shard);
        REQUIRE((bad_sectors ? image.add_latent_error(world.path(shard), at)
                             : image.rot(world.path(shard), at, 2)));
      };
      spoil(0, first);
      spoil(1, second);
      world.salvage();
      CHECK_EQ(world.narrow(), 0u);
      CHECK(world.unsalvageable.empty());
      world.cluster.chunk(world.server(2)).crash();
      CHECK(world.reads_right("/f", 7));
    }
}

TEST_CASE("a server that has run out of repairs asks for more at once") {
  SalvageWorld world;
  auto& model = world.cluster.metadata;
  Instant committed = kNever;
  Instant asked = kNever;
  NodeId worker;
  model.falsify = [&](metadata::Operation& operation) {
    const auto* commit = std::get_if<metadata::CommitRepair>(&operation);
    if (commit == nullptr) return;
    committed = world.cluster.world.now();
    worker = commit->shards.at(0).node;
  };
  model.on_heartbeat = [&, lead = model.on_heartbeat](const auto& request, auto& reply) {
    if (request.node == worker) asked = std::min(asked, world.cluster.world.now());
    lead(request, reply);
  };
  world.salvage();
  REQUIRE((asked != kNever));
  CHECK_LT(to_ms(asked - committed), 20);
}

TEST_CASE("a block with too few sound cells in one stripe is reported, and its files stay") {
  SalvageWorld world;
  for (const uint32_t shard : {0, 1}) REQUIRE(world.image(shard).rot(world.path(shard), 70'000, 2));
  const std::string before = *world.image(0).durable_bytes(world.path(0));
  world.salvage();
  CHECK_EQ(world.unsalvageable.size(), 1u);
  CHECK_EQ(world.narrow(), 1u);
  CHECK((*world.image(0).durable_bytes(world.path(0)) == before));
}

// Whole files in each other's places, and parts of one over another, all the swaps there are.
TEST_CASE("a shard file in the place of another never goes unnoticed") {
  DamageWorld world({.policy = "rep-3"});
  for (uint64_t i = 0; i < 4; ++i) world.put(fmt::format("/f{}", i), i);
  for (int victim = 1; victim <= 6; ++victim) {
    const auto paths = world.shards(victim);
    for (size_t i = 0; i < paths.size(); ++i)
      for (size_t j = 0; j < paths.size(); ++j) {
        if (i == j) continue;
        CAPTURE(victim);
        auto& image = world.cluster.chunk(victim).disk_image();
        const std::string kept = *image.durable_bytes(paths[j]);
        world.cluster.chunk(victim).crash();
        world.copy_over(victim, paths[i], paths[j]);
        world.cluster.chunk(victim).boot();
        world.cluster.world.run_for(4s);
        CHECK_EQ(world.narrow(), 1u);
        for (uint64_t f = 0; f < 4; ++f) CHECK(world.reads_right(fmt::format("/f{}", f), f));
        // Back again: then it is sound.
        world.cluster.chunk(victim).crash();
        const auto file = image.open(paths[j], OpenMode::kWrite).value();
        CHECK(image.write(file, 0, Buffer::copy(kept)));
        image.sync(file, image.sync_mark(file));
        world.cluster.chunk(victim).boot();
        world.cluster.world.run_for(4s);
        CHECK_EQ(world.narrow(), 0u);
      }
  }
}

TEST_CASE("a cell of one shard file that is written into another never goes unnoticed") {
  constexpr size_t kCell = 16 * limits::kKiB;
  DamageWorld world({.policy = "rep-2",
                     .scrub = {.bytes_per_second = 4 * limits::kMiB, .delay = 1s, .every = 2s}});
  for (uint64_t i = 0; i < 4; ++i) world.put(fmt::format("/f{}", i), i);
  uint64_t spoiled = 0;
  for (int victim = 1; victim <= 6; ++victim) {  // eight replicas: some server has two
    const auto paths = world.shards(victim);
    if (paths.size() < 2 || spoiled > 0) continue;
    auto& image = world.cluster.chunk(victim).disk_image();
    const std::string other = *image.durable_bytes(paths[0]);
    const auto file = image.open(paths[1], OpenMode::kWrite).value();
    CHECK(image.write(file, 2 * kCell, Buffer::copy(other.substr(2 * kCell, kCell))));
    image.sync(file, image.sync_mark(file));
    ++spoiled;
  }
  REQUIRE_EQ(spoiled, 1u);
  for (uint64_t f = 0; f < 4; ++f) CHECK(world.reads_right(fmt::format("/f{}", f), f));
  world.cluster.world.run_for(10s);
  CHECK_EQ(world.narrow(), 1u);
  for (uint64_t f = 0; f < 4; ++f) CHECK(world.reads_right(fmt::format("/f{}", f), f));
}

TEST_CASE("a shard file that got the name of another is missed, and not taken for it") {
  DamageWorld world({.policy = "rep-3"});
  for (uint64_t i = 0; i < 4; ++i) world.put(fmt::format("/f{}", i), i);
  uint64_t renamed = 0;
  for (int victim = 1; victim <= 6 && renamed == 0; ++victim) {
    const auto paths = world.shards(victim);
    if (paths.size() < 2) continue;
    auto& image = world.cluster.chunk(victim).disk_image();
    REQUIRE(image.rename(paths[0], paths[1]));
    renamed += 2;
    for (uint64_t f = 0; f < 4; ++f) CHECK(world.reads_right(fmt::format("/f{}", f), f));
    world.restart(victim);
  }
  REQUIRE_EQ(renamed, 2u);
  world.cluster.world.run_for(5s);
  CHECK_EQ(world.narrow(), renamed);
  for (uint64_t f = 0; f < 4; ++f) CHECK(world.reads_right(fmt::format("/f{}", f), f));
}

}  // namespace
}  // namespace dogfs::nodes::testing
