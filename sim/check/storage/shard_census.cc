#include "sim/check/storage/shard_census.h"

#include <algorithm>
#include <cstring>
#include <map>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/ec/codec.h"
#include "core/namespace/store/tables.h"
#include "sim/check/storage/shard_place.h"

namespace dogfs::sim {
namespace {

using chunk::ShardIdentity;
using metadata::BlockRow;
using metadata::BlockState;

std::string path_of(const chunk::ShardName& name) {
  return std::string(kShardsFolder) + chunk::file_name(name);
}

// What the block's row, and it alone, says of a shard's file.
struct Demand {
  ShardIdentity identity;
  ec::StripeShape shape;
  uint64_t block_length = 0;
  uint32_t checksum = 0;
};

ec::StripeShape shape_of_block(const metadata::StateMachine& state, const BlockRow& row) {
  return {row.policy.data_shards(), row.policy.parity_shards(),
          row.cell_bytes == 0 ? state.settings().cell_bytes : row.cell_bytes};
}

Demand demand_of(const metadata::StateMachine& state, const BlockRow& row,
                 const chunk::ShardName& name) {
  return {{state.settings().cluster, name},
          shape_of_block(state, row),
          row.length,
          row.shards[name.shard].checksum};
}

// Of a sound file.
bool has_split_cells(const ShardIdentity& identity, ByteView file) {
  const auto facts = chunk::decode_footer(file.last(chunk::kShardFooterBytes), identity);
  return facts && facts->units().per_cell() > 1 && facts->units().count() > 1;
}

Result<void> check_cells(const Demand& demand, ByteView shard, ByteView table,
                         const chunk::ShardFacts& facts) {
  TRY(checksums, chunk::decode_table(table, demand.identity.cluster, facts));
  for (uint64_t unit = 0; unit < checksums.size(); ++unit) {
    const auto [offset, length] = facts.units().range(unit);
    if (chunk::cell_checksum(demand.identity, offset, shard.subspan(offset, length)) !=
        checksums[unit])
      return fail(Code::kCorrupt, "its bytes at {} are wrong", offset);
  }
  return {};
}

// The shard's bytes, every one of them proved to be what the row demands.
Result<ByteView> read_shard(const Demand& demand, ByteView file) {
  if (file.size() < chunk::kShardFooterBytes)
    return fail(Code::kCorrupt, "only {} bytes of it are durable", file.size());
  TRY(facts, chunk::decode_footer(file.last(chunk::kShardFooterBytes), demand.identity));
  if (facts.file_bytes() != file.size())
    return fail(Code::kCorrupt, "{} bytes are durable, not {}", file.size(), facts.file_bytes());
  if (facts.shape != demand.shape || facts.block_length != demand.block_length ||
      facts.checksum != demand.checksum)
    return fail(Code::kCorrupt, "its length, shape or checksum is not the row's");
  const ByteView shard = file.first(facts.shard_length);
  TRY_VOID(
      check_cells(demand, shard, file.subspan(facts.shard_length, facts.table_bytes()), facts));
  return shard;
}

// Of these some server may hold a copy that no row names, until it is ordered to delete it.
std::set<BlockId> repaired_blocks(const std::vector<CommittedCommand>& commands) {
  std::set<BlockId> blocks;
  for (const CommittedCommand& committed : commands)
    if (const auto* repair = std::get_if<metadata::CommitRepair>(&committed.command.operation))
      blocks.insert(repair->block);
  return blocks;
}

// These went to a spare server, and may have reached their first server after all.
std::set<chunk::ShardName> late_shards(const std::vector<CommittedCommand>& commands) {
  std::set<chunk::ShardName> shards;
  for (const CommittedCommand& committed : commands) {
    if (!std::holds_alternative<metadata::PlaceLateShards>(committed.command.operation)) continue;
    const auto* moved = answer_as<metadata::BlocksAllocated>(committed);
    if (moved == nullptr) continue;
    for (const metadata::PlacedBlock& block : moved->blocks)
      for (const metadata::PlacedShard& shard : block.shards)
        shards.insert({block.block, shard.index, block.generation});
  }
  return shards;
}

std::set<chunk::ShardName> committed_shards(const std::vector<CommittedCommand>& commands) {
  std::set<chunk::ShardName> shards;
  const auto add = [&](const auto& block) {
    for (const auto& shard : block.shards)
      shards.insert({block.block, shard.index, block.generation});
  };
  for (const CommittedCommand& committed : commands) {
    if (!committed.response) continue;
    const auto& operation = committed.command.operation;
    if (const auto* commit = std::get_if<metadata::CommitBlocks>(&operation))
      for (const auto& block : commit->blocks) add(block);
    if (const auto* commit = std::get_if<metadata::CommitConversion>(&operation))
      if (std::holds_alternative<metadata::Done>(*committed.response)) add(*commit);
  }
  return shards;
}

// The leader confirms single deletions in the place of a dead or draining server, if the block has
// too many former generations for another conversion. Those shards stay until the server's report.
std::set<chunk::ShardName> written_off_shards(const std::vector<CommittedCommand>& commands) {
  std::set<chunk::ShardName> shards;
  std::set<NodeId> leaving;  // at some time: a group may hear late that the server is back
  std::map<BlockId, size_t> conversions;
  for (const CommittedCommand& committed : commands) {
    if (!committed.response) continue;
    const auto& operation = committed.command.operation;
    if (const auto* begin = std::get_if<metadata::BeginConversion>(&operation))
      ++conversions[begin->block];
    if (const auto* set = std::get_if<metadata::SetNodeState>(&operation))
      if (set->state == placement::NodeState::kDead ||
          set->state == placement::NodeState::kDraining)
        leaving.insert(set->node);
    const auto* ack = std::get_if<metadata::AckDeleted>(&operation);
    if (ack == nullptr || ack->shards.size() != 1 || !leaving.contains(ack->node)) continue;
    const metadata::DeletedShard& shard = ack->shards.front();
    if (shard.generation > metadata::kLogGeneration &&
        conversions[shard.block] >= limits::kFormerGenerationsMax)
      shards.insert({shard.block, shard.index, shard.generation});
  }
  return shards;
}

}  // namespace

ShardCensus::ShardCensus(const metadata::StateMachine& state, const Disks& disks,
                         CensusCounts& counts, Violations& violations)
    : state_(state), disks_(disks), counts_(counts), violations_(violations) {}

const DurableDisk* ShardCensus::disk_of(NodeId node) const {
  const auto* known = state_.cluster_map().find(node);
  if (known == nullptr) return nullptr;
  const auto found = std::ranges::find(disks_, known->name, &DurableDisk::name);
  return found == disks_.end() ? nullptr : *found;
}

std::vector<BlockId> ShardCensus::blocks() const {
  std::vector<BlockId> ids;
  for (auto at = state_.tables().local().tree().seek(""); at.valid(); at.next()) {
    const auto parsed = metadata::key::parse(at.key());
    if (parsed && parsed->tag == metadata::Tag::kBlock) ids.emplace_back(parsed->id);
  }
  return ids;
}

void ShardCensus::check_blocks() {
  for (const BlockId id : blocks()) {
    const auto row = state_.tables().block(id);
    // Append logs are no shard files.
    if (row->state == BlockState::kSealed) check_block(id, *row);
  }
}

const DurableDisk* ShardCensus::holder_of(const BlockRow& row, uint32_t shard) const {
  const bool in_use = row.state == BlockState::kSealed && !row.has_log() && !row.is_garbage();
  if (!in_use || shard >= row.shards.size() || !row.shards[shard].durable) return nullptr;
  const NodeId node = row.shards[shard].node;
  const DurableDisk* disk = disk_of(node);
  return disk == nullptr || (disk->was_lost() && node_on(*disk) != node) ? nullptr : disk;
}

std::vector<HeldShard> ShardCensus::held_shards() const {
  std::vector<HeldShard> held;
  for (const BlockId id : blocks()) {
    const auto row = state_.tables().block(id);
    for (uint32_t i = 0; i < row->shards.size(); ++i)
      if (const DurableDisk* disk = holder_of(*row, i))
        held.push_back({{id, i, row->generation}, disk});
  }
  return held;
}

// A fault that left the bytes as they were is no damage.
bool ShardCensus::is_damaged(const HeldShard& shard) const {
  const auto row = state_.tables().block(shard.name.block);
  if (!row || row->generation != shard.name.generation ||
      holder_of(*row, shard.name.shard) != shard.disk)
    return false;
  const auto file = shard.disk->find(path_of(shard.name));
  if (!file || !file->spoiled) return false;
  return file->unreadable ||
         !read_shard(demand_of(state_, *row, shard.name), as_bytes(file->bytes));
}

void ShardCensus::check_sealed(BlockId id) {
  const auto row = state_.tables().block(id);
  if (row && row->state == BlockState::kSealed && row->has_log()) check_logs(id, *row);
}

void ShardCensus::check_acknowledged(const metadata::Extent& extent, const BlockRow& block) {
  if (block.pack && block.has_log() && extent.length > 0)
    check_packed(extent.block, block, extent.block_offset + extent.length);
  if (block.is_garbage() || block.unsealed() || block.has_log()) return;
  const uint32_t held = check_block(extent.block, block);
  // Stand-in replicas owe the margin of the storage policy that was asked for.
  const placement::Policy asked = block.stands_in_for.value_or(block.policy);
  const uint32_t needed = block.policy.data_shards() + asked.min_shards() - asked.data_shards();
  if (held >= needed) return;
  violations_.add(Oracle::kDurability,
                  "a put was acknowledged with {} durable shards of block {}, {} needs {}", held,
                  extent.block, asked.text(), needed);
}

void ShardCensus::check_verdicts(const metadata::JudgeShards& judge) {
  const DurableDisk* disk = disk_of(judge.node);
  if (disk == nullptr || (disk->was_lost() && node_on(*disk) != judge.node)) return;
  for (const metadata::ShardVerdict& verdict : judge.shards) {
    const auto row = state_.tables().block(verdict.block);
    // Append logs have an oracle of their own.
    if (verdict.sound || !row || (row->append && row->append->is_log(verdict.generation))) continue;
    const chunk::ShardName name{verdict.block, verdict.index, verdict.generation};
    ++counts_.verdicts;
    if (disk->gave_trouble(path_of(name))) continue;
    violations_.add(
        Oracle::kVerdict,
        "{} was recorded as lost on {}, and no lasting fault had touched its file, which is {}",
        chunk::describe(name), disk->name(), disk->find(path_of(name)) ? "there" : "gone");
  }
}

void ShardCensus::check_moved(BlockId id) {
  const auto block = state_.tables().block(id);
  if (block && block->state == BlockState::kSealed) check_block(id, *block);
}

std::optional<Result<DurableLog>> ShardCensus::look_at_log(const chunk::ShardName& name,
                                                           NodeId node) const {
  const DurableDisk* disk = disk_of(node);
  if (disk == nullptr) return fail(Code::kNotFound, "its server has no disk");
  if (disk->was_lost() && node_on(*disk) != node) return std::nullopt;
  const auto file = disk->find(std::string(kLogsFolder) + chunk::append_file_name(name));
  if (!file) return fail(Code::kNotFound, "no file has its name");
  if (file->spoiled) return std::nullopt;
  return read_log({state_.settings().cluster, name}, as_bytes(file->bytes));
}

// So many of the logs have what the file refers to as it takes to acknowledge it, or to seal.
void ShardCensus::check_packed(BlockId id, const BlockRow& row, uint64_t end) {
  size_t held = 0;
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    const metadata::ShardRow& shard = row.shards[i];
    const auto log = look_at_log({id, i, row.generation}, shard.node);
    const bool has_it = log && *log && (*log)->bytes.size() >= end;
    if (shard.lost || !log || has_it) ++held;
  }
  const size_t replicas = row.shards.size();
  const size_t needed =
      row.unsealed() ? metadata::append_quorum(replicas) : metadata::append_seal_quorum(replicas);
  if (held >= needed) return;
  violations_.add(Oracle::kDurability,
                  "a small file was acknowledged with {} durable logs of block {} of {}, {} needed",
                  held, id, replicas, needed);
}

