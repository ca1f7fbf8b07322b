// Compares a get, a put and appends beside slow chunk servers with the same beside dead servers.
// Each death happens in a twin: a world of the same seed, which is the same until that moment.
#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <utility>

#include "core/env/nursery.h"
#include "core/env/run_concurrently.h"
#include "nodes/client/appender.h"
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
using Slowing = std::function<bool()>;

Task<> strike_after(Env& env, Duration delay, Slowing fault) {
  co_await env.sleep(delay);
  while (!fault()) co_await env.sleep(1ms);
}

enum class SlowPart : uint8_t { kPorts, kPathsToClient, kSitesPath, kDisks };
enum class Victims : uint8_t { kSlow, kDead };
enum class SlowedWork : uint8_t { kGet, kPut, kAppends };

struct SlowedTransfer {
  SlowedWork work = SlowedWork::kGet;
  uint64_t bytes = 0;
  uint64_t record_bytes = 0;  // of appends
  uint32_t records_at_once = 1;
  HostLink link;  // the client's
  SlowPart part = SlowPart::kPorts;
  uint64_t rate = 0;  // of a slow link
  uint32_t disk_factor = 1;
  uint32_t victims = 1;
  uint32_t first_victim = 0;  // of a put; other work loses the servers of its first shards
  Duration after{};           // from the start of the client to the fault
};

struct SlowdownPlan {
  WireCluster cluster;
  std::array<SlowedTransfer, 3> transfers;  // one after the other

  const SlowedTransfer& get() const { return transfers.front(); }
};

