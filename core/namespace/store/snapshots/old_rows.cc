#include "core/namespace/store/snapshots/old_rows.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/coding.h"
#include "core/namespace/api/path.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/row_check.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kIdAndTagBytes = sizeof(uint64_t) + 1;
// Escapes in a key that is embedded in another key: 00 01 is a zero byte, and 00 00 ends the key.
constexpr char kZeroOfKey = 1;
constexpr char kEndOfKey = 0;

struct PackedTreeSnapshot {
  TreeSnapshot record;
  uint64_t created = 0;
  std::optional<uint64_t> keep_until;
  Appended<std::vector<SnapshotNumber>> deleted_since;
  auto fields(this auto& self) {
    auto& r = self.record;
    return std::tie(r.number, r.name, r.path, r.directory, self.created, r.clock, self.keep_until,
                    r.origin, r.unsealed_files, self.deleted_since);
  }
};

// From cluster version 20 on, a record with holds or an extended retention. No such bytes decode as
// a PackedTreeSnapshot, which has no room behind its last member.
struct PackedHeldSnapshot {
  PackedTreeSnapshot plain;
  auto fields(this auto& self) {
    auto& r = self.plain.record;
    return std::tie(r.number, r.name, r.path, r.directory, self.plain.created, r.clock,
                    self.plain.keep_until, r.origin, r.unsealed_files,
                    self.plain.deleted_since.value, r.kept_to_clock, r.holds);
  }
};

Result<PackedTreeSnapshot> unpack_tree_snapshot(std::string_view bytes) {
  if (auto plain = unpack<PackedTreeSnapshot>(bytes)) return plain;
  TRY(held, unpack<PackedHeldSnapshot>(bytes));
  return std::move(held.plain);
}

void append_snapshot_number(std::string& key, SnapshotNumber number) {
  for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(number >> shift));
}

}  // namespace

namespace key {

std::string tree_snapshot(SnapshotNumber number) {
  std::string out = all_of(0, Tag::kTreeSnapshot).begin;
  append_snapshot_number(out, number);
  return out;
}

std::string old_row(std::string_view key, SnapshotNumber number) {
  std::string out;
  out.reserve(key.size() + 4 * kIdAndTagBytes);
  out.append(sizeof(uint64_t), '\0').push_back(static_cast<char>(Tag::kOldRow));
  out.append(key.substr(0, kIdAndTagBytes));
  for (const char c : key.substr(kIdAndTagBytes)) {
    out.push_back(c);
    if (c == '\0') out.push_back(kZeroOfKey);
  }
  out.append({'\0', kEndOfKey});
  append_snapshot_number(out, number);
  return out;
}

KeyInterval all_old_rows() { return all_of(0, Tag::kOldRow); }

std::optional<OldKey> old_key_in(std::string_view tail) {
  constexpr size_t kEndBytes = 2 + sizeof(SnapshotNumber);
  if (tail.size() < kIdAndTagBytes + kEndBytes) return std::nullopt;
  const size_t end = tail.size() - kEndBytes;
  OldKey out{.key = {}, .number = old_row_snapshot_number(tail)};
  out.key.reserve(end);
  out.key.append(tail.substr(0, kIdAndTagBytes));
  for (size_t at = kIdAndTagBytes; at < end; ++at) {
    out.key.push_back(tail[at]);
    if (tail[at] != '\0') continue;
    if (tail[++at] != kZeroOfKey) return std::nullopt;
  }
  const bool is_mark = tag_of(out.key) == Tag::kShared && out.key.size() == kIdAndTagBytes;
  if (tail[end] != '\0' || tail[end + 1] != kEndOfKey || out.number == 0 ||
      (!is_tree_row(tag_of(out.key)) && !is_mark) || !parse(out.key))
    return std::nullopt;
  return out;
}

OldKey old_key_of(std::string_view old) { return *old_key_in(old.substr(kIdAndTagBytes)); }

SnapshotNumber old_row_snapshot_number(std::string_view old) {
  return id_of(old.substr(old.size() - sizeof(SnapshotNumber)));
}

bool is_same_old_key(std::string_view old, std::string_view other) {
  return other.starts_with(old.substr(0, old.size() - sizeof(SnapshotNumber)));
}

}  // namespace key

