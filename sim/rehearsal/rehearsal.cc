#include "sim/rehearsal/rehearsal.h"

#include <algorithm>

#include "core/env/nursery.h"
#include "core/placement/reserve.h"
#include "nodes/chunk/chunk_node.h"
#include "nodes/client/memory_stream.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/check/content.h"
#include "sim/rehearsal/scale.h"
#include "sim/run/cluster/image_disk.h"
#include "sim/run/faults/injector.h"
#include "sim/run/runner/drills/drill_fixture.h"

namespace dogfs::sim {
namespace {

using Fate = Rehearsal::Fate;

constexpr Duration kLookEvery = 250ms;
constexpr Duration kScanEvery = 1s;
constexpr Duration kAtRestAfter = 3s;    // done if no work is left and no shard moved for so long
constexpr Duration kGivenUpAfter = 90s;  // gives up if no shard moves for this long
constexpr Duration kSlowForGoodAfter = 30s;  // the longest wait for a slow server to recover
constexpr Duration kFaultsWithin = 8s;       // faults come this soon after the first shard move
constexpr uint32_t kWriters = 16;
// The overhead that space_level_for() adds to each shard, which does not scale with the shard.
constexpr uint64_t kFileOverhead = 16 << 10;

class RehearsalRun {
 public:
  RehearsalRun(const Rehearsal& rehearsal, uint64_t seed, const RunOptions& options)
      : rehearsal_(rehearsal),
        scale_(rehearsal),
        fixture_(seed, shape(), options, tuning()),
        injector_(fixture_.world(), fixture_.cluster(), fixture_.watch(), faults_),
        with_faults_(seed != 1) {
    for (Host* host : hosts())
      disks_.push_back(std::make_unique<ImageDisk>(host->name(), host->disk_image()));
  }

  RunResult run() {
    fixture_.cluster().start();
    outcome_.end = RehearsalEnd::kUnfinished;
    if (fixture_.perform("fills the copy",
                         [this](OperatorClients clients) { return fill(clients); })) {
      scale_servers();
      fixture_.world().run_for(2s);  // until heartbeats have reported the free space
      if (fixture_.perform("takes the step",
                           [this](OperatorClients clients) { return take_step(clients); }))
        check_outcome();
    }
    RunResult result = fixture_.result();
    outcome_.put_into(result.tally);
    return result;
  }

 private:
  const std::vector<Host*>& hosts() { return fixture_.cluster().chunk(); }
  Instant now() { return fixture_.world().now(); }
  uint32_t count(Fate fate) const {
    return static_cast<uint32_t>(
        std::ranges::count(rehearsal_.servers, fate, &Rehearsal::Server::fate));
  }

  ClusterShape shape() const {
    ClusterShape shape;
    shape.metadata = rehearsal_.metadata;
    shape.chunk = static_cast<uint32_t>(rehearsal_.servers.size());
    shape.newcomers = count(Fate::kAdded);
    shape.newcomers_at = 1000h;  // never: the rehearsed step starts the new servers
    shape.policy = rehearsal_.policy.text();
    shape.inline_bytes = 0;
    shape.rebuild_after = scale_.rebuild_after;
    return shape;
  }

  // Sizes each disk by its real shard bytes, so that placement fills it like the real disk.
  Cluster::Tuning tuning() const {
    return {.metadata =
                [this](nodes::MetadataNodeOptions& options) {
                  options.repair.scan_every = kScanEvery;
                  options.repair.again_after = std::max<Duration>(
                      1s, std::chrono::round<Duration>(options.repair.again_after / scale_.time));
                  options.report_every = 1000h;
                },
            .chunk =
                [this](uint32_t number, nodes::ChunkNodeOptions& options, HostOptions& machine) {
                  constexpr uint64_t kRoomy = 1 << 16;
                  const Rehearsal::Server& server = rehearsal_.servers[number - 1];
                  options.zone = fmt::format("zone-{}", first_of_domain(server.domain));
                  options.repair.bytes_per_second =
                      scale_.simulated_rate(rehearsal_.repair_bytes_per_second);
                  machine.disk_bytes = kRoomy * std::max(scale_.simulated_bytes(server.shard_bytes),
                                                         12 * Scale::kShardBytes);
                }};
  }
  ptrdiff_t first_of_domain(const std::string& domain) const {
    return std::ranges::find(rehearsal_.servers, domain, &Rehearsal::Server::domain) -
           rehearsal_.servers.begin();
  }

  Task<> fill(OperatorClients clients) {
    const size_t present = rehearsal_.servers.size() - count(Fate::kAdded);
    const auto has_told = [](const auto& entry) { return entry.second.capacity_bytes > 0; };
    while (std::cmp_less(std::ranges::count_if(fixture_.state().cluster_map().nodes(), has_told),
                         present))
      co_await clients.env.sleep(kLookEvery);
    co_await nursery(clients.env, [&](Nursery& writers) {
      for (uint32_t i = 0; i < kWriters; ++i) writers.spawn(write_files(clients, i));
      return writers.join();
    });
    while (!co_await clients.client.set_strategy(rehearsal_.strategy))
      co_await clients.env.sleep(kLookEvery);
  }

