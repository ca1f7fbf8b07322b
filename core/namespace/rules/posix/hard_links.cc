#include "core/namespace/rules/posix/hard_links.h"

#include <ranges>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/objects/key_place.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {
namespace {

// The newest hard link of the file that is in no removed tree.
std::optional<FileHandle> newest_live_link(const Tables& tables, const FileRow& row) {
  if (!fixes_protection(tables)) return std::nullopt;
  for (const FileHandle link : std::views::reverse(row.posix.links))
    if (!is_in_removal(tables, tables.file(link)->posix.place->directory)) return link;
  return std::nullopt;
}

void point_name_at(Tables& tables, const NamePlace& place, FileHandle file) {
  DentryRow name = *tables.dentry(place.directory, place.name);
  name.id = file.file;
  name.home = file.home;
  tables.put(place.directory, place.name, name);
}

}  // namespace

void follow_link(const Tables& tables, Resolved& place) {
  if (!tables.settings().serves_mounts || !place.entry || place.entry->kind != EntryKind::kFile)
    return;
  const auto link = tables.file(place.entry->file())->posix.link;
  if (!link) return;
  place.entry->id = link->file.file;
  place.entry->home = link->file.home;
  place.directories.back() = tables.file(link->file)->posix.place->directory;
}

bool survives_by_link(Tables& tables, const EntryContext& entry, FileHandle file, FileRow row) {
  if (!row.posix.is_linked()) return false;
  const bool was_first = !row.posix.link;
  FileHandle link = was_first ? row.posix.links.back() : file;
  if (was_first) link = newest_live_link(tables, row).value_or(link);
  if (!was_first) {
    file = row.posix.link->file;
    row = *tables.file(file);
  }
  std::erase(row.posix.links, link);
  row.posix.changed = entry.wall;
  tables.put(file, row);
  if (was_first) point_name_at(tables, *tables.file(link)->posix.place, file);
  tables.erase(key::file(link));
  update_links(tables, file, row);
  return true;
}

// The two names swap their rows, so the removed tree can still be restored.
Response apply(Tables& tables, const EntryContext& /*entry*/, const ChargeLiveLinks& operation) {
  for (const FileHandle file : operation.files) {
    const auto row = tables.file(file);
    if (!row || row->posix.links.empty() || !is_in_removal(tables, row->posix.place->directory))
      continue;
    const auto link = newest_live_link(tables, *row);
    if (!link) continue;
    const NamePlace live = *tables.file(*link)->posix.place;
    point_name_at(tables, *row->posix.place, *link);
    point_name_at(tables, live, file);
  }
  return Done{};
}

bool is_same_file(const Tables& tables, const DentryRow& one, const DentryRow& other) {
  return one.kind == EntryKind::kFile && other.kind == EntryKind::kFile &&
         tables.file(one.file())->identity(one.file()) ==
             tables.file(other.file())->identity(other.file());
}

Result<> check_ordinary_file(const FileRow& row, std::string_view path, std::string_view action) {
  if (row.posix.type != FileType::kRegular)
    return fail(Code::kPrecondition, "{} is a {}, and cannot be {}", shown(path),
                file_type_name(row.posix.type), action);
  if (!row.posix.is_linked()) return {};
  return fail(Code::kPrecondition, "{} has hard links, and cannot be {}; use a copy of it",
              shown(path), action);
}

}  // namespace dogfs::metadata
