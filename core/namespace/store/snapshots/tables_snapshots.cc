// The part of Tables that keeps old rows for tree snapshots.

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/mutation.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/snapshots/old_rows.h"
#include "core/namespace/store/stored_rows.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

InodeId Tables::directory_of_file(FileHandle file) const {
  if (const auto mark = shared(file)) return mark->directory;
  const auto& moved = snapshots_.moved_files;
  const auto at = moved.lower_bound({file.file, InodeId()});
  return at != moved.end() && at->first == file.file ? at->second : file.home;
}

OldRow Tables::as_old_row(const key::Parsed& key, std::optional<std::string_view> value) const {
  if (!is_in_snapshots(key.tag, value)) return {};
  OldRow row{std::string(*value)};
  if (key.tag == Tag::kFile) row.directory = directory_of_file(file_in(key));
  if (key.tag == Tag::kDirectory) row.name = name_of_directory(InodeId(key.id)).value_or("");
  return row;
}

OldRow Tables::row_at(SnapshotNumber snapshot, const std::string& key) const {
  const std::string old = key::old_row(key, snapshot);
  const Cursor at = rows_.seek(old);
  if (at.valid() && key::is_same_old_key(old, at.key())) return must_decode<OldRow>(at.value());
  return as_old_row(must_parse(key), rows_.find(key));
}

bool Tables::would_keep(FileHandle file) const {
  if (!snapshots_.any()) return false;
  return row_at(snapshots_.newest(), key::file(file)).exists();
}

bool Tables::knows_policy_of(const std::string& key, const OldRow& row) const {
  return key::tag_of(key) != Tag::kFile || owns(file_in(must_parse(key)).file) || rows_.find(key) ||
         must_decode<FileRow>(row.value).block_count() == 0;
}

// A conversion lowers a file's row, and then its blocks, which the old rows may name, too.
void Tables::lower_old_policies(const std::string& key, const placement::Policy& policy) {
  const std::string first = key::old_row(key, 0);
  std::vector<std::pair<std::string, std::string>> rows;
  for (Cursor at = rows_.seek(first); at.valid() && key::is_same_old_key(first, at.key());
       at.next())
    if (!at.value().empty()) rows.emplace_back(at.key(), at.value());
  for (const auto& [old, before] : rows) {
    auto row = must_decode<OldRow>(before);
    auto file = must_decode<FileRow>(row.value);
    if (file.block_count() == 0 || !policy.is_weaker_than(file.policy)) continue;
    file.policy = policy;
    row.value = encode(file, true);
    const std::string after = encode(row);
    account(must_parse(old), before, Act::kErased);
    rows_.put(old, after);
    account(must_parse(old), after, Act::kWritten);
  }
}

// No guard hears of old rows: they follow from the write that the guard has allowed.
void Tables::keep_old_row(const std::string& key, std::optional<std::string_view> before,
                          bool goes) {
  const std::string old = key::old_row(key, snapshots_.newest());
  Cursor at = rows_.seek(old);
  if (!at.valid() || !key::is_same_old_key(old, at.key())) {
    const std::string value = encode(as_old_row(must_parse(key), before));
    // Mutant M4503: a new name saves no absence.
    if (value.empty() && MUTANT("M4503")) return;
    rows_.put(old, value);
    return account(must_parse(old), value, Act::kWritten);
  }
  // A row that came after the newest snapshot leaves nothing behind.
  if (!goes || !at.value().empty()) return;
  const std::string absence(at.key());
  at.next();
  if (at.valid() && key::is_same_old_key(old, at.key())) return;
  rows_.erase(absence);
  account(must_parse(absence), {}, Act::kErased);
}

