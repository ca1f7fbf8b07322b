// Compares a get and a put beside slow chunk servers with the same transfers beside dead servers.
// Each death happens in a twin: a world of the same seed, which is the same until that moment.
#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <utility>

#include "core/env/nursery.h"
#include "sim/check/content.h"
#include "sim/check/slowdown.h"
#include "sim/run/faults/random_faults.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/network/wire_fixture.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kBytesInKilobit = 125;
constexpr Duration kReleasedAfterMax = 90s;
constexpr uint64_t kHandshakeBytesMax = 8 * limits::kKiB;

// Begins a fault, or returns false if it is too early for it.
using Strike = std::function<bool()>;

Task<> strike_after(Env& env, Duration delay, Strike fault) {
  co_await env.sleep(delay);
  while (!fault()) co_await env.sleep(1ms);
}

enum class SlowPart : uint8_t { kPorts, kPathsToClient, kSitesPath, kDisks };
enum class Victims : uint8_t { kSlow, kDead };

struct SlowedTransfer {
  bool puts = false;
  uint64_t bytes = 0;
  HostLink link;  // the client's
  SlowPart part = SlowPart::kPorts;
  uint64_t rate = 0;  // of a slow link
  uint32_t disk_factor = 1;
  uint32_t victims = 1;
  uint32_t first_victim = 0;  // of a put; a get loses the servers of its first shards
  Duration after{};           // from the start of the client to the fault
};

struct SlowdownPlan {
  WireCluster cluster;
  SlowedTransfer get;
  SlowedTransfer put;
};

SlowedTransfer generate_slowed_transfer(Random& random, bool puts, uint32_t victims_max) {
  constexpr std::array<uint64_t, 5> kLinkKilobits = {3000, 6000, 20'000, 100'000, 1'000'000};
  constexpr std::array<uint64_t, 5> kSlowKilobits = {50, 100, 200, 600, 2000};
  const uint64_t link_rate = kLinkKilobits.at(random.below(kLinkKilobits.size())) * kBytesInKilobit;
  const bool packed = random.chance(1, 5);
  SlowedTransfer transfer{
      .puts = puts,
      .bytes = limits::kKiB * (packed ? random.between(100, 1000) : random.between(1100, 5000)),
      .link = {link_rate, link_rate, generate_duration(random, 1ms, 20ms)},
      .part = static_cast<SlowPart>(random.below(4)),
      .rate = kSlowKilobits.at(random.below(kSlowKilobits.size())) * kBytesInKilobit,
      .disk_factor = static_cast<uint32_t>(random.between(100, 5000)),
      .victims = static_cast<uint32_t>(random.between(1, victims_max)),
      .first_victim = static_cast<uint32_t>(random.below(limits::kShardsMax))};
  if (random.chance(1, 3))
    transfer.after =
        12 * transfer.link.latency +
        1us * static_cast<int64_t>(random.below(transfer.bytes * 1'000'000 / link_rate));
  return transfer;
}

SlowdownPlan generate_slowdown_plan(uint64_t seed, bool secure) {
  struct Layout {
    const char* policy;
    uint32_t servers;
    uint32_t get_victims_max;
    uint32_t put_victims_max;
  };
  constexpr std::array<Layout, 7> kLayouts = {{{"rs-2-1", 3, 1, 1},
                                               {"rs-2-1", 4, 1, 1},
                                               {"rs-4-2", 6, 2, 2},
                                               {"rs-4-2", 7, 2, 2},
                                               {"rs-2-2", 4, 2, 2},
                                               {"rep-3", 3, 2, 1},
                                               {"rep-2", 3, 1, 1}}};
  Random random = Random(seed).fork("slowdown drill");
  const Layout& layout = kLayouts.at(random.below(kLayouts.size()));
  return {{.metadata = 1, .chunk = layout.servers, .policy = layout.policy, .secure = secure},
          generate_slowed_transfer(random, false, layout.get_victims_max),
          generate_slowed_transfer(random, true, layout.put_victims_max)};
}

std::string describe_slowed(const SlowedTransfer& transfer, const WireCluster& cluster) {
  constexpr std::array kParts = {"ports", "paths to the client", "shared path to the client"};
  const std::string slowness =
      transfer.part == SlowPart::kDisks
          ? fmt::format("disks {} times slower", transfer.disk_factor)
          : fmt::format("{} at {} kbit/s", kParts.at(static_cast<size_t>(transfer.part)),
                        transfer.rate / kBytesInKilobit);
  return fmt::format(
      "a {} of {} bytes ({}, {} kbit/s, round trip {} ms) beside {} of {} servers with {} after {} "
      "ms",
      transfer.puts ? "put" : "get", transfer.bytes, cluster.policy,
      transfer.link.up_bytes_per_second / kBytesInKilobit, to_ms(2 * transfer.link.latency),
      transfer.victims, cluster.chunk, slowness, to_ms(transfer.after));
}