  Task<> write_files(OperatorClients clients, uint32_t writer) {
    for (uint64_t block = writer; block < scale_.blocks; block += kWriters) {
      const std::string path = fmt::format("/file-{}", block);
      const Buffer bytes = make_bytes(rehearsal_.policy.data_shards() * Scale::kShardBytes, block);
      for (bool stored = false; !stored;) {
        nodes::MemorySource source(bytes);
        stored = (co_await clients.client.put(path, source, {.size = bytes.size()})).has_value();
        if (!stored) co_await clients.env.sleep(kLookEvery);
      }
      fixture_.files()[path] = bytes.text();
    }
  }

  // Calls `visit` with each block and the zero-based numbers of the servers that store it.
  void visit_blocks(
      const std::function<void(const StoredBlockShards&, const std::vector<size_t>&)>& visit) {
    std::vector<const DurableDisk*> disks;
    std::map<NodeId, size_t> numbers;
    for (const auto& disk : disks_) {
      if (const auto* node = fixture_.state().cluster_map().find(disk->name()))
        numbers[node->id] = disks.size();
      disks.push_back(disk.get());
    }
    for (const auto& [block, holding] : scan_stored_shards(fixture_.state(), disks)) {
      std::vector<size_t> servers;
      for (const NodeId holder : holding.holders)
        if (numbers.contains(holder)) servers.push_back(numbers.at(holder));
      visit(holding, servers);
    }
  }

  void scale_servers() {
    const bool any_leaves = count(Fate::kDrained) + count(Fate::kLost) > 0;
    uint64_t shards = 0;
    visit_blocks([&](const StoredBlockShards&, const std::vector<size_t>& servers) {
      for (const size_t server : servers)
        shards += !any_leaves || rehearsal_.servers[server].fate != Fate::kStays ? 1 : 0;
    });
    scale_.data = static_cast<double>(rehearsal_.bytes_concerned()) /
                  static_cast<double>(std::max<uint64_t>(shards, 1) * Scale::kShardBytes);
    for (size_t i = 0; i < hosts().size(); ++i) {
      const Rehearsal::Server& server = rehearsal_.servers[i];
      DiskImage& image = hosts()[i]->disk_image();
      const uint64_t taken = image.capacity() - image.space().free_bytes;
      const uint64_t used = std::max(taken, scale_.simulated_bytes(server.used_bytes));
      // Scales only the free space beyond the disk's reserve, which does not shrink with the disk.
      constexpr auto kRepair = placement::SpaceUse::kRepair;
      const uint64_t usable =
          server.capacity_bytes - placement::reserved_bytes_for(kRepair, server.capacity_bytes);
      const uint64_t free = usable - std::min(usable, server.used_bytes);
      const uint64_t scaled = used + scale_.simulated_bytes(free) + kFileOverhead;
      uint64_t capacity = scaled;
      while (capacity < scaled + placement::reserved_bytes_for(kRepair, capacity))
        capacity = scaled + placement::reserved_bytes_for(kRepair, capacity);
      image.add_foreign_bytes(used - taken);
      image.set_capacity(capacity);
      hosts()[i]->disk_model().set_timing(
          {.bytes_per_second = scale_.simulated_rate(server.bytes_per_second), .parallelism = 1});
    }
  }

  void plan_faults() {
    constexpr std::pair<FaultKind, const char*> kPassing[] = {
        {FaultKind::kKill, "metadata:leader"}, {FaultKind::kPowerLoss, "chunk:any"},
        {FaultKind::kKill, "chunk:any"},       {FaultKind::kPartition, "chunk:any"},
        {FaultKind::kPause, "chunk:any"},      {FaultKind::kPartition, "metadata:leader"}};
    Random random = fixture_.world().random("faults");
    Duration at = now().time_since_epoch() + (count(Fate::kLost) > 0 ? Scale::kDeadAfter : 0s);
    for (uint64_t i = random.between(1, 3); i > 0; --i, ++outcome_.faults) {
      const auto& [kind, victim] = kPassing[random.below(std::size(kPassing))];
      const Duration lasts = std::chrono::milliseconds(random.between(200, 2000));
      at += std::chrono::milliseconds(random.below(to_ms(kFaultsWithin) / 3));
      faults_.faults.push_back(
          {.at = at, .kind = kind, .victim = victim, .peer = {}, .duration = lasts});
      at += lasts;
    }
    fault_free_from_ = Instant(at);
    injector_.start();
  }

  // Returns false if the cluster refuses the drain.
  Task<bool> begin_step(OperatorClients clients) {
    std::vector<std::string> drained;
    for (size_t i = 0; i < hosts().size(); ++i) {
      Host* host = hosts()[i];
      const Fate fate = rehearsal_.servers[i].fate;
      if (fate == Fate::kDrained) drained.push_back(host->name());
      if (fate == Fate::kAdded) fixture_.cluster().boot_soon(host->name());
      if (fate == Fate::kLost) fixture_.world().after(0s, [host] { host->power_off(); });
    }
    if (drained.empty()) co_return true;
    const auto begun =
        co_await clients.admin.change_servers(drained, nodes::GroupAdmin::ServersAction::kEmpty);
    if (!begun)
      outcome_.end = begun.error().is(Code::kNoSpace) ? RehearsalEnd::kOutOfSpace
                                                      : RehearsalEnd::kTooFewServers;
    co_return begun.has_value();
  }