// A seal may call a replica lost that has merely missed the record, so that mark excuses nothing.
void ShardCensus::check_appended(BlockId id, const BlockRow& row, uint64_t end) {
  size_t held = 0;
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    const NodeId node = row.shards[i].node;
    const DurableDisk* disk = disk_of(node);
    const auto log = look_at_log({id, i, row.generation}, node);
    if (disk == nullptr || disk->was_damaged() || !log || (*log && (*log)->bytes.size() >= end))
      ++held;
  }
  const size_t replicas = row.shards.size();
  // Before cluster version 20, two of four replicas could seal a record that was then repeated.
  const bool was_sealed_by_half = replicas > 2 && !row.unsealed() && !row.append->acknowledged;
  const size_t needed = was_sealed_by_half ? metadata::append_seal_quorum(replicas)
                                           : metadata::append_quorum(replicas);
  if (held >= needed) return;
  violations_.add(Oracle::kDurability,
                  "a record was acknowledged with {} durable logs of block {} of {}, {} needed",
                  held, id, replicas, needed);
}

// The replicas of an append block are identical up to the length that was fixed.
uint32_t ShardCensus::check_logs(BlockId id, const BlockRow& row) {
  uint32_t excused = 0;
  std::vector<std::string> contents;
  // An acknowledgement needs the row if that owns the length, and otherwise both of two replicas.
  const size_t of_two = row.shards.size() == 2 && row.durable_shards() == 2 ? 1 : 0;
  const size_t unfenced_max = row.append->acknowledged ? row.shards.size() : of_two;
  size_t unfenced = 0;
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    const metadata::ShardRow& shard = row.shards[i];
    excused += shard.lost;
    if (!shard.durable) continue;
    const chunk::ShardName name{id, i, row.generation};
    const auto found = look_at_log(name, shard.node);
    if (!found) {
      ++excused;
      continue;
    }
    const Result<DurableLog>& log = *found;
    if (log && log->bytes.size() >= row.length)
      contents.push_back(log->bytes.substr(0, row.length));
    else
      violations_.add(Oracle::kDurability, "the log of {} is recorded as durable on node {}: {}",
                      chunk::describe(name), shard.node,
                      log ? fmt::format("{} bytes, not {}", log->bytes.size(), row.length)
                          : log.error().message);
    // Only with that does it refuse a primary that does not know of the end.
    if (log && log->sealed < row.append->epoch && ++unfenced > unfenced_max)
      violations_.add(Oracle::kPersistence,
                      "the log of {} on node {} is sealed at epoch {}, not {}",
                      chunk::describe(name), shard.node, log->sealed, row.append->epoch);
  }
  for (const std::string& bytes : contents)
    if (bytes != contents.front())
      violations_.add(Oracle::kInvariants, "the replicas of append block {} differ", id);
  counts_.logs += contents.size();
  counts_.excused += excused;
  return static_cast<uint32_t>(contents.size()) + excused;
}

