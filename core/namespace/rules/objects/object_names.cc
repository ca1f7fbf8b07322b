#include "core/namespace/rules/objects/object_names.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/legacy/legacy.h"
#include "core/namespace/rules/objects/native.h"
#include "core/namespace/rules/tree/directories.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/quota.h"
#include "core/namespace/rules/tree/trash.h"

namespace dogfs::metadata {
namespace {

// How far a path leads through existing directories, and the file that blocks it there, if any.
struct ResolvedPrefix {
  InodeId directory = kRootDirectory;
  size_t names = 0;
  std::optional<DentryRow> file;
};

Result<ResolvedPrefix> follow(const Tables& tables, const Asker* asker, std::string_view path,
                              const std::vector<std::string_view>& names) {
  ResolvedPrefix way;
  for (const std::string_view name : names) {
    TRY_VOID(check_directory(tables, asker, way.directory, Access::kEnter, path));
    const auto found = tables.dentry(way.directory, name);
    if (!found) return way;
    if (found->kind == EntryKind::kFile) {
      way.file = found;
      return way;
    }
    way.directory = found->id;
    ++way.names;
  }
  return way;
}

Label mark(std::string_view name) {
  return {.kind = LabelKind::kXattr, .name = std::string(name), .value = {}};
}

InodeId make_one(Tables& tables, const EntryContext& entry, InodeId parent, std::string_view name,
                 bool own) {
  const InodeId id = make_directory_below(tables, entry, parent, name, {});
  DirectoryRow row = *tables.directory(id);
  row.attributes.labels.push_back(mark(kImpliedLabel));
  if (own) row.attributes.labels.push_back(mark(kOwnLabel));
  tables.put(id, row);
  return id;
}

}  // namespace

Response make_implied(Tables& tables, const EntryContext& entry, const MakeDirectory& operation,
                      const std::vector<std::string_view>& names) {
  TRY(way, follow(tables, entry.asker, operation.path, names));
  if (way.names == names.size()) return Done{};
  if (way.file && way.names == 0) {
    return fail(Code::kPrecondition, "{} is a file, not a bucket", shown(names.front()));
  }
  TRY_VOID(check_not_in_trash(tables, operation.path));
  TRY_VOID(check_not_in_packs(tables, operation.path));
  TRY_VOID(check_not_in_old_versions(tables, operation.path));
  TRY_VOID(check_directory(tables, entry.asker, way.directory, Access::kWrite, operation.path));
  const Growth made{.more = {.bytes = 0, .entries = names.size() - way.names}, .less = {}};
  TRY_VOID(check_quota(tables, way.directory, made));
  if (auto done = make_versioned_directory(tables, entry, operation, way.names)) return *done;
  InodeId parent = way.directory;
  for (size_t i = way.names; i < names.size(); ++i) {
    const bool takes_place = i == way.names && way.file;
    if (takes_place) tables.erase_dentry(parent, names[i]);
    parent = make_one(tables, entry, parent, names[i], takes_place);
    if (takes_place) tables.put(parent, kOwnObject, *way.file);
  }
  return Done{};
}

void note_own_object(Tables& tables, InodeId directory, std::string_view name) {
  if (name != kOwnObject || tables.settings().settings.cluster_version < kObjectsVersion) return;
  DirectoryRow row = *tables.directory(directory);
  auto& labels = row.attributes.labels;
  const Label own = mark(kOwnLabel);
  const auto behind = std::ranges::lower_bound(
      labels, std::pair(own.kind, own.name), {},
      [](const Label& label) { return std::pair(label.kind, label.name); });
  if (behind != labels.end() && behind->kind == own.kind && behind->name == own.name) return;
  labels.insert(behind, own);
  tables.put(directory, row);
}

bool drop_foreign_acl(std::string_view from, std::string_view to, FileRow& row) {
  const auto top = [](std::string_view path) { return path.substr(1, path.find('/', 1) - 1); };
  const bool leaves = top(from) != top(to) && may_be_bucket(top(from));
  if (!leaves || !has_label(row.attributes.labels, kAclLabel)) return false;
  erase_label(row.attributes.labels, LabelKind::kXattr, kAclLabel);
  return true;
}

// Keep the id on a move out of the uploads directory, which is how old gateways complete uploads.
bool forget_upload(std::string_view from, FileRow& row) {
  if (!has_label(row.attributes.labels, kUploadLabel)) return false;
  const auto names = parse_path(from);
  if (names && names->size() > 1 && (*names)[1] == kUploads) return false;
  erase_label(row.attributes.labels, LabelKind::kXattr, kUploadLabel);
  return true;
}

void forget_content(const Tables& tables, FileRow& row) {
  if (tables.settings().settings.cluster_version < kObjectsVersion) return;
  std::erase_if(row.attributes.labels, describes_content);
  row.attributes.protection.drop_capability();
}

}  // namespace dogfs::metadata
