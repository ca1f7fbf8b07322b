#include "tests/core/namespace/posix/posix_fixture.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/digest.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/pack_path.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/rewriting/sparse_blocks.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

template <class T>
T granted(Result<T> result) {
  REQUIRE_MESSAGE(result.has_value(), (result ? "" : result.error().message));
  return *std::move(result);
}

std::string frame_tag(const KeyReference& key, uint64_t frame) {
  return fmt::format("{:016x}", Digest().add(std::string_view(key.seed)).add(frame).value());
}

std::string play_sealing(const KeyReference& key, const std::string& plain) {
  if (plain.empty()) return {};
  std::string out(kSegmentHeaderBytes, 'H');
  for (uint64_t frame = 0; frame < frame_count(plain.size()); ++frame)
    out += plain.substr(frame * kPlainFrameBytes, kPlainFrameBytes) + frame_tag(key, frame);
  return out;
}

// Fakes the decryption of a slice. `stored` has exactly the encrypted frames that it touches.
std::string play_opening(const SegmentSlice& slice, uint64_t length, std::string_view stored) {
  if (length == 0) return {};
  if (slice.start == 0) stored.remove_prefix(kSegmentHeaderBytes);
  std::string plain;
  for (uint64_t frame = slice.start / kPlainFrameBytes; frame < frame_count(slice.start + length);
       ++frame) {
    const uint64_t bytes = std::min(kPlainFrameBytes, slice.written - frame * kPlainFrameBytes);
    if (stored.substr(bytes, kFrameTagBytes) != frame_tag(slice.key, frame))
      FAIL("frame " << frame << " has another key or another place");
    plain += stored.substr(0, bytes);
    stored.remove_prefix(bytes + kFrameTagBytes);
  }
  if (!stored.empty()) FAIL("a piece has " << stored.size() << " stored bytes too many");
  return plain.substr(slice.start % kPlainFrameBytes, length);
}

std::string plain_of_whole(const FileLocation& location, const std::string& stored) {
  if (!location.plain_length) return stored;
  std::string out;
  for (const auto& [segment, offset, stored_offset, key] : location.segments)
    out += play_opening({segment.key, 0, segment.written}, segment.length,
                        std::string_view(stored).substr(stored_offset, segment.stored_bytes()));
  return out;
}

}  // namespace

uint64_t seeds_to_run(uint64_t usual) {
  const char* asked = std::getenv("DOGFS_TEST_SEEDS");
  return std::max<uint64_t>(usual, asked == nullptr ? 0 : std::strtoull(asked, nullptr, 10));
}

std::string verdict_of(Obstacle obstacle) {
  if (obstacle == Obstacle::kNone) return "ok";
  return fmt::format("obstacle {}", static_cast<int>(obstacle));
}

std::string verdict_of(const Response& response) {
  const auto* changed = response ? std::get_if<InodeChanged>(&*response) : nullptr;
  return changed != nullptr ? verdict_of(changed->obstacle) : outcome(response);
}

PosixFixture::PosixFixture() {
  must(EnableMounts{});
  must(
      ChangeKeyRing{{{.id = 1, .name = "default", .fingerprint = 1, .master = 2, .wrapped = "w"}}});
  must(MakeDirectory{.path = std::string(kPacksDirectory)});
  must(MakeDirectory{.path = "/top"});
}

Reply PosixFixture::must(const Operation& operation) {
  CAPTURE(operation_name(operation));
  return granted(ask(operation));
}

InodeChanged PosixFixture::change(const Operation& operation) {
  auto changed = std::get<InodeChanged>(must(operation));
  CAPTURE(changed.detail);
  REQUIRE_EQ(verdict_of(changed.obstacle), "ok");
  return changed;
}

InodeFound PosixFixture::inspect(const InodeQuery& query) {
  return std::get<InodeFound>(granted(read(query)));
}

InodeName PosixFixture::name(const std::string& path) {
  const InodeFound found = inspect({.path = path});
  CAPTURE(path);
  REQUIRE_EQ(verdict_of(found.obstacle), "ok");
  const std::string above = path.substr(0, std::max<size_t>(1, path.rfind('/')));
  return {found.status.file, status(above).file.file, {path}};
}

InodeName PosixFixture::create(const std::string& path, uint64_t writer) {
  change(CreateEntry{.path = path, .writer = writer});
  return name(path);
}

void PosixFixture::encrypt(const std::string& directory) {
  must(SetLayout{.path = directory, .layout = {.encryption_key = "default"}});
}

void PosixFixture::keep_versions() {
  must(SetAttributes{.path = "/top",
                     .labels = {{LabelKind::kXattr, std::string(kVersioningLabel), "Enabled"}}});
}