uint32_t ShardCensus::check_block(BlockId id, const BlockRow& row) {
  if (row.has_log()) return check_logs(id, row);
  std::vector<Sound> sound;
  uint32_t excused = 0;
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    const metadata::ShardRow& shard = row.shards[i];
    excused += shard.lost;  // it was durable, and nobody takes it for that any more
    if (!shard.durable) continue;
    const chunk::ShardName name{id, i, row.generation};
    const DurableDisk* disk = disk_of(shard.node);
    const auto file = disk == nullptr ? std::nullopt : disk->find(path_of(name));
    const bool lost = disk != nullptr && disk->was_lost() && node_on(*disk) != shard.node;
    if (lost || (file && file->spoiled)) {
      ++excused;
      continue;
    }
    const Demand demand = demand_of(state_, row, name);
    const auto bytes =
        file ? read_shard(demand, as_bytes(file->bytes))
             : Result<ByteView>(fail(Code::kNotFound, "no durable file has its name"));
    if (bytes && has_split_cells(demand.identity, as_bytes(file->bytes)))
      ++counts_.shards_with_split_cells;
    if (bytes)
      sound.push_back({i, *bytes});
    else
      violations_.add(Oracle::kDurability, "{} is recorded as durable on node {} ({}): {}",
                      chunk::describe(name), shard.node, disk == nullptr ? "?" : disk->name(),
                      bytes.error());
  }
  counts_.shards += sound.size();
  counts_.excused += excused;
  check_code(id, shape_of_block(state_, row), sound);
  return static_cast<uint32_t>(sound.size()) + excused;
}

