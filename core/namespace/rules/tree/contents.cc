#include "core/namespace/rules/tree/contents.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/block_copy.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/events/key_events.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/native.h"
#include "core/namespace/rules/objects/object_names.h"
#include "core/namespace/rules/posix/hard_links.h"
#include "core/namespace/rules/posix/piece_tree.h"
#include "core/namespace/rules/rewriting/inline_recall.h"
#include "core/namespace/rules/rewriting/moves.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/destination.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/quota.h"
#include "core/namespace/rules/tree/trash.h"
#include "core/namespace/store/access/change_count.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {
namespace {

// A file found by its path.
struct Found {
  std::string_view path;
  Resolved place;
  FileHandle file;
  FileRow row;
  ChangedFile change = {};  // of a file that is changed or taken
};

Result<Found> find_file(const Tables& tables, const EntryContext& entry, std::string_view path,
                        Access access, bool follows = true) {
  TRY_VOID(check_not_in_packs(tables, path));
  TRY(place, resolve(tables, path, entry.asker));
  if (!place.entry) return fail(Code::kNotFound, "there is no file {}", shown(path));
  if (place.entry->kind == EntryKind::kDirectory) {
    return fail(Code::kPrecondition, ErrorReason::kIsDirectory, "{} is a directory, not a file",
                shown(path));
  }
  if (follows) follow_link(tables, place);
  auto row = tables.file(place.entry->file());
  CHECK(row.has_value(), "file {} has a name and no row", place.entry->id);
  TRY_VOID(check_access(entry.asker, row->attributes, EntryKind::kFile, access, path));
  Found out{path, place, place.entry->file(), *std::move(row)};
  if (access != Access::kWrite) return out;
  TRY_VOID(check_not_removed(tables, path));
  TRY(change, ChangedFile::find(tables, entry, path, place));
  out.change = std::move(change);
  return out;
}

// Writes a file that has another length than before.
void put_resized(Tables& tables, const EntryContext& entry, Found& found) {
  count_change(tables, found.file, found.row);
  found.row.modified = entry.wall;
  found.row.posix.changed.reset();
  found.row.posix.writer = 0;
  forget_content(tables, found.row);
  drop_set_id_bits(tables, found.row.attributes);
  raise_policy(tables, found.row.policy, found.row);
  tables.resize(found.place.parent(), found.file, found.row);
  KeyEvents::written(tables, entry, found.path, found.file, found.row);
}

// What is appended to has no length that could be cut, joined or copied.
Result<> check_sealed(const FileRow& row, std::string_view path) {
  if (!row.unsealed()) return {};
  return fail(Code::kUnavailable,
              "{} is being appended to; try again when its writers have closed it", shown(path));
}

std::vector<Extent> cut(const std::vector<Extent>& extents, uint64_t length) {
  std::vector<Extent> out;
  for (const Extent& extent : extents) {
    if (extent.file_offset >= length) break;
    out.push_back(extent);
    out.back().length = std::min(extent.length, length - extent.file_offset);
  }
  return out;
}

// Of a file in pieces, or a file whose pins keep its bytes.
Response cut_in_place(Tables& tables, const EntryContext& entry, Found& found, uint64_t length) {
  if (length == found.row.length()) return Done{};
  if (found.change.stays_as_noncurrent())
    TRY_VOID(check_quota(tables, found.place.parent(), {.more = {length, 1}, .less = {}}));
  found.change.begin_version_as_copy(tables, entry, found.file, found.row);
  PieceTree tree(tables, entry, found.file, found.row, false);
  tree.resize(length);
  tree.store({});
  put_resized(tables, entry, found);
  tree.settle(Waste::kRemoved);
  return Done{};
}

// --- Concatenation ---

Result<> check_joinable(const FileRow& row, std::string_view path) {
  TRY_VOID(check_ordinary_file(row, path, "joined"));
  if (row.pieces.empty()) return {};
  return fail(
      Code::kPrecondition,
      "{} was written in place by a mount, and cannot be joined; get the files and put them "
      "again as one",
      shown(path));
}

Result<std::vector<Found>> find_sources(const Tables& tables, const EntryContext& entry,
                                        const Concatenate& operation, const Found& target) {
  if (operation.sources.empty() || operation.sources.size() > limits::kJoinedFilesMax) {
    return fail(Code::kInvalid, "{} files cannot be joined at once; 1 to {} can",
                operation.sources.size(), limits::kJoinedFilesMax);
  }
  std::vector<Found> out;
  std::set<FileHandle> seen{target.file};
  for (const std::string& path : operation.sources) {
    TRY(source, find_file(tables, entry, path, Access::kRead, false));
    TRY_VOID(check_joinable(source.row, path));
    TRY_VOID(check_directory(tables, entry.asker, source.place.parent(), Access::kWrite, path));
    TRY_VOID(check_sticky(tables, entry.asker, source.place.parent(), source.place.entry, path));
    if (!seen.insert(source.file).second) {
      return fail(Code::kInvalid, "{} cannot be joined with itself", shown(path));
    }
    TRY_VOID(check_sealed(source.row, path));
    TRY(change, ChangedFile::find(tables, entry, path, source.place));
    source.change = std::move(change);
    out.push_back(std::move(source));
  }
  return out;
}

// A file that was moved out of the metadata before an append would otherwise have an inline head.
bool may_have_moved_head(const Tables& tables, const FileRow& row) {
  return tables.settings().settings.cluster_version >= kAgingVersion && row.appends > 0 &&
         tables.settings().inline_bytes_accepted() >= limits::kMovedInlineBytesMin;
}

// The target's row as it will be, but for who refers to what.
Result<FileRow> joined(const Tables& tables, const Found& target,
                       const std::vector<Found>& sources) {
  FileRow row = target.row;
  size_t moved = 0;
  bool mixed = false;
  // A file that was put with a weaker storage policy may grow by more such blocks.
  LayoutInForce demanded = target.place.layout;
  if (row.policy.is_weaker_than(demanded.policy)) demanded.policy = row.policy;
  for (const Found& source : sources) {
    const FileRow& added = source.row;
    const std::span extents =
        std::span(added.extents)
            .first(moved + added.extents.size() <= limits::kSharedPerEntry ? added.extents.size()
                                                                           : 0);
    TRY_VOID(admit_shared(tables, demanded, added, extents, source.place.name));
    row.policy = weakest_policy(tables, row.policy, extents);
    if (row.stored_length() > 0 && !added.segments.empty() && added.segments[0].key.by_customer())
      return fail(Code::kPrecondition,
                  "{} has a customer's key, which may not be the other file's; get the files and "
                  "put them again as one",
                  shown(source.place.name));
    TRY_VOID(join_segments(row, added));
    const bool head_of_blocks = row.content.empty() || !row.extents.empty();
    mixed = mixed || (!added.content.empty() && !row.extents.empty()) ||
            (added.content.empty() && !added.extents.empty() && !head_of_blocks &&
             !may_have_moved_head(tables, added));
    row.content += added.content;
    moved += added.extents.size();
    for (Extent extent : added.extents) {
      extent.file_offset = row.stored_length();
      row.extents.push_back(extent);
    }
  }
  TRY_VOID(check_shared_at_once(moved));
  if (mixed) {
    return fail(Code::kPrecondition,
                "a small file and a large one cannot be joined without moving bytes; get them and "
                "put them again as one");
  }
  const uint32_t inline_bytes = tables.settings().inline_bytes_accepted();
  const uint64_t small = row.extents.empty() ? row.length() : row.content.size();
  if (small > inline_bytes) {
    return fail(Code::kTooLarge,
                "the joined file would have {} bytes; small files can have at most {}", small,
                inline_bytes);
  }
  if (row.content.size() > limits::kInlineBytesMax) {
    return fail(Code::kTooLarge,
                "encrypted, the joined file would take {} bytes; small files can take at most {}",
                row.content.size(), limits::kInlineBytesMax);
  }
  TRY_VOID(check_segment_count(row));
  if (row.extents.size() <= limits::kFileBlocksMax) return row;
  return fail(Code::kTooLarge, "the joined file would have {} blocks; at most {} are allowed",
              row.extents.size(), limits::kFileBlocksMax);
}

// Small files join as if they were inline, wherever their bytes are stored. This changes their rows
// in `target` and `sources` only if they do not join as they are.
Result<FileRow> joined_with_recall(const Tables& tables, InlineRecall& recall, Found& target,
                                   std::vector<Found>& sources) {
  auto as_stored = joined(tables, target, sources);
  if (as_stored || tables.settings().settings.cluster_version < kAgingVersion) return as_stored;
  // The last append block tells the next primary which records were stored.
  if (std::ranges::count(target.row.extents, target.row.last_append, &Extent::block) == 0)
    recall.make_inline(tables, target.row);
  for (Found& source : sources) recall.make_inline(tables, source.row);
  auto as_inline = joined(tables, target, sources);
  return as_inline ? as_inline : as_stored;
}

// Bytes that stay behind as a noncurrent version count twice.
Result<> check_quota_of_join(const Tables& tables, const Found& target,
                             const std::vector<Found>& sources) {
  std::vector<Move> moves;
  if (target.change.stays_as_noncurrent())
    moves.push_back({{}, {.bytes = target.row.length(), .entries = 1}});
  for (const Found& source : sources) {
    moves.push_back({source.change.stays_as_noncurrent() ? InodeId() : source.place.parent(),
                     {.bytes = source.row.length(), .entries = 0}});
  }
  return check_quota_of_moves(tables, moves, target.place.parent(), {});
}

// A copy has the attributes of its source, but for its lock, the id of its upload and, in another
// bucket, its ACL.
InodeAttributes attributes_of_copy(const Tables& tables, const Copy& operation, FileRow source) {
  if (operation.attributes) return *operation.attributes;
  if (keeps_objects(tables)) {
    drop_foreign_acl(operation.from, operation.to, source);
    forget_upload(operation.from, source);
  }
  return without_lock(tables, std::move(source.attributes));
}

// A file may have a block in several extents, so a cut between extents can leave dead bytes, too.
void note_truncated_blocks(Tables& tables, FileHandle file, const std::vector<Extent>& old,
                           const std::vector<Extent>& kept) {
  if (kept.empty()) return;
  std::set<BlockId> shortened;
  if (kept.back() != old[kept.size() - 1]) shortened.insert(kept.back().block);
  for (size_t i = kept.size(); i < old.size(); ++i) shortened.insert(old[i].block);
  for (const Extent& extent : kept) {
    if (!shortened.contains(extent.block) || extent.length == tables.block(extent.block)->length)
      continue;
    shortened.erase(extent.block);
    note_truncated_block(tables, extent.block, file);
  }
}

}  // namespace