SlowedTransfer generate_slowed_transfer(Random& random, SlowedWork work, uint32_t victims_max) {
  constexpr std::array<uint64_t, 5> kLinkKilobits = {3000, 6000, 20'000, 100'000, 1'000'000};
  constexpr std::array<uint64_t, 5> kSlowKilobits = {50, 100, 200, 600, 2000};
  const uint64_t link_rate = kLinkKilobits.at(random.below(kLinkKilobits.size())) * kBytesInKilobit;
  const bool is_small = random.chance(1, 5) || work == SlowedWork::kAppends;
  SlowedTransfer transfer{
      .work = work,
      .bytes = limits::kKiB * (is_small ? random.between(100, 1000) : random.between(1100, 5000)),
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
  if (work == SlowedWork::kAppends) {
    transfer.record_bytes = 4 * limits::kKiB << 2 * random.below(5);
    transfer.records_at_once = random.chance(1, 3) ? 8 : 1;
  }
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
  // A log of three replicas can be sealed without one server only.
  SlowdownPlan plan{
      {.metadata = 1, .chunk = layout.servers, .policy = layout.policy, .secure = secure},
      {generate_slowed_transfer(random, SlowedWork::kGet, layout.get_victims_max),
       generate_slowed_transfer(random, SlowedWork::kPut, layout.put_victims_max),
       generate_slowed_transfer(random, SlowedWork::kAppends, 1)}};
  // Without a spare server, new logs wait for the slow server until the leader has found it slow.
  // For a narrow port that takes too long to keep the limit.
  if (layout.servers <= limits::kAppendReplicas && plan.transfers.back().part == SlowPart::kPorts)
    plan.transfers.back().part = SlowPart::kPathsToClient;
  return plan;
}

std::string describe_slowed(const SlowedTransfer& transfer, const WireCluster& cluster) {
  constexpr std::array kParts = {"ports", "paths to the client", "shared path to the client"};
  const std::string slowness =
      transfer.part == SlowPart::kDisks
          ? fmt::format("disks {} times slower", transfer.disk_factor)
          : fmt::format("{} at {} kbit/s", kParts.at(static_cast<size_t>(transfer.part)),
                        transfer.rate / kBytesInKilobit);
  const std::string work = transfer.work == SlowedWork::kAppends
                               ? fmt::format("run of appends ({} at once, records of {} bytes)",
                                             transfer.records_at_once, transfer.record_bytes)
                               : (transfer.work == SlowedWork::kPut ? "put" : "get");
  return fmt::format(
      "a {} of {} bytes ({}, {} kbit/s, round trip {} ms) beside {} of {} servers with {} after {} "
      "ms",
      work, transfer.bytes, cluster.policy, transfer.link.up_bytes_per_second / kBytesInKilobit,
      to_ms(2 * transfer.link.latency), transfer.victims, cluster.chunk, slowness,
      to_ms(transfer.after));
}

// One world of the drill. Each transfer has a new client.
class SlowdownWorld {
 public:
  SlowdownWorld(uint64_t seed, const SlowdownPlan& plan, const RunOptions& options)
      : plan_(plan), fixture_(seed, plan.cluster, options) {}

  DrillFixture& drill() { return fixture_.drill(); }

  // Starts the cluster, and stores the file of the get.
  bool start() {
    const SlowedTransfer put{.work = SlowedWork::kPut, .bytes = plan_.get().bytes, .link = {}};
    return fixture_.start() && demand(run(put, kFileToGet, [] { return true; }), "the first put");
  }

  // A new client passes over a dead replica without any wait, since it connects to all replicas
  // first. No slowness shows so early, so replicas die only when the get has begun to read them.
  WireRecord measure(const SlowedTransfer& transfer, Victims fate) {
    if (transfer.work == SlowedWork::kAppends) {
      // Opens the block whose primary is the victim.
      const SlowedTransfer first{.work = transfer.work, .bytes = 1, .record_bytes = 1, .link = {}};
      if (WireRecord opened = run(first, file_of(first), [] { return true; }); opened.refusal)
        return opened;
    }
    const std::vector<Host*> victims = victims_of(transfer);
    const bool awaits_read = fate == Victims::kDead && transfer.work == SlowedWork::kGet &&
                             first_block(transfer).policy.data_shards() == 1;
    WireRecord record = run(transfer, file_of(transfer), [&] {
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
    const uint64_t rate = 2 * plan_.get().bytes;
    const auto move_client = [this] {
      drill().world().fabric().change_address(client());
      return true;
    };
    return demand(run({.bytes = plan_.get().bytes, .link = {rate, rate}, .after = 250ms},
                      kFileToGet, move_client),
                  "a get whose client gets a new address");
  }

 private:
  static constexpr const char* kFileToGet = "old";

  static const char* file_of(const SlowedTransfer& transfer) {
    return std::array{kFileToGet, "new", "log"}.at(static_cast<size_t>(transfer.work));
  }
  static std::string path_of(std::string_view name) {
    return fmt::format("{}/{}", kMovedDirectory, name);
  }

  Host& client() { return *drill().cluster().clients().back(); }

  bool demand(const WireRecord& record, std::string_view what) {
    if (record.refusal)
      drill().violations().add(Oracle::kService, "all servers work, and {} fails: {}", what,
                               *record.refusal);
    return drill().violations().empty();
  }

  metadata::LocatedBlock first_block(const SlowedTransfer& transfer) {
    const auto file = drill().state().locate(path_of(file_of(transfer)), {});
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
    if (transfer.work == SlowedWork::kPut) {
      for (uint32_t i = 0; i < transfer.victims; ++i)
        victims.push_back(servers[(transfer.first_victim + i) % servers.size()]);
      return victims;
    }
    const metadata::LocatedBlock block = first_block(transfer);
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

  WireRecord run(const SlowedTransfer& transfer, const std::string& name, const Slowing& fault) {
    return fixture_.measure({.link = transfer.link},
                            [&](Env& env) { return run_client(env, transfer, name, fault); });
  }

  Task<Result<void>> run_client(Env& env, SlowedTransfer transfer, std::string name,
                                Slowing fault) {
    Result<void> outcome;
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(strike_after(env, transfer.after, fault));
      if (transfer.work == SlowedWork::kAppends)
        return append_by_client(env, transfer, name, outcome);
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
    if (transfer.work == SlowedWork::kPut) co_return co_await mover.put(name, bytes);
    CO_TRY(is_right, co_await mover.get(name, bytes));
    if (!is_right)
      drill().violations().add(Oracle::kWrongBytes, "{} has other bytes than were stored", name);
    co_return Result<void>();
  }

  Task<> append_by_client(Env& env, SlowedTransfer transfer, std::string name,
                          Result<void>& outcome) {
    nodes::Client appending(env, fixture_.client_options());
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(appending.run());
      return append_all(env, appending, transfer, name, outcome);
    });
  }

  Task<> append_all(Env& env, nodes::Client& appending, SlowedTransfer transfer, std::string name,
                    Result<void>& outcome) {
    auto appender = co_await appending.open_append(path_of(name), {});
    if (!appender) {
      outcome = fail(std::move(appender).error());
      co_return;
    }
    const Buffer bytes = make_bytes(transfer.bytes, 1);
    const uint64_t size = transfer.record_bytes;
    co_await run_concurrently(
        env, transfer.records_at_once, (bytes.size() + size - 1) / size, [&](size_t i) {
          const uint64_t length = std::min(size, bytes.size() - i * size);
          return append_one(**appender, bytes.slice(i * size, length), outcome);
        });
  }

  static Task<> append_one(nodes::Appender& appender, Buffer record, Result<void>& outcome) {
    if (auto stored = co_await appender.append(std::move(record)); !stored)
      outcome = fail(std::move(stored).error());
  }

  const SlowdownPlan& plan_;
  WireFixture fixture_;
};

// Measures one transfer beside dead servers, after the slowed transfers before it.
WireRecord measure_in_twin(uint64_t seed, const SlowdownPlan& plan, size_t step, uint64_t& events) {
  const RunOptions unobserved;
  SlowdownWorld twin(seed, plan, unobserved);
  WireRecord record;
  if (twin.start()) {
    for (size_t earlier = 0; earlier < step; ++earlier) {
      twin.measure(plan.transfers.at(earlier), Victims::kSlow);
      twin.recover();
    }
    record = twin.measure(plan.transfers.at(step), Victims::kDead);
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
  std::vector<WireRecord> when_dead;
  when_dead.reserve(plan.transfers.size());
  for (size_t step = 0; step < plan.transfers.size(); ++step)
    when_dead.push_back(measure_in_twin(seed, plan, step, events));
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
  bool sound = world.start();
  for (size_t step = 0; sound && step < plan.transfers.size(); ++step)
    sound = compare(plan.transfers.at(step), when_dead.at(step));
  if (sound) world.get_at_new_address();
  RunResult result = drill.result();
  result.events += events;
  return result;
}

}  // namespace dogfs::sim