// Any k shards of a code word give all others. Bytes are coded column by column, so whole shards
// are decoded at once.
void ShardCensus::check_code(BlockId id, const ec::StripeShape& shape,
                             const std::vector<Sound>& sound) {
  if (sound.size() <= shape.k) return;
  std::vector<uint32_t> sources, wanted;
  std::vector<ByteView> inputs;
  for (const Sound& shard : sound) {
    const bool first = sources.size() < shape.k;
    (first ? sources : wanted).push_back(shard.shard);
    if (first) inputs.push_back(shard.bytes);
  }
  const size_t length = inputs.front().size();
  std::vector<std::string> decoded(wanted.size(), std::string(length, '\0'));
  std::vector<ec::MutableBytes> outputs;
  for (std::string& bytes : decoded)
    outputs.emplace_back(reinterpret_cast<uint8_t*>(bytes.data()), bytes.size());
  const auto codec = ec::Codec::create(shape.k, shape.m);
  CHECK(codec, "{}", codec.error());
  const auto plan = codec->plan_decode(sources, wanted);
  CHECK(plan, "{}", plan.error());
  plan->decode(inputs, outputs);
  for (size_t i = 0; i < wanted.size(); ++i)
    if (as_text(sound[shape.k + i].bytes) != decoded[i])
      violations_.add(Oracle::kDurability,
                      "shard {} of block {} is not what its first {} sound shards give", wanted[i],
                      id, shape.k);
  counts_.stripes += (length + shape.cell_bytes - 1) / shape.cell_bytes;
}