void hand_over(Tables& tables, const std::vector<Extent>& extents, InodeId from, FileHandle to) {
  for (const Extent& extent : extents) {
    if (tables.local().rewrites().contains(RewriteReason::kCut, extent.block.value))
      tables.store().note_cut(extent.block, to);
    // A copy out of a tree snapshot has to find the block's new file.
    if (tables.local().snapshots().any()) share_block(tables, extent.block, to, to);
    if (!tables.referrer(extent.block, from)) continue;  // not shared: the one referrer has no row
    tables.erase(key::referrer(extent.block, from));
    tables.put(extent.block, to.file, {.home = to.home});
  }
}

Response apply(Tables& tables, const EntryContext& entry, const Copy& operation) {
  TRY(source, find_file(tables, entry, operation.from, Access::kRead));
  const std::optional<ObjectWrite> no_object;
  TRY(to, Destination::find(tables, entry, {operation.to, operation.condition, operation.version},
                            operation.keep, no_object));
  if (operation.from_version) {
    TRY_VOID(check_version(tables, source.place.entry, *operation.from_version, operation.from));
  }
  using enum Destination::Origin;
  InodeAttributes asked = attributes_of_copy(tables, operation, source.row);
  if (entry.asker != nullptr) {
    asked.owner.clear();
    if (!has_admission(tables) || !operation.attributes ||
        std::ranges::count(entry.asker->groups, asked.group) == 0)
      asked.group.clear();
  }
  TRY(attributes,
      to.attributes(tables, entry, std::move(asked), operation.attributes ? kRequest : kSource));
  const bool new_version =
      operation.keep && tables.settings().settings.cluster_version >= kLocksVersion;
  if (to.replaced() && to.replaced()->file() == source.file && !new_version) {
    return fail(Code::kInvalid, "{} cannot be copied to itself", shown(operation.from));
  }
  TRY_VOID(check_sealed(source.row, operation.from));
  BlockCopy blocks(tables, entry, source.file, source.row, operation.steps);
  TRY_VOID(admit_shared(tables, to.layout(), source.row, blocks.extents(), operation.from));
  TRY_VOID(to.check_room(tables));
  if (!operation.steps) TRY_VOID(check_shared_at_once(source.row.extents.size()));
  TRY_VOID(to.check_growth(tables, entry, source.row.length()));
  if (!blocks.is_last_step()) return blocks.take_step(to.home(), to.name());
  TRY_VOID(to.prepare(tables, entry));

  auto [file, row] = blocks.finish(to.home(), to.name());
  row.attributes = made_by(entry.asker, std::move(attributes));
  raise_policy(tables, to.layout().policy, row);
  return to.link(tables, entry, file, std::move(row));
}

