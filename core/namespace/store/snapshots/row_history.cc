#include "core/namespace/store/snapshots/row_history.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/snapshots/shared_content.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {
namespace {

OldRow as_old_row(LocalRows rows, const key::Parsed& key, std::optional<std::string_view> value) {
  if (!is_in_snapshots(key.tag, value)) return {};
  OldRow row{std::string(*value)};
  if (key.tag == Tag::kFile) row.directory = directory_of_file(rows, file_in(key));
  if (key.tag == Tag::kDirectory) row.name = rows.name_of_directory(InodeId(key.id)).value_or("");
  return row;
}

bool follows_rewrites(const RowStore& store) {
  return store.settings().settings.cluster_version >= kSnapshotReferencesVersion;
}

// Whether two rows of a file differ only in the storage policy, or in a hard link's count of
// blocks.
bool differs_only_in_storage(std::string_view before, std::string_view after) {
  auto old = must_decode<FileRow>(before);
  if (!old.posix.link && old.policy == peek_file_policy(after)) return false;
  const auto now = must_decode<FileRow>(after);
  old.policy = now.policy;
  if (old.posix.link && now.posix.link) old.posix.link->blocks = now.posix.link->blocks;
  return old == now;
}

// Below cluster version 19 a conversion weakens the blocks of a file's old rows, too.
void lower_old_policies(RowStore& store, const std::string& key, const placement::Policy& policy) {
  const std::string first = key::old_row(key, 0);
  std::vector<std::pair<std::string, std::string>> rows;
  for (Cursor at = store.tree().seek(first); at.valid() && key::is_same_old_key(first, at.key());
       at.next())
    if (!at.value().empty()) rows.emplace_back(at.key(), at.value());
  for (const auto& [old, before] : rows) {
    auto row = must_decode<OldRow>(before);
    auto file = must_decode<FileRow>(row.value);
    if (file.block_count() == 0 || !policy.is_weaker_than(file.policy)) continue;
    file.policy = policy;
    row.value = encode(file, true);
    store.write_old_row(old, encode(row));
  }
}

void keep_old_row(RowStore& store, const std::string& key, std::optional<std::string_view> before,
                  bool goes) {
  const std::string old = key::old_row(key, store.indexes().snapshots.newest());
  Cursor at = store.tree().seek(old);
  if (!at.valid() || !key::is_same_old_key(old, at.key())) {
    const std::string value = encode(as_old_row(LocalRows(store), must_parse(key), before));
    return store.write_old_row(old, value);
  }
  // A row that was created after the newest snapshot leaves no old row when erased.
  if (!goes || !at.value().empty()) return;
  const std::string absence(at.key());
  at.next();
  if (at.valid() && key::is_same_old_key(old, at.key())) return;
  store.erase_old_row(absence);
}

// Preserves a file's or directory's row before a move, since snapshots record its location there.
void keep_old_place(RowStore& store, const key::Parsed& parsed, std::string_view value,
                    bool is_new) {
  std::string moved;
  if (parsed.tag == Tag::kDentry) {
    const DentryRow entry = must_decode_dentry(value, InodeId(parsed.id));
    if (entry.kind == EntryKind::kFile && entry.home == InodeId(parsed.id)) return;
    moved = entry.kind == EntryKind::kFile ? key::file(entry.file()) : key::directory(entry.id);
  } else {
    const FileHandle file = file_in(parsed);
    const InodeId otherwise = is_new ? directory_of_file(LocalRows(store), file) : file.home;
    if (unpack<SharedFile>(value)->directory == otherwise) return;
    moved = key::file(file);
  }
  const auto row = store.tree().find(moved);
  if (is_in_snapshots(key::tag_of(moved), row)) keep_old_row(store, moved, row, false);
}

}  // namespace

