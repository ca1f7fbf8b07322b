#include "core/namespace/rules/objects/object_invariants.h"

#include "core/namespace/rules/objects/version_history.h"
#include "core/namespace/store/access/object_rows.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

Result<> check_dormant(const Tables& tables, InodeId parent, std::string_view name,
                       const DentryRow& dentry) {
  const auto live = tables.dentry(parent, visible_name(name));
  const bool sound = dentry.kind == EntryKind::kDirectory && tables.traits(dentry.id).implied &&
                     !tables.next_entry(dentry.id, "") && tables.first_entry(dentry.id, "") &&
                     (!live || live->kind == EntryKind::kFile);
  if (sound) return {};
  return fail(Code::kCorrupt, "the dormant directory {} is in use, or holds nothing", dentry.id);
}

Result<> check_noncurrent(const Tables& tables, InodeId directory, std::string_view name,
                          const DentryRow& dentry) {
  if (dentry.kind != EntryKind::kFile)
    return fail(Code::kCorrupt, "directory {} has the name of a version", dentry.id);
  const std::string id = Version{.row = *tables.file(dentry.file())}.id();
  const auto indexed = find_version_id(tables, directory, visible_name(name), id);
  if ((indexed ? indexed->sequence : sequence_of_id(id)) == sequence_in(name)) return {};
  return fail(Code::kCorrupt, "the id of version {} does not find it", dentry.id);
}

Result<> check_version_id(const Tables& tables, const key::Parsed& key, std::string_view value) {
  const size_t end = key.tail.find('\0');
  const uint64_t sequence = decode<VersionIdRow>(value)->sequence;
  const auto dentry =
      tables.dentry(InodeId(key.id), version_name(key.tail.substr(0, end), sequence));
  const auto row = dentry ? tables.file(dentry->file()) : std::nullopt;
  if (row && Version{.row = *row}.id() == key.tail.substr(end + 1)) return {};
  return fail(Code::kCorrupt, "a version id in directory {} names no version", InodeId(key.id));
}

Result<> check_awaited(const Tables& tables, const key::Parsed& key, std::string_view value) {
  const FileHandle file{InodeId(key.id), key::file_of(key.tail)};
  if (peek_file_state(value) != FileState::kDropped) return {};
  const FileRow row = *decode<FileRow>(value);
  if (!row.awaits_readers || row.posix.lingers || tables.is_pinned(file)) return {};
  return fail(Code::kCorrupt, "file {} awaits readers, and nobody holds it", file.file);
}

}  // namespace

Result<> check_object_row(const Tables& tables, const key::Parsed& key, std::string_view value) {
  if (key.tag == Tag::kVersionId) return check_version_id(tables, key, value);
  if (key.tag == Tag::kFile) return check_awaited(tables, key, value);
  if (key.tag != Tag::kDentry || !is_hidden_name(key.tail)) return {};
  const InodeId directory(key.id);
  const auto check = is_version_name(key.tail) ? check_noncurrent : check_dormant;
  return check(tables, directory, key.tail, *decode_dentry(value, directory));
}

Result<> check_object_rows(const Tables& tables) {
  for (auto at = tables.local().tree().seek(""); at.valid(); at.next())
    TRY_VOID(check_object_row(tables, *key::parse(at.key()), at.value()));
  return {};
}

}  // namespace dogfs::metadata