Response apply(Tables& tables, const EntryContext& entry, const Truncate& operation) {
  TRY(found, find_file(tables, entry, operation.path, Access::kWrite));
  TRY_VOID(check_sealed(found.row, operation.path));
  const uint64_t length = found.row.length();
  if (operation.length > length) {
    return fail(Code::kInvalid, "{} has {} bytes and cannot be cut to {}: a file only gets shorter",
                shown(operation.path), length, operation.length);
  }
  if (found.row.posix.type != FileType::kRegular)
    return fail(check_ordinary_file(found.row, operation.path, "cut").error());
  if (!found.row.pieces.empty() || !found.row.posix.held.empty())
    return cut_in_place(tables, entry, found, operation.length);
  FileRow shorter{.segments = found.row.segments};
  const uint64_t stored = truncate_segments(shorter, operation.length);
  auto kept = cut(found.row.extents, stored);
  if (found.row.extents.size() - kept.size() > limits::kRemoveStepMax) {
    return fail(Code::kTooLarge,
                "the cut would free {} blocks at once; at most {} are allowed: cut the file in "
                "several steps",
                found.row.extents.size() - kept.size(), limits::kRemoveStepMax);
  }
  if (operation.length == length) return Done{};
  if (found.change.stays_as_noncurrent())
    TRY_VOID(
        check_quota(tables, found.place.parent(), {.more = {operation.length, 1}, .less = {}}));
  found.change.begin_version_as_copy(tables, entry, found.file, found.row);
  if (tables.settings().settings.cluster_version >= kCutsVersion) ++found.row.cuts;
  const auto old = std::exchange(found.row.extents, kept);
  found.row.content.resize(std::min<size_t>(found.row.content.size(), stored));
  found.row.segments = std::move(shorter.segments);
  put_resized(tables, entry, found);
  release_extents(tables, entry, found.file.file,
                  {old.begin() + static_cast<ptrdiff_t>(kept.size()), old.end()},
                  ReferredBlocks(kept), Waste::kRemoved);
  for (size_t i = std::max<size_t>(1, kept.size()) - 1; i < old.size(); ++i) {
    note_packed(tables, found.file, found.row, old[i].block);
  }
  note_truncated_blocks(tables, found.file, old, kept);
  return Done{};
}