KeyReference PosixFixture::new_key() { return {1, fmt::format("{:040}", ++keys_)}; }

void PosixFixture::fill(const UploadStarted& upload, const std::string& stored,
                        uint64_t bytes_per_block, std::optional<Sha256Digest> digest) {
  for (uint64_t offset = 0; offset < stored.size(); offset += bytes_per_block) {
    std::string bytes = stored.substr(offset, bytes_per_block);
    const AllocateBlocks allocate{upload.file, upload.epoch, offset, {bytes.size()}};
    const PlacedBlock block = std::get<BlocksAllocated>(must(allocate)).blocks.at(0);
    CommittedBlock committed = ClusterFixture::committed(block, block.shards.size());
    committed.digest = digest;
    must(CommitBlocks{upload.file, upload.epoch, {committed}});
    blocks_[block.block] = std::move(bytes);
  }
}

Reply PosixFixture::lead_at(BlockId block, const Operation& operation) {
  CAPTURE(operation_name(operation));
  return granted(lead(owner_of(slot_of(block)), operation));
}

PackedPayload PosixFixture::pack(const std::string& stored) {
  if (pack_ && blocks_[pack_->block.block].size() + stored.size() > pack_->capacity) close_pack();
  if (!pack_) {
    const GroupId asked = std::exchange(first_asked, kRootGroup);
    const auto policy = groups.at(kRootGroup).settings().policy;
    pack_ = std::get<AppendOpened>(must(OpenAppend{.path = pack_path(policy, 0), .create = true}));
    first_asked = asked;
    lead_at(pack_->block.block, ActivateAppend{.file = pack_->file,
                                               .block = pack_->block.block,
                                               .epoch = pack_->epoch,
                                               .node = pack_->block.shards[0].node,
                                               .activation = 1,
                                               .begun = true});
  }
  std::string& bytes = blocks_[pack_->block.block];
  bytes += stored;
  return {pack_->file, pack_->block.block, bytes.size() - stored.size(), stored.size()};
}

void PosixFixture::close_pack() {
  if (!pack_) return;
  const FileHandle file = pack_->file;
  const BlockId block = std::exchange(pack_, std::nullopt)->block.block;
  const StateMachine& owner = groups.at(owner_of(slot_of(block)));
  lead_at(block, BeginSeal{file, block});
  lead_at(block, FixAppend{file, block, Epoch(2), blocks_[block].size(), {0, 1}});
  if (owner.tables().block(block)->is_garbage()) return;
  const BeginConversion begin{.block = block, .generation = kLogGeneration, .attempt = 1};
  const PlacedBlock next = std::get<ConversionBegun>(lead_at(block, begin)).next;
  CommitConversion commit{.block = block, .generation = next.generation};
  for (const PlacedShard& shard : next.shards) commit.shards.push_back({shard.index, 5});
  lead_at(block, commit);
  for (const FormerBlock& former : owner.formers({}, 100)) {
    lead_at(block, OrderDeletion{.former = {former.name}});
    for (const GarbageShard& shard : former.shards)
      lead_at(block,
              AckDeleted{shard.node, {{former.name.block, shard.index, former.name.generation}}});
  }
}

WriteInode PosixFixture::writing(const InodeName& file, ContentChange ranges,
                                 const std::string& bytes, Via via) {
  WriteInode out{.inode = file};
  if (!inspect({.inode = file}).layout.key_name.empty()) out.key = new_key();
  const std::string stored = out.key ? play_sealing(*out.key, bytes) : bytes;
  if (stored.empty() || via == Via::kInline) {
    ranges.content = stored;
  } else if (via == Via::kPack && stored.size() <= limits::kPackedBytesMax) {
    ranges.packed = pack(stored);
  } else {
    const auto upload = std::get<UploadStarted>(must(StartUpload{.for_file = file}));
    fill(upload, stored, block_bytes);
    ranges.upload = upload.file;
  }
  out.bytes = std::move(ranges);
  return out;
}

InodeChanged PosixFixture::write(const InodeName& file, uint64_t offset, const std::string& bytes) {
  return change(writing(file, {.ranges = {{offset, bytes.size()}}}, bytes, Via::kUpload));
}

void PosixFixture::put(const std::string& path, const std::string& bytes,
                       uint64_t bytes_per_block) {
  std::optional<KeyReference> key;
  if (!inspect({.path = path.substr(0, path.rfind('/'))}).layout.key_name.empty()) key = new_key();
  const std::string stored = key ? play_sealing(*key, bytes) : bytes;
  const auto upload =
      std::get<UploadStarted>(must(StartUpload{.path = path, .encrypted = key.has_value()}));
  fill(upload, stored, bytes_per_block);
  must(Publish{.file = upload.file,
               .epoch = upload.epoch,
               .path = path,
               .length = stored.size(),
               .key = key});
}