// One world of the drill. Each transfer has a new client.
class SlowdownWorld {
 public:
  SlowdownWorld(uint64_t seed, const SlowdownPlan& plan, const RunOptions& options)
      : plan_(plan), fixture_(seed, plan.cluster, options) {}

  DrillFixture& drill() { return fixture_.drill(); }

  // Starts the cluster, and stores the file of the get.
  bool start() {
    return fixture_.start() && demand(run({.puts = true, .bytes = plan_.get.bytes, .link = {}},
                                          kFileToGet, [] { return true; }),
                                      "the first put");
  }

  // A new client passes over a dead replica without any wait, since it connects to all replicas
  // first. No slowness shows so early, so replicas die only when the get has begun to read them.
  WireRecord measure(const SlowedTransfer& transfer, Victims fate) {
    const std::vector<Host*> victims = victims_of(transfer);
    const bool awaits_read =
        fate == Victims::kDead && !transfer.puts && block_to_get().policy.data_shards() == 1;
    WireRecord record = run(transfer, transfer.puts ? "new" : kFileToGet, [&] {
      if (awaits_read && !is_read_from(victims)) return false;
      fate == Victims::kDead ? cut_off(victims) : slow_down(victims, transfer);
      return true;
    });
    record.what = describe_slowed(transfer, plan_.cluster);
    return record;
  }

  // Ends the slowdown, and waits until the leader uses all servers again.
  void recover() {
    World& world = drill().world();
    world.fabric().heal();
    for (Host* host : drill().cluster().chunk()) {
      world.fabric().set_link(*host, {});
      host->disk_model().set_slow_factor(1);
    }
    const auto is_shunned = [](const auto& each) {
      return each.second.kind == placement::NodeKind::kChunk &&
             (each.second.slow != placement::Slowness::kNone ||
              each.second.state != placement::NodeState::kLive);
    };
    const Instant deadline = world.now() + kReleasedAfterMax;
    do world.run_for(1s);
    while (world.now() < deadline &&
           std::ranges::any_of(drill().state().cluster_map().nodes(), is_shunned));
  }

  // All connections of the client go silent in the middle of a get, and new ones work.
  bool get_at_new_address() {
    const uint64_t rate = 2 * plan_.get.bytes;
    const auto move_client = [this] {
      drill().world().fabric().change_address(client());
      return true;
    };
    return demand(run({.bytes = plan_.get.bytes, .link = {rate, rate}, .after = 250ms}, kFileToGet,
                      move_client),
                  "a get whose client gets a new address");
  }

 private:
  static constexpr const char* kFileToGet = "old";

  Host& client() { return *drill().cluster().clients().back(); }

  bool demand(const WireRecord& record, std::string_view what) {
    if (record.refusal)
      drill().violations().add(Oracle::kService, "all servers work, and {} fails: {}", what,
                               *record.refusal);
    return drill().violations().empty();
  }

  metadata::LocatedBlock block_to_get() {
    const auto file = drill().state().locate(fmt::format("{}/{}", kMovedDirectory, kFileToGet), {});
    CHECK(file.has_value() && !file->blocks.empty());
    return file->blocks.front();
  }

  bool is_read_from(const std::vector<Host*>& servers) {
    return std::ranges::any_of(servers, [this](const Host* server) {
      return drill().world().fabric().traffic(*server, client()).bytes_sent > kHandshakeBytesMax;
    });
  }

  std::vector<Host*> victims_of(const SlowedTransfer& transfer) {
    const std::vector<Host*>& servers = drill().cluster().chunk();
    std::vector<Host*> victims;
    if (transfer.puts) {
      for (uint32_t i = 0; i < transfer.victims; ++i)
        victims.push_back(servers[(transfer.first_victim + i) % servers.size()]);
      return victims;
    }
    const metadata::LocatedBlock block = block_to_get();
    for (const metadata::LocatedShard& shard : block.shards)
      if (victims.size() < transfer.victims) victims.push_back(drill().cluster().find(shard.name));
    return victims;
  }