Response apply(Tables& tables, const EntryContext& entry, const Concatenate& operation) {
  TRY(target, find_file(tables, entry, operation.path, Access::kWrite));
  TRY_VOID(check_sealed(target.row, operation.path));
  TRY_VOID(check_joinable(target.row, operation.path));
  if (operation.at && *operation.at != target.row.length()) {
    return fail(Code::kPrecondition, "{} is {} bytes long, not {}", shown(operation.path),
                target.row.length(), *operation.at);
  }
  TRY(sources, find_sources(tables, entry, operation, target));
  InlineRecall recall(operation.recalled);
  TRY(row, joined_with_recall(tables, recall, target, sources));
  TRY_VOID(check_quota_of_join(tables, target, sources));
  if (!recall.is_complete()) return Unfinished{.unread = recall.ranges()};

  if (!recall.ranges().empty()) {
    store_recalled(tables, entry, target.file, target.row);
    for (const Found& source : sources) store_recalled(tables, entry, source.file, source.row);
  }
  target.change.begin_version(tables, entry, row);
  for (Found& source : sources) {
    source.change.unlink(tables, entry);
    KeyEvents(tables, entry, source.path).removed();
    if (tables.settings().serves_mounts || tables.is_pinned(source.file)) {
      for (const Extent& extent : source.row.extents)
        share_block(tables, extent.block, source.file, target.file);
      drop_file(tables, entry, slot_of(source.file.home), source.file);
      continue;
    }
    hand_over(tables, source.row.extents, source.file.file, target.file);
    tables.erase(key::file(source.file));
  }
  const size_t first = target.row.extents.size();
  target.row = std::move(row);
  for (size_t i = first; i < target.row.extents.size(); ++i) {
    note_packed(tables, target.file, target.row, target.row.extents[i].block);
  }
  put_resized(tables, entry, target);
  return Done{};
}

}  // namespace dogfs::metadata