// An old row has the place of its file or directory, so it is saved before that place changes.
void Tables::keep_old_place(const key::Parsed& parsed, std::string_view value, bool is_new) {
  std::string moved;
  if (parsed.tag == Tag::kDentry) {
    const DentryRow entry = must_decode_dentry(value, InodeId(parsed.id));
    if (entry.kind == EntryKind::kFile && entry.home == InodeId(parsed.id)) return;
    moved = entry.kind == EntryKind::kFile ? key::file(entry.file()) : key::directory(entry.id);
  } else {
    const FileHandle file = file_in(parsed);
    const InodeId otherwise = is_new ? directory_of_file(file) : file.home;
    if (unpack<SharedFile>(value)->directory == otherwise) return;
    moved = key::file(file);
  }
  const auto row = rows_.find(moved);
  if (is_in_snapshots(key::tag_of(moved), row)) keep_old_row(moved, row, false);
}

void Tables::keep_for_snapshots(const std::string& key, const key::Parsed& parsed,
                                std::optional<std::string_view> after) {
  const bool is_mark = parsed.tag == Tag::kShared;
  if (is_restoring_ || settings_.importing || (!is_tree_row(parsed.tag) && !is_mark)) return;
  const std::optional<std::string> before(rows_.find(key));
  if (before == after) return;
  if (is_mark && parsed.tail.empty()) {
    if (!after && unpack<SharedDirectory>(*before)->naming != Naming::kAtHome)
      keep_old_row(key, before, false);
    return;
  }
  if (is_mark || parsed.tag == Tag::kDentry) {
    if (before) keep_old_place(parsed, *before, false);
    if (after) keep_old_place(parsed, *after, true);
  }
  const bool stays = is_in_snapshots(parsed.tag, after);
  if (is_mark || (!stays && !is_in_snapshots(parsed.tag, before))) return;
  snapshots_.is_steady = false;
  // Mutant M4502: the outcome of a transaction saves no old row.
  const auto is_locked = [&](const auto& lock) { return lock.second.claim.exclusive.around(key); };
  if (std::ranges::any_of(locks_, is_locked) && MUTANT("M4502")) return;
  keep_old_row(key, before, !stays);
  // Mutant M5702: a snapshot names the storage policy from before a conversion.
  if (parsed.tag != Tag::kFile || !stays || MUTANT("M5702")) return;
  const placement::Policy policy = peek_file_policy(*after);
  // A copy that returns to this group may have been lowered elsewhere.
  if (before ? policy.is_weaker_than(peek_file_policy(*before)) : !owns(file_in(parsed).file))
    lower_old_policies(key, policy);
}

void Tables::begin_tree_snapshot(const TreeSnapshot& record) {
  write(key::tree_snapshot(0), encode(TreeSnapshot{.number = record.number}));
  write(key::tree_snapshot(record.number), encode(record));
  snapshots_.is_steady = true;
  snapshots_.begun_at = journal_.now();
}

void Tables::account_for_snapshots(const key::Parsed& parsed, std::string_view value, int sign) {
  if (parsed.tag == Tag::kDentry && !peek_directory_name(value)) {
    const InodeId directory(parsed.id);
    const DentryRow entry = must_decode_dentry(value, directory);
    if (entry.home == directory) return;
    auto& moved = snapshots_.moved_files;
    sign > 0 ? moved.emplace(entry.id, directory) : moved.erase(moved.find({entry.id, directory}));
  } else if (parsed.tag == Tag::kBlock && peek_held(value)) {
    auto& held = snapshots_.held_blocks;
    sign > 0 ? void(held.emplace(parsed.id)) : void(held.erase(BlockId(parsed.id)));
  } else if (parsed.tag == Tag::kTreeSnapshot) {
    const SnapshotNumber number = key::id_of(parsed.tail);
    if (sign < 0) return void(snapshots_.records.erase(number));
    auto record = must_decode<TreeSnapshot>(value);
    if (number == 0)
      snapshots_.highest = record.number;
    else
      snapshots_.records[number] = std::move(record);
  } else if (parsed.tag == Tag::kOldRow) {
    for (const BlockId block : blocks_of_old_row(parsed, value)) {
      uint32_t& extents = snapshots_.named_blocks[block];
      extents += sign;
      if (extents == 0) snapshots_.named_blocks.erase(block);
    }
  }
}

}  // namespace dogfs::metadata