  bool has_slow_server() {
    return std::ranges::any_of(fixture_.state().cluster_map().nodes(), [](const auto& entry) {
      return entry.second.slow != placement::Slowness::kNone;
    });
  }

  Task<> take_step(OperatorClients clients) {
    began_ = moved_ = now();
    commands_seen_ = fixture_.commands().size();
    if (!co_await begin_step(clients)) co_return;
    if (with_faults_) plan_faults();
    if (count(Fate::kLost) > 0)
      fault_free_from_ =
          std::max(fault_free_from_, began_ + Scale::kDeadAfter + scale_.rebuild_after);
    sampling_loop();
    for (; now() - moved_ < kGivenUpAfter; co_await clients.env.sleep(2 * kLookEvery)) {
      if (now() < std::max(moved_, fault_free_from_) + kAtRestAfter) continue;
      // Rebalancing pauses while its load makes a new server count as slow, so that is not the end
      // yet.
      if (count(Fate::kAdded) > 0 && has_slow_server() && now() - moved_ < kSlowForGoodAfter) {
        fault_free_from_ = now();
        continue;
      }
      const auto view = co_await clients.admin.view();
      if (!view || !view->repair.surveyed || view->repair.under_way > 0) continue;
      const proto::RepairReport& report = view->repair;
      const uint64_t beyond_help = report.without_place + report.lost + report.unreadable;
      if (report.blocks + report.moving + report.balancing > beyond_help) continue;
      outcome_.end = report.without_room > 0    ? RehearsalEnd::kOutOfSpace
                     : report.without_place > 0 ? RehearsalEnd::kTooFewServers
                                                : RehearsalEnd::kDone;
      break;
    }
  }

  void sampling_loop() {
    if (judged_) return;
    count_moves();
    bool degraded = false;
    bool without_margin = false;
    outcome_.blocks_lost = 0;
    visit_blocks([&](const StoredBlockShards& holding, const std::vector<size_t>& servers) {
      const auto kept = std::ranges::count_if(
          servers, [&](size_t server) { return rehearsal_.servers[server].fate != Fate::kLost; });
      const auto running =
          std::ranges::count_if(servers, [&](size_t server) { return hosts()[server]->up(); });
      outcome_.blocks_lost += kept < holding.needed ? 1 : 0;
      degraded |= running < std::ssize(holding.holders);
      without_margin |= running < std::ssize(holding.holders) && running <= holding.needed;
    });
    const Duration since = now() - began_;
    const auto real_ms = static_cast<uint64_t>(
        to_ms(scale_.real_time(since + kLookEvery) - scale_.real_time(since)));
    outcome_.ms_degraded += degraded ? real_ms : 0;
    outcome_.ms_without_margin += without_margin ? real_ms : 0;
    fixture_.world().after(kLookEvery, [this] { sampling_loop(); });
  }

  void count_moves() {
    const auto& commands = fixture_.commands();
    for (; commands_seen_ < commands.size(); ++commands_seen_) {
      const CommittedCommand& committed = commands[commands_seen_];
      const auto* repair = std::get_if<metadata::CommitRepair>(&committed.command.operation);
      if (repair == nullptr || !committed.response) continue;
      shards_moved_ += repair->shards.size();
      moved_ = fixture_.watch().order().at(committed.position.value - 1).when;
    }
  }

  void check_outcome() {
    judged_ = true;
    outcome_.blocks = scale_.blocks;
    outcome_.ms = static_cast<uint64_t>(to_ms(scale_.real_time(moved_ - began_)));
    outcome_.bytes_moved = static_cast<uint64_t>(
        static_cast<double>(shards_moved_ * Scale::kShardBytes) * scale_.data);
    outcome_.data_scale_percent = static_cast<uint64_t>(100 * scale_.data);
    outcome_.time_scale_percent = static_cast<uint64_t>(100 * scale_.time);
    for (Host* host : hosts()) host->disk_model().set_timing({});
    if (outcome_.blocks_lost == 0) fixture_.read_everything();
  }

  const Rehearsal& rehearsal_;
  Scale scale_;
  Scenario faults_;
  DrillFixture fixture_;
  Injector injector_;
  const bool with_faults_;
  std::vector<std::unique_ptr<ImageDisk>> disks_;
  RehearsalOutcome outcome_;
  Instant began_;
  Instant moved_;            // when the last shard was moved
  Instant fault_free_from_;  // when faults and the wait for lost servers are over
  size_t commands_seen_ = 0;
  uint64_t shards_moved_ = 0;
  bool judged_ = false;
};

}  // namespace

RunResult rehearse(const Rehearsal& rehearsal, uint64_t seed, const RunOptions& options) {
  return RehearsalRun(rehearsal, seed, options).run();
}

}  // namespace dogfs::sim