bool is_tree_row(Tag tag) {
  return tag == Tag::kDirectory || tag == Tag::kDentry || tag == Tag::kFile ||
         tag == Tag::kVersionId || tag == Tag::kTimes;
}

bool is_in_snapshots(Tag tag, std::optional<std::string_view> value) {
  if (!value || tag != Tag::kFile) return value.has_value();
  const FileState state = peek_file_state(*value);
  return state == FileState::kSpan || (state == FileState::kPublished && !peek_pack(*value));
}

std::string encode(const OldRow& row) { return row.exists() ? pack(row) : std::string(); }

template <>
Result<OldRow> decode(std::string_view bytes) {
  return bytes.empty() ? OldRow() : unpack<OldRow>(bytes);
}

std::string encode(const TreeSnapshot& record) {
  PackedTreeSnapshot packed{
      record, static_cast<uint64_t>(record.created.nanoseconds), {}, {record.deleted_since}};
  if (record.keep_until) packed.keep_until = static_cast<uint64_t>(record.keep_until->nanoseconds);
  if (record.holds.empty() && record.kept_to_clock == 0) return pack(packed);
  return pack(PackedHeldSnapshot{std::move(packed)});
}

template <>
Result<TreeSnapshot> decode(std::string_view bytes) {
  TRY(packed, unpack_tree_snapshot(bytes));
  packed.record.created = WallTime{static_cast<int64_t>(packed.created)};
  if (packed.keep_until)
    packed.record.keep_until = WallTime{static_cast<int64_t>(*packed.keep_until)};
  packed.record.deleted_since = std::move(packed.deleted_since.value);
  return std::move(packed.record);
}

Result<> check_snapshot_row(const key::Parsed& key, std::string_view value) {
  const auto damaged = [] { return fail(Code::kCorrupt, "a row of a tree snapshot is damaged"); };
  if (key.id != 0) return damaged();
  if (key.tag == Tag::kTreeSnapshot) {
    TRY(record, decode<TreeSnapshot>(value));
    const SnapshotNumber number = key::id_of(key.tail);
    if (number == 0) return {};
    if (number != record.number || !parse_path(record.path) || !check_snapshot_name(record.name))
      return damaged();
    const auto is_too_long = [](const ReaderHold& hold) {
      return hold.reader.size() > kReaderNameBytesMax || hold.user.size() > limits::kPathBytesMax;
    };
    if (record.holds.size() > 2 * kReaderHoldsMax || std::ranges::any_of(record.holds, is_too_long))
      return damaged();
    return {};
  }
  const auto old = key::old_key_in(key.tail);
  if (!old) return damaged();
  if (value.empty() && is_tree_row(key::tag_of(old->key))) return {};
  TRY(row, decode<OldRow>(value));
  if (row.borrows.value && key::tag_of(old->key) != Tag::kFile) return damaged();
  return check_stored_row(old->key, row.value);
}

std::vector<BlockId> blocks_of_old_row(const key::Parsed& key, std::string_view value) {
  std::vector<BlockId> blocks;
  if (value.empty() || key::tag_of(key.tail) != Tag::kFile) return blocks;
  const FileRow row = *decode<FileRow>(decode<OldRow>(value)->value);
  for (const Extent& extent : row.extents)
    if (extent.length > 0) blocks.push_back(extent.block);
  return blocks;
}

std::optional<SharedDirectory> last_mark(const BTreeView& rows, InodeId directory) {
  const std::string mark = key::shared(directory);
  if (const auto present = rows.find(mark)) return *unpack<SharedDirectory>(*present);
  const std::string old = key::old_row(mark, 0);
  const Cursor at = rows.seek(old);
  if (!at.valid() || !key::is_same_old_key(old, at.key())) return std::nullopt;
  return *unpack<SharedDirectory>(decode<OldRow>(at.value())->value);
}

Slot last_owner(const BTreeView& rows, const key::Parsed& key) {
  const auto mark = is_name_key(key) ? last_mark(rows, InodeId(key.id)) : std::nullopt;
  return owning_slot(key, mark ? &*mark : nullptr);
}

}  // namespace dogfs::metadata