void ShardCensus::check_files(const std::vector<CommittedCommand>& commands) {
  auto committed = committed_shards(commands);
  for (const chunk::ShardName& name : written_off_shards(commands)) committed.erase(name);
  const auto repaired = repaired_blocks(commands);
  const auto late = late_shards(commands);
  const auto given_up = nodes_given_up(commands);
  for (const DurableDisk* disk : disks_) {
    const NodeId node = node_on(*disk);
    if (!node) continue;
    for (const std::string& path : disk->files()) {
      if (!path.starts_with(kShardsFolder)) continue;
      const auto name = chunk::parse_file_name(std::string_view(path).substr(kShardsFolder.size()));
      if (!name) continue;
      // One that was rebuilt, of which the log has not heard, says so in its file.
      const bool may_stay =
          given_up.contains(node) || repaired.contains(name->block) || late.contains(*name);
      if (may_stay || was_rebuilt(*disk, path))
        counts_.orphans += !is_in_place(node, *name);
      else
        check_file(*disk, node, *name, committed);
    }
  }
}

bool ShardCensus::is_in_place(NodeId node, const chunk::ShardName& name) const {
  const auto row = state_.tables().block(name.block);
  return row && placed_on(*row, name) == node;
}

void ShardCensus::check_file(const DurableDisk& disk, NodeId node, const chunk::ShardName& name,
                             const std::set<chunk::ShardName>& committed) {
  const auto row = state_.tables().block(name.block);
  const NodeId placed = row ? placed_on(*row, name) : NodeId(0);
  if (placed == node) return;
  // What becomes of an append block may be begun more than once, each time elsewhere.
  const bool converted = row && (row->append || name.generation != row->generation);
  if (placed && !converted) {
    violations_.add(Oracle::kInvariants, "{} is on {}, node {}; its row names node {}",
                    chunk::describe(name), disk.name(), node, placed);
  } else if (name.block >= state_.allocation_mark(slot_of(name.block))) {
    violations_.add(Oracle::kInvariants, "{} is on {} and its block was never allocated",
                    chunk::describe(name), disk.name());
  } else if (committed.contains(name) && !disk.was_away()) {
    violations_.add(Oracle::kInvariants, "{} is still on {}, which has confirmed its deletion",
                    chunk::describe(name), disk.name());
  } else {
    ++counts_.orphans;
  }
}

}  // namespace dogfs::sim
