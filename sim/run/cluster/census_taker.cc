#include "sim/run/cluster/census_taker.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/namespace/rules/invariants.h"
#include "core/namespace/store/tables.h"
#include "core/proto/namespace_codec.h"
#include "sim/check/linearizability.h"
#include "sim/check/storage/shard_place.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/image_disk.h"
#include "sim/run/cluster/raft_watch.h"
#include "sim/world/host.h"

namespace dogfs::sim {

CensusTaker::CensusTaker(const Cluster& cluster, RaftWatch& watch, Violations& violations)
    : violations_(violations),
      shadow_(
          watch.order(),
          [&watch](GroupId id) -> const RaftSafety& { return watch.group(id).safety; },
          [](const raft::Entry& entry) { return proto::decode_command(entry.payload.text()); },
          violations) {
  for (Host* host : cluster.chunk())
    chunk_disks_.push_back(std::make_unique<ImageDisk>(
        host->name(), host->disk_image(), cluster.data_directories(), &host->disk_model()));
  for (const auto& disk : chunk_disks_) disks_.push_back(disk.get());
}

CensusTaker::~CensusTaker() = default;

// Blocks that files share because of their content, and those that were committed with digests.
void CensusTaker::count_known(Tally& tally) const {
  uint64_t& used = tally["blocks_deduplicated"];
  uint64_t& digests = tally["block_digests"];
  uint64_t& disowned = tally["blocks_disowned"];
  for (const auto& entry : shadow_.commands()) {
    if (!entry.response) continue;
    if (const auto* reply = std::get_if<metadata::BlocksUsed>(&*entry.response))
      used += reply->blocks;
    tally["copy_steps"] += is_early_copy_step(entry) ? 1 : 0;
    if (const auto* moved = std::get_if<metadata::BlocksAllocated>(&*entry.response);
        moved != nullptr &&
        std::holds_alternative<metadata::PlaceLateShards>(entry.command.operation))
      tally["shards_sent_elsewhere"] += moved->blocks.front().shards.size();
    disowned += std::holds_alternative<metadata::DisownBlock>(entry.command.operation);
    if (const auto* commit = std::get_if<metadata::CommitBlocks>(&entry.command.operation))
      for (const auto& block : commit->blocks) digests += block.digest.has_value();
  }
}

uint64_t CensusTaker::earliest_trash_clock() {
  follow();
  uint64_t earliest = UINT64_MAX;
  if (!shadow_.is_whole()) return earliest;
  for (const GroupId group : shadow_.groups())
    earliest = std::min(earliest, shadow_.shadow(group).state().trash_clock());
  return earliest;
}

void CensusTaker::acknowledged(const Operation& operation) {
  follow();
  if (operation.act != Act::kPut) return;
  const auto& commands = shadow_.commands();
  const LogIndex merged = shadow_.merged(operation.position).value_or(LogIndex());
  const auto entry = std::ranges::lower_bound(commands, merged, {}, &CommittedCommand::position);
  if (entry == commands.end() || entry->position != merged) return;
  if (std::holds_alternative<metadata::PutInline>(entry->command.operation)) ++inline_puts_;
  const auto row_of = [this](BlockId block) {
    return shadow_.state_of_slot(slot_of(block)).tables().block(block);
  };
  const auto check = [this](const metadata::Extent& extent, const metadata::BlockRow& block) {
    ShardCensus(shadow_.state_of_slot(Slot(0)), disks_, counts_puts_, violations_)
        .check_acknowledged(extent, block);
  };
  if (const auto* put = std::get_if<metadata::PutPacked>(&entry->command.operation)) {
    ++packed_puts_;
    if (const auto block = row_of(put->block); block && !block->is_garbage())
      check({.length = put->length, .block = put->block, .block_offset = put->block_offset},
            *block);
    return;
  }
  const auto* publish = std::get_if<metadata::Publish>(&entry->command.operation);
  if (publish == nullptr) return;  // inline, or for check_linearizability to say
  ++puts_;
  const auto file = shadow_.state_of_slot(slot_of(publish->file.file)).tables().file(publish->file);
  if (!file) return;  // removed, or replaced, before the answer arrived
  for (const metadata::Extent& extent : file->extents) {
    const auto block = row_of(extent.block);
    CHECK(block.has_value(), "block {} of a file has no row", extent.block);
    check(extent, *block);
  }
}

void CensusTaker::appended(metadata::FileHandle file, uint64_t end) {
  follow();
  const auto row = shadow_.state_of_slot(slot_of(file.file)).tables().file(file);
  // The offsets of encrypted bytes are not those of their blocks.
  if (!row || !row->pieces.empty() || !row->segments.empty()) return;
  for (const metadata::Extent& extent : row->extents) {
    // The extent of an open block has no length yet.
    if (extent.length > 0 && end > extent.file_offset + extent.length) continue;
    if (end <= extent.file_offset) return;
    const auto block = shadow_.state_of_slot(slot_of(extent.block)).tables().block(extent.block);
    if (!block || block->is_garbage() || !block->has_log()) return;
    ++records_;
    return ShardCensus(shadow_.state_of_slot(Slot(0)), disks_, counts_puts_, violations_)
        .check_appended(extent.block, *block, extent.block_offset + end - extent.file_offset);
  }
}

void CensusTaker::look(Instant now) {
  follow();
  check_invariants();
  compaction_.look(check_space(), now);
}

bool CensusTaker::compacted() {
  follow();
  const SpaceRecount recount = recount_space(shadow_.state().tables());
  return std::ranges::none_of(recount.packs,
                              [](const auto& pack) { return pack.second.is_sparse(); });
}

std::vector<HeldShard> CensusTaker::held_shards() {
  follow();
  return ShardCensus(shadow_.state(), disks_, counts_, violations_).held_shards();
}

bool CensusTaker::is_damaged(const HeldShard& shard) {
  follow();
  return ShardCensus(shadow_.state(), disks_, counts_, violations_).is_damaged(shard);
}

void CensusTaker::follow() {
  shadow_.follow();
  const auto& commands = shadow_.commands();
  const auto row_owns_length = [this](BlockId block) {
    const auto row = shadow_.state_of_slot(slot_of(block)).tables().block(block);
    return row && row->append && row->append->acknowledged;
  };
  for (; seen_ < commands.size(); ++seen_) {
    const CommittedCommand& committed = commands[seen_];
    replacements_.follow(committed, disks_, violations_);
    if (const auto* fix = std::get_if<metadata::FixAppend>(&committed.command.operation))
      ShardCensus(shadow_.state(), disks_, counts_seals_, violations_).check_sealed(fix->block);
    if (const auto* seal = std::get_if<metadata::BeginSeal>(&committed.command.operation);
        seal != nullptr && row_owns_length(seal->block))
      ShardCensus(shadow_.state(), disks_, counts_seals_, violations_).check_sealed(seal->block);
    if (const auto* judge = std::get_if<metadata::JudgeShards>(&committed.command.operation)) {
      count_lost_logs(*judge);
      ShardCensus(shadow_.state(), disks_, counts_seals_, violations_).check_verdicts(*judge);
    }
    const auto* move = std::get_if<metadata::MoveBytes>(&committed.command.operation);
    const auto* moved = answer_as<metadata::StepTaken>(committed);
    if (move == nullptr || moved == nullptr || moved->entries == 0) continue;
    moves_ += moved->entries;
    for (const metadata::MovedRange& range : move->ranges)
      if (range.from) compacted_.insert(range.from);
    ShardCensus(shadow_.state(), disks_, counts_seals_, violations_).check_moved(move->block);
  }
}

// What became of a block since is not asked: the shadow is ahead by little.
void CensusTaker::count_lost_logs(const metadata::JudgeShards& judge) {
  for (const metadata::ShardVerdict& verdict : judge.shards) {
    const auto row = shadow_.state_of_slot(slot_of(verdict.block)).tables().block(verdict.block);
    logs_lost_ += row && row->append && row->append->is_log(verdict.generation);
  }
}

void CensusTaker::check_invariants() {
  ++looks_;
  if (const auto agreed = shadow_.check_groups(); !agreed)
    violations_.add(Oracle::kInvariants, "among the groups: {}", agreed.error());
  if (const auto sound = metadata::check_invariants(shadow_.state()); !sound)
    violations_.add(Oracle::kInvariants, "at index {}: {}", shadow_.state().applied(),
                    sound.error());
}

void CensusTaker::judge_compaction(Instant now, Duration within) {
  compaction_.look(recount_space(shadow_.state().tables()), now);
  compaction_.judge(now - within, violations_);
}

SpaceRecount CensusTaker::check_space() {
  const auto& tables = shadow_.state().tables();
  const SpaceRecount recount = recount_space(tables);
  check_recount(recount, tables.local().counters(), tables.use(metadata::kRootDirectory).bytes,
                violations_);
  return recount;
}

const MergedLog& CensusTaker::finish() {
  follow();
  shadow_.finish();
  check_invariants();
  (void)check_space();
  // A state of the past would demand shards that have been deleted since.
  if (!shadow_.is_whole()) return shadow_;
  ShardCensus census(shadow_.state(), disks_, counts_, violations_);
  census.check_blocks();
  census.check_files(shadow_.commands());
  SpaceCensus(shadow_.state(), shadow_.commands(), disks_, space_, violations_).check_files();
  return shadow_;
}

void CensusTaker::count_space(Tally& tally) const {
  const auto add = [&](const char* what, const SpaceCounts::Share& share) {
    tally[fmt::format("space_{}", what)] = share.files;
    tally[fmt::format("space_{}_bytes", what)] = share.bytes;
  };
  add("used", space_.used);
  add("garbage", space_.garbage);
  add("uncommitted", space_.uncommitted);
  add("seals", space_.seals);
  add("unfinished", space_.unfinished);
}

void CensusTaker::count(Tally& tally) const {
  count_space(tally);
  shadow_.count(tally);
  tally["census_puts"] = puts_;
  tally["census_records"] = records_;
  tally["invariants_checked"] = looks_;
  tally["inline_puts"] = inline_puts_;
  tally["packed_puts"] = packed_puts_;
  tally["pack_moves"] = moves_;
  tally["packs_compacted"] = compacted_.size();
  count_known(tally);
  tally["census_shards"] = counts_.shards + counts_puts_.shards;
  tally["census_stripes"] = counts_.stripes + counts_puts_.stripes;
  tally["census_excused"] = counts_.excused + counts_puts_.excused;
  tally["census_orphans"] = counts_.orphans;
  tally["census_logs"] = counts_.logs + counts_seals_.logs;
  tally["census_split_cells"] =
      counts_.shards_with_split_cells + counts_puts_.shards_with_split_cells;
  tally["servers_gone"] = nodes_given_up(shadow_.commands()).size();
  tally["verdicts_judged"] = counts_seals_.verdicts;
  tally["logs_lost"] = logs_lost_;
  tally["servers_replaced"] = replacements_.replaced();
  uint64_t& lost = tally["shards_lost"];
  uint64_t& found = tally["shards_found"];
  uint64_t& repaired = tally["blocks_repaired"];
  for (const auto& entry : shadow_.commands()) {
    if (std::holds_alternative<metadata::CommitRepair>(entry.command.operation))
      repaired += entry.response.has_value();
    if (const auto* judge = std::get_if<metadata::JudgeShards>(&entry.command.operation))
      for (const auto& verdict : judge->shards) ++(verdict.sound ? found : lost);
  }
}

}  // namespace dogfs::sim