std::string PosixFixture::stored_in(const LocatedBlock& block) const {
  return blocks_.at(block.block).substr(block.block_offset, block.length);
}

std::string PosixFixture::bytes_of_file(FileHandle file, uint64_t contents) {
  return bytes_of_file(file, contents, [this](const Query& query) { return read(query); });
}

std::string PosixFixture::bytes_of_file(FileHandle file, uint64_t contents,
                                        const std::function<QueryResponse(const Query&)>& locate) {
  std::string out;
  for (;;) {
    const auto location =
        std::get<FileLocation>(granted(locate(LocateQuery{.file = file,
                                                          .offset = out.size(),
                                                          .reading = Reading::kPlain,
                                                          .knows_pieces = true,
                                                          .contents = contents})));
    if (!location.in_pieces) {
      REQUIRE_FALSE(location.more);
      std::string stored = location.content;
      for (const LocatedBlock& block : location.blocks) stored += stored_in(block);
      return plain_of_whole(location, stored);
    }
    REQUIRE_LE(location.blocks.size(), limits::kBlocksPerLocation);
    REQUIRE_EQ(location.pieces.at(0).offset, out.size());
    auto block = location.blocks.begin();
    for (const LocatedPiece& piece : location.pieces) {
      std::string stored = piece.is_hole() ? std::string(piece.length, '\0') : piece.content;
      for (uint32_t i = 0; i < piece.blocks; ++i) stored += stored_in(*block++);
      out += piece.sealed ? play_opening(*piece.sealed, piece.length, stored) : stored;
    }
    if (!location.more) return out;
  }
}

uint64_t PosixFixture::compact() {
  close_pack();
  std::vector<BlockId> sparse;
  for (const auto& [group, machine] : groups)
    for (const BlockId block : sparse_blocks(machine)) sparse.push_back(block);
  uint64_t moves = 0;
  for (const BlockId block : sparse) {
    for (BlockReferrers page{.more = true}; page.more;) {
      page = std::get<BlockReferrers>(granted(read(ReferrersQuery{block, page.last})));
      for (const PackedFile& file : page.files) {
        for (const PackedRange& range : file.ranges) {
          const ReserveBlock reserve{slot_of(block).value, page.block.policy, range.length};
          const PlacedBlock to = std::get<ConversionBegun>(lead_at(block, reserve)).next;
          blocks_[to.block] = blocks_.at(block).substr(range.offset, range.length);
          MoveBytes move{to.block, {}, {{file.file, block, range.offset, range.length}}};
          for (const PlacedShard& shard : to.shards) move.shards.push_back({shard.index, 1});
          lead_at(block, move);
          ++moves;
        }
      }
    }
  }
  return moves;
}

void PosixFixture::finish_removals() {
  const auto is_busy = [](const auto& group) { return group.second.removal_pending(); };
  for (int steps = 0; std::ranges::any_of(groups, is_busy); ++steps) {
    REQUIRE(steps < 10'000);
    for (const auto& group : groups)
      if (is_busy(group)) granted(lead(group.first, RemoveStep{.limit = 200}));
  }
}

void PosixFixture::clean_up() {
  finish_removals();
  for (const auto& [group, machine] : groups) {
    const std::set<FileHandle>& files = machine.tables().local().posix().lingering();
    granted(lead(group, EndLingering{{files.begin(), files.end()}}));
  }
  finish_removals();
}

void PosixFixture::split_any(Random& random) {
  split(owner_of(Slot(static_cast<uint16_t>(random.next()))), 3);
}

void PosixFixture::restart() {
  for (auto& [group, machine] : groups) machine = granted(copy_through_snapshot(machine, 4096));
}

void PosixFixture::check_all() const {
  if (groups.size() > 1) return check();
  const auto sound = check_invariants(groups.at(kRootGroup));
  REQUIRE_MESSAGE(sound.has_value(), (sound ? "" : sound.error().message));
}

std::map<std::string, std::string> PosixFixture::rows() const {
  std::map<std::string, std::string> out;
  for (const auto& [group, machine] : groups)
    for (Cursor at = machine.tables().local().tree().seek(""); at.valid(); at.next())
      if (key::tag_of(at.key()) != Tag::kSession) out.emplace(at.key(), at.value());
  return out;
}

uint64_t PosixFixture::count_rows(Tag tag) const {
  return static_cast<uint64_t>(
      std::ranges::count(rows(), tag, [](const auto& row) { return key::tag_of(row.first); }));
}

}  // namespace dogfs::metadata
