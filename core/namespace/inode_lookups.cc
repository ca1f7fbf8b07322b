// The reads of StateMachine that serve mounts.

#include <algorithm>

#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/posix/claims.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/trash.h"
#include "core/namespace/state_machine.h"

namespace dogfs::metadata {
namespace {

// The inode that an InodeQuery resolves to.
struct InspectedInode {
  InodeFound answer = {};
  // NOLINTBEGIN(readability-redundant-member-init): a refusal leaves these members out
  InodeId directory = {};  // the inode itself, or the directory of its name
  std::optional<FileRow> row = {};
  // NOLINTEND(readability-redundant-member-init)
};

// Builds a directory's status and current path from its ancestors. kStale: it was removed.
Result<InspectedInode> inspect_directory(const Tables& tables, const Asker* asker,
                                         const InodeName& name) {
  const InodeId id = name.file.file;
  tables.times(id);  // this read redirects the query to the directory's metadata group
  const std::vector<InodeId> above = directories_from(tables, id);
  if (!tables.directory(id) || above.back() != kRootDirectory)
    return InspectedInode{{Obstacle::kStale}};
  std::string path;
  for (size_t i = above.size() - 1; i-- > 0;) {
    const auto last = tables.unguarded().name_of_directory(above[i]);
    if (!last && !tables.local().tree().find(key::directory(above[i])))
      return fail(Code::kUnavailable, "the metadata groups are being split; try again");
    if (!last) return InspectedInode{{Obstacle::kStale}};
    path.append("/").append(*last);
  }
  if (path.empty()) path = "/";
  if (path != name.opening.path && !check_not_in_trash(tables, path))
    return InspectedInode{{Obstacle::kStale}};
  TRY_VOID(resolve(tables, path, asker));
  return InspectedInode{{.status = status_of(tables, id, true), .opening = {std::move(path)}}, id};
}

Result<InspectedInode> inspect_file(const Tables& tables, const Asker* asker,
                                    const InodeName& name) {
  using enum FoundFile::LinkState;
  // A gateway knows a noncurrent version only by its handle.
  if (asker == nullptr && !name.directory && name.opening.path.empty())
    if (auto row = tables.file(name.file); row && row->readable())
      return InspectedInode{{.status = status_of(name.file, *row)}, {}, std::move(row)};
  TRY(found, find_open_file(tables, asker, name));
  if (found.standing == kGone) return InspectedInode{{Obstacle::kStale}};
  InodeFound answer{.status = status_of(name.file, found.row)};
  if (found.standing == kRemoved && found.row.posix.links.empty()) answer.status.links = 0;
  if (found.standing == kMoved) answer.moved_to = found.name.directory;
  // A hard link keeps a file alive in a removed tree, whose directories a mount cannot find.
  const bool outlives_tree =
      found.standing == kRemoved && !found.name.removed && answer.status.links > 0;
  if (found.standing == kMoved || outlives_tree) answer.moved_name = found.name.name;
  return InspectedInode{std::move(answer), found.name.directory, std::move(found.row)};
}

Result<InspectedInode> inspect_name(const Tables& tables, const Asker* asker,
                                    const InodeQuery& query) {
  TRY(found, find_name(tables, asker, query.path, query.directory));
  const auto& entry = found.place.entry;
  if (found.obstacle != Obstacle::kNone) return InspectedInode{{found.obstacle}};
  if (!entry || in_packs(tables, query.path)) return InspectedInode{{Obstacle::kMissing}};
  if (entry->kind == EntryKind::kDirectory)
    return InspectedInode{{.status = status_of(tables, entry->id), .opening = {query.path}},
                          entry->id};
  FileHandle file = entry->file();
  FileRow row = *tables.file(file);
  if (row.posix.link) {
    file = row.posix.link->file;
    row = *tables.file(file);
  }
  InodeStatus status = status_of(file, row);
  status.links = std::max(status.links, 1U);  // a file found by path has a link, even in the trash
  return InspectedInode{{.status = std::move(status)}, found.place.parent(), std::move(row)};
}

void add_quota_headroom(const Tables& tables, InodeId directory, InodeFound& answer) {
  const auto tighten = [](std::optional<QuotaRoom>& room, std::optional<uint64_t> most,
                          uint64_t used) {
    if (!most) return;
    const uint64_t left = *most - std::min(*most, used);
    if (!room || left < room->left) room = {*most, left};
  };
  for (const InodeId above : directories_from(tables, directory)) {
    const auto row = tables.directory(above);
    if (!row || row->quota == Quota()) continue;
    const Use use = tables.use(above);
    tighten(answer.bytes, row->quota.bytes, use.charged_bytes());
    tighten(answer.entries, row->quota.entries, use.entries);
  }
}

}  // namespace

Result<InodeFound> StateMachine::inspect(const InodeQuery& query, const Asker* asker) const {
  const Tables& tables = *tables_;
  const InodeName& name = query.inode;
  TRY(found, !query.path.empty()   ? inspect_name(tables, asker, query)
             : name.is_directory() ? inspect_directory(tables, asker, name)
                                   : inspect_file(tables, asker, name));
  InodeFound& answer = found.answer;
  if (answer.obstacle != Obstacle::kNone) return std::move(answer);
  const std::string& path = query.path.empty() ? name.opening.path : query.path;
  const FileRow* row = found.row ? &*found.row : nullptr;
  if (query.access != 0 || query.labels) {
    const EntryKind kind = row != nullptr ? EntryKind::kFile : EntryKind::kDirectory;
    InodeAttributes attributes =
        row != nullptr ? row->attributes : tables.directory(found.directory)->attributes;
    for (const Access access : {Access::kEnter, Access::kWrite, Access::kRead})
      if ((query.access & static_cast<uint32_t>(access)) != 0)
        TRY_VOID(check_access(asker, attributes, kind, access, path));
    // One entry of an ACL has to give all of the rights.
    TRY_VOID(check_access(asker, attributes, kind, static_cast<Access>(query.access & 7), path));
    hide_unreadable_labels(asker, kind, attributes);
    if (query.labels) answer.labels = std::move(attributes.labels);
  }
  answer.layout = write_layout(tables, found.directory, row);
  if (query.room) add_quota_headroom(tables, found.directory, answer);
  if (query.asker) answer.cluster_version = tables.settings().settings.cluster_version;
  if (query.asker && asker != nullptr) answer.asker = *asker;
  if (row == nullptr) return std::move(answer);
  // Refuse an unwritable file already at open(2), because shells ignore errors of close(2).
  if ((query.access & static_cast<uint32_t>(Access::kWrite)) != 0 &&
      is_frozen_by_links(tables, *row))
    return InodeFound{Obstacle::kNotPermitted};
  if (row->posix.type == FileType::kSymlink) answer.target = row->content;
  if (query.lock) answer.conflict = conflicting_lock(row->posix.locks, *query.lock);
  if (!query.locate || row->posix.type != FileType::kRegular) return std::move(answer);
  TRY_VOID(check_open_access(asker, *row, Access::kRead, path));
  TRY(location, locate(answer.status.file, {.offset = query.locate->offset,
                                            .length = query.locate->length,
                                            .reading = Reading::kPlain,
                                            .knows_pieces = true}));
  answer.location = std::move(location);
  return std::move(answer);
}

}  // namespace dogfs::metadata