  void cut_off(const std::vector<Host*>& victims) {
    World& world = drill().world();
    for (const Host* victim : victims)
      for (const auto& peer : world.hosts()) {
        if (peer.get() == victim) continue;
        world.fabric().block(*victim, *peer);
        world.fabric().block(*peer, *victim);
      }
  }

  void slow_down(const std::vector<Host*>& victims, const SlowedTransfer& transfer) {
    Fabric& fabric = drill().world().fabric();
    const auto narrow = [&] {
      return LinkImpairment{.bottlenecks = {std::make_shared<Bottleneck>(transfer.rate, 300ms)}};
    };
    const LinkImpairment to_site = narrow();
    const LinkImpairment from_site = narrow();
    const bool shared = transfer.part == SlowPart::kSitesPath;
    for (Host* victim : victims) {
      if (transfer.part == SlowPart::kDisks) {
        victim->disk_model().set_slow_factor(transfer.disk_factor);
      } else if (transfer.part == SlowPart::kPorts) {
        fabric.set_link(*victim, {transfer.rate, transfer.rate, {}, 300ms});
      } else {
        fabric.set_trouble(client(), *victim, shared ? to_site : narrow());
        fabric.set_trouble(*victim, client(), shared ? from_site : narrow());
      }
    }
  }

  WireRecord run(const SlowedTransfer& transfer, const std::string& name, const Strike& fault) {
    return fixture_.measure({.link = transfer.link},
                            [&](Env& env) { return run_client(env, transfer, name, fault); });
  }

  Task<Result<void>> run_client(Env& env, SlowedTransfer transfer, std::string name, Strike fault) {
    Result<void> outcome;
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(strike_after(env, transfer.after, fault));
      return move_by_client(env, transfer, name, outcome);
    });
    co_return outcome;
  }

  Task<> move_by_client(Env& env, SlowedTransfer transfer, std::string name,
                        Result<void>& outcome) {
    outcome =
        co_await with_mover(env, TransferInterface::kClient, fixture_.client_options(), {},
                            [&](FileMover& mover) { return move_file(mover, transfer, name); });
  }

  Task<Result<void>> move_file(FileMover& mover, SlowedTransfer transfer, std::string name) {
    const Buffer bytes = make_bytes(transfer.bytes, 1);
    if (transfer.puts) co_return co_await mover.put(name, bytes);
    CO_TRY(is_right, co_await mover.get(name, bytes));
    if (!is_right)
      drill().violations().add(Oracle::kWrongBytes, "{} has other bytes than were stored", name);
    co_return Result<void>();
  }

  const SlowdownPlan& plan_;
  WireFixture fixture_;
};

// Measures the get beside dead servers, or else the put that follows the slowed get.
WireRecord measure_in_twin(uint64_t seed, const SlowdownPlan& plan, bool puts, uint64_t& events) {
  const RunOptions unobserved;
  SlowdownWorld twin(seed, plan, unobserved);
  WireRecord record;
  if (twin.start()) {
    if (puts) {
      twin.measure(plan.get, Victims::kSlow);
      twin.recover();
    }
    record = twin.measure(puts ? plan.put : plan.get, Victims::kDead);
  }
  const RunResult result = twin.drill().result();
  if (!result.ok()) record.refusal = result.violations.front().text;
  events += result.events;
  return record;
}

}  // namespace

RunResult run_slowdown_drill(uint64_t seed, bool secure, const RunOptions& options) {
  const SlowdownPlan plan = generate_slowdown_plan(seed, secure);
  uint64_t events = 0;
  const WireRecord dead_get = measure_in_twin(seed, plan, false, events);
  const WireRecord dead_put = measure_in_twin(seed, plan, true, events);
  SlowdownWorld world(seed, plan, options);
  DrillFixture& drill = world.drill();
  const auto compare = [&](const SlowedTransfer& transfer, const WireRecord& dead) {
    const WireRecord slow = world.measure(transfer, Victims::kSlow);
    drill.world().trace().act("operator", "{} took {} ms, and {} ms with these servers dead",
                              slow.what, to_ms(slow.ended - slow.began),
                              to_ms(dead.ended - dead.began));
    check_slowdown(slow, dead, drill.violations());
    ++drill.tally()["slowdowns_compared"];
    world.recover();
    return drill.violations().empty();
  };
  if (world.start() && compare(plan.get, dead_get) && compare(plan.put, dead_put))
    world.get_at_new_address();
  RunResult result = drill.result();
  result.events += events;
  return result;
}

}  // namespace dogfs::sim
