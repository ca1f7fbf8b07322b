#include "core/proto/cluster_codec.h"

#include <algorithm>
#include <chrono>

#include "core/base/limits.h"
#include "core/proto/cluster.pb.h"

namespace dogfs::proto {
namespace {

template <class Disks>
DiskTotals totals(const Disks& disks) {
  DiskTotals sum;
  for (const auto& disk : disks) {
    if (disk.failed() || disk.draining()) continue;
    sum.capacity_bytes += disk.capacity_bytes();
    sum.used_bytes += disk.used_bytes();
  }
  return sum;
}

constexpr size_t kDisksMax = 64;
constexpr size_t kDiskTextMax = 512;

DiskReport to_report(const DiskStatus& disk) {
  DiskReport report{.name = disk.name().substr(0, kDiskTextMax),
                    .failure = disk.failure().substr(0, kDiskTextMax),
                    .capacity_bytes = disk.capacity_bytes(),
                    .used_bytes = disk.used_bytes(),
                    .shards = disk.shards(),
                    .scrub_passes = disk.scrub_passes(),
                    .scrubbed = disk.scrubbed(),
                    .doubted = disk.doubted(),
                    .logs_scrubbed = disk.logs_scrubbed(),
                    .foreign_files = disk.foreign_files(),
                    .unmounted = disk.unmounted(),
                    .draining = disk.draining(),
                    .no_room = disk.no_room().substr(0, kDiskTextMax),
                    .latency_us = disk.latency_us(),
                    .rotational = disk.rotational(),
                    .slow = disk.slow(),
                    .usual_latency_us = disk.usual_latency_us()};
  if (disk.failed() && report.failure.empty()) report.failure = "it failed";
  return report;
}

placement::Node to_node(const MapNode& row) {
  placement::Node node;
  node.id = NodeId(row.node());
  node.kind = static_cast<placement::NodeKind>(row.kind());
  node.name = row.name();
  node.store = StoreId(row.store());
  node.address = row.address();
  node.zone = row.zone();
  node.disks = row.disks();
  node.capacity_bytes = row.capacity_bytes();
  node.used_bytes = row.used_bytes();
  node.state = static_cast<placement::NodeState>(row.state());
  node.newest_version = row.newest_version();
  node.changed = MapVersion(row.changed());
  node.slow = static_cast<placement::Slowness>(std::min<uint32_t>(row.slow(), UINT8_MAX));
  return node;
}

}  // namespace

void encode(const metadata::ShardVerdict& verdict, ShardVerdict& out) {
  out.set_block(verdict.block.value);
  out.set_shard(verdict.index);
  out.set_generation(verdict.generation.value);
  out.set_sound(verdict.sound);
  out.set_checksum(verdict.checksum);
}

metadata::ShardVerdict decode(const ShardVerdict& message) {
  return {.block = BlockId(message.block()),
          .index = message.shard(),
          .generation = Generation(message.generation()),
          .sound = message.sound(),
          .checksum = message.checksum()};
}

std::vector<metadata::ShardVerdict> shard_verdicts(const HeartbeatRequest& request) {
  std::vector<metadata::ShardVerdict> verdicts;
  for (const auto& verdict : request.verdicts()) {
    if (verdicts.size() >= limits::kVerdictsPerEntry) break;
    verdicts.push_back(decode(verdict));
  }
  return verdicts;
}

void encode(const DiskReport& report, DiskStatus& out) {
  out.set_name(report.name.substr(0, kDiskTextMax));
  out.set_failed(!report.failure.empty());
  out.set_failure(report.failure.substr(0, kDiskTextMax));
  out.set_capacity_bytes(report.capacity_bytes);
  out.set_used_bytes(report.used_bytes);
  out.set_shards(report.shards);
  out.set_scrub_passes(report.scrub_passes);
  out.set_scrubbed(report.scrubbed);
  out.set_doubted(report.doubted);
  out.set_logs_scrubbed(report.logs_scrubbed);
  out.set_foreign_files(report.foreign_files);
  out.set_unmounted(report.unmounted);
  out.set_draining(report.draining);
  out.set_no_room(report.no_room.substr(0, kDiskTextMax));
  out.set_latency_us(report.latency_us);
  out.set_rotational(report.rotational);
  out.set_slow(report.slow);
  out.set_usual_latency_us(report.usual_latency_us);
}

void encode(const CompactionReport& report, Compacted& out) {
  out.set_blocks(report.blocks);
  out.set_bytes(report.bytes);
}

CompactionReport decode(const Compacted& message) { return {message.blocks(), message.bytes()}; }

void FreeingReport::add_waiting(uint64_t bytes, uint64_t seconds) {
  next_seconds = waiting_bytes == 0 ? seconds : std::min(next_seconds, seconds);
  last_seconds = std::max(last_seconds, seconds);
  waiting_bytes += bytes;
}

void FreeingReport::add(const FreeingReport& other) {
  ordered_bytes += other.ordered_bytes;
  if (other.waiting_bytes == 0) return;
  add_waiting(other.waiting_bytes, other.next_seconds);
  last_seconds = std::max(last_seconds, other.last_seconds);
}

void encode(const RepairReport& report, RepairStatus& out) {
  out.set_surveyed(report.surveyed);
  out.set_blocks(report.blocks);
  out.set_at_risk(report.at_risk);
  out.set_unreadable(report.unreadable);
  out.set_lost(report.lost);
  out.set_under_way(report.under_way);
  out.set_without_place(report.without_place);
  out.set_repaired(report.repaired);
  out.set_moving(report.moving);
  out.set_balancing(report.balancing);
  out.set_without_room(report.without_room);
  out.set_damaged(report.damaged);
  out.set_failing(report.failing);
  out.set_trouble(report.trouble);
  out.set_exposed(report.exposed);
  out.set_exposed_to(report.exposed_to);
  out.set_margin(report.margin);
  out.set_rollback(report.rollback);
  for (const AbsenceReport& absence : report.absences) {
    auto& row = *out.add_absences();
    row.set_node(absence.node.value);
    row.set_since_wall_seconds(absence.since_wall_seconds);
    row.set_rebuild_in_seconds(absence.rebuild_in_seconds);
  }
}

RepairReport decode(const RepairStatus& message) {
  std::vector<AbsenceReport> absences;
  for (const auto& row : message.absences())
    absences.push_back({NodeId(row.node()), row.since_wall_seconds(), row.rebuild_in_seconds()});
  return {
      .surveyed = message.surveyed(),
      .blocks = message.blocks(),
      .at_risk = message.at_risk(),
      .unreadable = message.unreadable(),
      .lost = message.lost(),
      .under_way = message.under_way(),
      .without_place = message.without_place(),
      .repaired = message.repaired(),
      .moving = message.moving(),
      .balancing = message.balancing(),
      .unreadable_files = {message.unreadable_files().begin(), message.unreadable_files().end()},
      .without_room = message.without_room(),
      .damaged = message.damaged(),
      .failing = message.failing(),
      .trouble = message.trouble(),
      .exposed = message.exposed(),
      .exposed_to = message.exposed_to(),
      .margin = message.margin(),
      .absences = std::move(absences),
      .rollback = message.rollback()};
}

void encode(const FreeingReport& report, Freeing& out) {
  out.set_waiting_bytes(report.waiting_bytes);
  out.set_ordered_bytes(report.ordered_bytes);
  out.set_next_seconds(report.next_seconds);
  out.set_last_seconds(report.last_seconds);
}

FreeingReport decode(const Freeing& message) {
  return {message.waiting_bytes(), message.ordered_bytes(), message.next_seconds(),
          message.last_seconds()};
}

void encode(const DiskReports& reports, ServerDisks& out) {
  out.set_node(reports.node.value);
  out.set_name(reports.name);
  for (const auto& disk : reports.disks) encode(disk, *out.add_disks());
  encode(reports.compacted, *out.mutable_compacted());
  encode(reports.freeing, *out.mutable_freeing());
  out.set_clock_ahead_seconds(reports.clock_ahead_seconds);
  out.set_dead(reports.dead);
  out.set_unchecked(reports.unchecked);
  out.set_overloaded(reports.overloaded);
  out.set_round_trip_us(reports.round_trip_us);
  out.set_usual_round_trip_us(reports.usual_round_trip_us);
  out.set_transfer_us(reports.transfer_us);
  out.set_usual_transfer_us(reports.usual_transfer_us);
}

DiskReports decode(const ServerDisks& message) {
  DiskReports reports{NodeId(message.node()),
                      message.name(),
                      {},
                      decode(message.compacted()),
                      decode(message.freeing()),
                      message.clock_ahead_seconds(),
                      message.dead(),
                      message.unchecked()};
  reports.overloaded = message.overloaded();
  reports.round_trip_us = message.round_trip_us();
  reports.usual_round_trip_us = message.usual_round_trip_us();
  reports.transfer_us = message.transfer_us();
  reports.usual_transfer_us = message.usual_transfer_us();
  for (const auto& disk : message.disks()) reports.disks.push_back(to_report(disk));
  return reports;
}

std::vector<DiskReport> disk_reports(const HeartbeatRequest& request) {
  std::vector<DiskReport> reports;
  for (const auto& disk : request.disks()) {
    if (reports.size() >= kDisksMax) break;
    reports.push_back(to_report(disk));
  }
  return reports;
}

void encode(const placement::MapChanges& changes, MapChanges& out) {
  out.set_version(changes.version.value);
  out.set_full(changes.full);
  for (const auto& node : changes.nodes) {
    MapNode& row = *out.add_nodes();
    row.set_node(node.id.value);
    row.set_kind(static_cast<uint32_t>(node.kind));
    row.set_name(node.name);
    row.set_store(node.store.value);
    row.set_address(node.address);
    row.set_zone(node.zone);
    row.set_disks(node.disks);
    row.set_capacity_bytes(node.capacity_bytes);
    row.set_used_bytes(node.used_bytes);
    row.set_state(static_cast<uint32_t>(node.state));
    row.set_newest_version(node.newest_version);
    row.set_changed(node.changed.value);
    row.set_slow(static_cast<uint32_t>(node.slow));
  }
}

Result<placement::MapChanges> decode(const MapChanges& message) {
  if (static_cast<size_t>(message.nodes_size()) > limits::kNodesMax)
    return fail(Code::kInvalid, "a cluster map of {} nodes; at most {}", message.nodes_size(),
                limits::kNodesMax);
  placement::MapChanges changes{MapVersion(message.version()), message.full(), {}};
  for (const auto& row : message.nodes()) {
    if (row.kind() > UINT8_MAX || row.state() > UINT8_MAX)
      return fail(Code::kInvalid, "node {} of kind {} in state {}", row.node(), row.kind(),
                  row.state());
    placement::Node node = to_node(row);
    TRY_VOID(placement::validate_node(node));
    changes.nodes.push_back(std::move(node));
  }
  return changes;
}

void encode(const placement::DirectoryStart& start, DirectoryStart& out) {
  out.set_directory(start.directory.value);
  out.set_count(start.count);
  out.set_life(start.life);
}

placement::DirectoryStart decode(const DirectoryStart& message) {
  return {StoreId(message.directory()), message.count(), message.life()};
}

Result<metadata::RegisterNode> decode(const RegisterRequest& request) {
  if (request.kind() != static_cast<uint32_t>(placement::NodeKind::kMetadata) &&
      request.kind() != static_cast<uint32_t>(placement::NodeKind::kChunk))
    return fail(Code::kInvalid, "a server of kind {} does not exist", request.kind());
  if (request.disks_size() < 1)
    return fail(Code::kInvalid, "server '{}' names no disk", request.name());
  if (static_cast<size_t>(request.starts_size()) > kDisksMax)
    return fail(Code::kInvalid, "server '{}' names {} data directories, at most {} are allowed",
                request.name(), request.starts_size(), kDisksMax);
  const DiskTotals sum = totals(request.disks());
  metadata::RegisterNode node;
  node.node = NodeId(request.node());
  node.kind = static_cast<placement::NodeKind>(request.kind());
  node.name = request.name();
  node.store = StoreId(request.store());
  node.address = request.address();
  node.zone = request.zone();
  node.disks = static_cast<uint32_t>(request.disks_size());
  node.capacity_bytes = sum.capacity_bytes;
  node.used_bytes = sum.used_bytes;
  node.newest_version = request.newest_version();
  for (const auto& start : request.starts()) node.starts.push_back(decode(start));
  return node;
}

std::vector<metadata::DeletedShard> deleted_shards(const HeartbeatRequest& request) {
  std::vector<metadata::DeletedShard> shards;
  for (const auto& row : request.deleted()) {
    if (shards.size() >= limits::kDeletionsPerHeartbeatMax) break;
    shards.push_back({BlockId(row.block()), row.shard(), Generation(row.generation())});
  }
  return shards;
}

void encode(const metadata::AppendTask& task, AppendTask& out) {
  out.set_home(task.file.home.value);
  out.set_file(task.file.file.value);
  out.set_block(task.block.value);
  out.set_generation(task.generation.value);
  out.set_kind(static_cast<uint32_t>(task.kind));
}

Result<metadata::AppendTask> decode(const AppendTask& message) {
  using metadata::AppendTaskKind;
  if (message.kind() < static_cast<uint32_t>(AppendTaskKind::kSeal) ||
      message.kind() > static_cast<uint32_t>(AppendTaskKind::kConvert))
    return fail(Code::kUnsupported, "there is no task {} for append blocks", message.kind());
  return metadata::AppendTask{.file = {InodeId(message.home()), InodeId(message.file())},
                              .block = BlockId(message.block()),
                              .generation = Generation(message.generation()),
                              .kind = static_cast<AppendTaskKind>(message.kind())};
}

void encode(const metadata::RepairTask& task, RepairTask& out) {
  out.set_block(task.block.value);
  out.set_placement_version(task.placement.value);
  out.set_urgent(task.urgent);
  for (const metadata::RepairShard& shard : task.shards) {
    auto& row = *out.add_shards();
    row.set_index(shard.index);
    row.set_node(shard.node.value);
    row.set_address(shard.address);
    row.set_proven(shard.proven);
  }
}

Result<metadata::RepairTask> decode(const RepairTask& message) {
  const auto count = static_cast<size_t>(message.shards_size());
  if (count == 0 || count > limits::kShardsMax)
    return fail(Code::kInvalid, "a repair of {} shards", count);
  metadata::RepairTask task{.block = BlockId(message.block()),
                            .placement = PlacementVersion(message.placement_version()),
                            .shards = {},
                            .urgent = message.urgent()};
  for (const auto& row : message.shards())
    task.shards.push_back({.index = row.index(),
                           .node = NodeId(row.node()),
                           .address = row.address(),
                           .proven = row.proven()});
  return task;
}

uint32_t microseconds_of(std::optional<Duration> latency) {
  if (!latency) return 0;
  const int64_t count = std::chrono::duration_cast<std::chrono::microseconds>(*latency).count();
  return static_cast<uint32_t>(std::clamp<int64_t>(count, 1, UINT32_MAX));
}

std::optional<Duration> latency_of(uint32_t microseconds) {
  if (microseconds == 0) return std::nullopt;
  return std::chrono::microseconds(microseconds);
}

DiskTotals disk_totals(const HeartbeatRequest& request) { return totals(request.disks()); }

}  // namespace dogfs::proto