bool save_old_rows(RowStore& store, const std::string& key, const key::Parsed& parsed,
                   std::optional<std::string_view> after) {
  const LocalRows rows(store);
  const bool is_mark = parsed.tag == Tag::kShared;
  if (!is_tree_row(parsed.tag) && !is_mark) return false;
  const std::optional<std::string> before(rows.tree().find(key));
  if (before == after) return false;
  if (is_mark && parsed.tail.empty()) {
    if (!after && unpack<SharedDirectory>(*before)->naming != NameSlotMapping::kAtHome)
      keep_old_row(store, key, before, false);
    return false;
  }
  if (is_mark || parsed.tag == Tag::kDentry) {
    if (before) keep_old_place(store, parsed, *before, false);
    if (after) keep_old_place(store, parsed, *after, true);
  }
  const bool stays = is_in_snapshots(parsed.tag, after);
  if (is_mark || (!stays && !is_in_snapshots(parsed.tag, before))) return false;
  if (parsed.tag == Tag::kFile && before && after && follows_rewrites(store) &&
      differs_only_in_storage(*before, *after))
    return true;
  keep_old_row(store, key, before, !stays);
  if (parsed.tag != Tag::kFile || !stays || follows_rewrites(store)) return true;
  const placement::Policy policy = peek_file_policy(*after);
  // A copy that returns to this metadata group may have got a weaker storage policy elsewhere.
  if (before ? policy.is_weaker_than(peek_file_policy(*before)) : !rows.owns(file_in(parsed).file))
    lower_old_policies(store, key, policy);
  return true;
}

OldRow row_at(LocalRows rows, SnapshotNumber snapshot, const std::string& key) {
  const std::string old = key::old_row(key, snapshot);
  const Cursor at = rows.tree().seek(old);
  if (!at.valid() || !key::is_same_old_key(old, at.key()))
    return as_old_row(rows, must_parse(key), rows.tree().find(key));
  auto row = whole_old_row(rows.tree(), at);
  CHECK(row.has_value(), "{}", row.error());
  return *std::move(row);
}

bool would_save_old_row(LocalRows rows, const std::string& key) {
  if (!rows.snapshots().any()) return false;
  const std::string old = key::old_row(key, rows.snapshots().newest());
  const Cursor at = rows.tree().seek(old);
  return !at.valid() || !key::is_same_old_key(old, at.key());
}

bool would_keep(LocalRows rows, FileHandle file) {
  if (!rows.snapshots().any()) return false;
  return row_at(rows, rows.snapshots().newest(), key::file(file)).exists();
}

SnapshotNumber previous_old_row(LocalRows rows, const std::string& key, SnapshotNumber number) {
  return previous_old_row(rows.tree(), key, number);
}

// The tree has no backward cursor, so this bisects the numbers.
SnapshotNumber previous_old_row(const BTreeView& rows, const std::string& key,
                                SnapshotNumber number) {
  SnapshotNumber found = 0;
  SnapshotNumber end = number;
  for (bool halves = false; found + 1 < end; halves = !halves) {
    const SnapshotNumber from = halves ? found + (end - found) / 2 : found + 1;
    const std::string old = key::old_row(key, from);
    const Cursor at = rows.seek(old);
    if (at.valid() && key::is_same_old_key(old, at.key()) &&
        key::old_row_snapshot_number(at.key()) < end)
      found = key::old_row_snapshot_number(at.key());
    else
      end = from;
  }
  return found;
}

bool is_reliable_row(const RowStore& store, const std::string& key, const OldRow& row) {
  if (key::tag_of(key) != Tag::kFile || LocalRows(store).owns(file_in(must_parse(key)).file))
    return true;
  const auto present = store.tree().find(key);
  return (present && (!follows_rewrites(store) || *present == row.value)) ||
         must_decode<FileRow>(row.value).block_count() == 0;
}

std::pair<InodeId, InodeId> owned_file_ids(LocalRows rows) {
  constexpr int kBitsInSlot = kIncarnationBits + kCounterBits;
  return {InodeId(uint64_t{rows.slots().first} << kBitsInSlot),
          InodeId(((uint64_t{rows.slots().last} + 1) << kBitsInSlot) - 1)};
}

bool is_in_old_rows(const RowStore& store, BlockId block) {
  const auto [first, last] = follows_rewrites(store) ? owned_file_ids(LocalRows(store))
                                                     : std::pair(InodeId(), InodeId(UINT64_MAX));
  return !store.indexes().snapshots.old_extents_of(block, first, last).empty();
}

InodeId directory_of_file(LocalRows rows, FileHandle file) {
  if (const auto mark = rows.shared(file)) return mark->directory;
  const auto& moved = rows.snapshots().moved_files;
  const auto at = moved.lower_bound({file.file, InodeId()});
  return at != moved.end() && at->first == file.file ? at->second : file.home;
}

}  // namespace dogfs::metadata
