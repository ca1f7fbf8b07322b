// The reads of StateMachine on names: stat, list and use.

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/posix/user_xattrs.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/images/image_reads.h"
#include "core/namespace/rules/objects/native.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/rules/tree/trash.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// The limit for the labels and the original trash paths in one listing.
constexpr size_t kExtraBytesMax = limits::kFrameMessageBytesMax / 4;

// Keeps only the labels with these names, and returns their total size.
size_t keep_labels(std::vector<Label>& labels, const std::vector<std::string>& names) {
  std::erase_if(labels, [&](const Label& label) { return !std::ranges::count(names, label.name); });
  size_t bytes = 0;
  for (const Label& label : labels) bytes += label.name.size() + label.value.size();
  return bytes;
}

void put_layout(const LayoutInForce& layout, Attributes& out) {
  out.policy = layout.policy;
  out.block_bytes = layout.block_bytes;
  out.cell_bytes = layout.cell_bytes;
  out.content_mode = layout.content_mode;
  out.layout_from = layout.from;
  out.encryption_key = layout.encryption_key;
}

// `inherited` is the layout of new files in the entry's directory; the entry is at `level`.
Attributes attributes_of(const Tables& tables, const DentryRow& entry,
                         const LayoutInForce& inherited, uint32_t level, bool with_status = false) {
  Attributes out{.kind = entry.kind,
                 .id = entry.id,
                 .home = entry.home,
                 .modified = {},
                 .inode = {},
                 .policy = {}};
  out.removed = entry.removed;
  if (entry.kind == EntryKind::kDirectory) {
    const auto row = tables.directory(entry.id);
    CHECK(row.has_value(), "directory {} has a name and no row", entry.id);
    out.modified = row->modified;
    put_layout(layout_below(inherited, row->layout(), level), out);
    out.inode = row->attributes;
    if (with_status) out.status = status_of(tables, entry.id);
    return out;
  }
  const auto row = tables.file(entry.file());
  CHECK(row.has_value(), "file {} has a name and no row", entry.id);
  const PosixRow& posix = row->posix;
  out.id = row->identity(entry.file()).file;
  out.home = row->identity(entry.file()).home;
  out.length = row->shown_length();
  out.blocks = row->block_count();
  out.type = posix.type;
  if (posix.type == FileType::kSymlink)
    out.link_target = posix.link ? posix.link->target : row->content;
  out.more_names = posix.link ? posix.link->more_names : static_cast<uint32_t>(posix.links.size());
  if (with_status) out.status = status_of(entry.file(), *row);
  out.modified = row->modified;
  put_layout({.policy = row->policy,
              .block_bytes = block_bytes_of(tables, *row),
              .cell_bytes = cell_bytes_of(tables, row->cell_bytes),
              .content_mode = inherited.content_mode,
              .from = {level, level, level, inherited.from.content_mode}},
             out);
  out.changes = row->changes;
  out.inode = row->attributes;
  out.appending = row->unsealed();
  out.encryption = encryption_of(tables, *row);
  return out;
}

}  // namespace

Result<Attributes> StateMachine::stat(std::string_view path, const Asker* asker) const {
  TRY(target, resolve(*tables_, path, asker));
  if (!target.entry) {
    return fail(Code::kNotFound, "there is no file or directory {}", shown(path));
  }
  Attributes found = attributes_of(*tables_, *target.entry, target.layout, target.level());
  hide_unreadable_labels(asker, found.kind, found.inode);
  return found;
}

Result<Listing> StateMachine::list(const ListQuery& query, const Asker* asker) const {
  if (query.verbatim) return list_images(*tables_, asker, query);
  const std::string& path = query.path;
  TRY(target, resolve(*tables_, path, asker));
  if (!target.entry || (query.directory && query.directory != target.entry->id))
    return fail(Code::kNotFound, "there is no directory {}", shown(path));
  if (target.entry->kind != EntryKind::kDirectory) {
    return fail(Code::kPrecondition, ErrorReason::kNotDirectory, "{} is a file, not a directory",
                shown(path));
  }
  TRY_VOID(check_directory(*tables_, asker, target.entry->id, Access::kRead, path));
  const size_t limit = std::clamp<size_t>(query.limit, 1, limits::kListPageMax);
  const auto layout =
      layout_below(target.layout, tables_->layout(target.entry->id), target.level());
  Listing out;
  std::string last(query.after);
  size_t extra = 0;
  while (auto entry = tables_->next_entry(target.entry->id, last)) {
    if (is_directory_marker(*tables_, *entry)) {
      last = entry->name;
      continue;
    }
    out.more = out.entries.size() == limit || extra > kExtraBytesMax;
    if (out.more) break;
    last = entry->name;
    if (tables_->unguarded().usage().packs() &&
        entry->dentry.id == tables_->unguarded().usage().packs())
      continue;
    out.entries.push_back(
        {std::move(entry->name), attributes_of(*tables_, entry->dentry, layout, target.level() + 1,
                                               static_cast<bool>(query.directory))});
    out.entries.back().lacks_xattrs =
        query.directory &&
        std::ranges::none_of(out.entries.back().attributes.inode.labels, is_user_xattr);
    extra += out.entries.back().attributes.link_target.size();
    extra += 2 * out.entries.back().attributes.inode.protection.bytes();  // may be sent twice
    extra += keep_labels(out.entries.back().attributes.inode.labels, query.labels);
    hide_unreadable_labels(asker, entry->dentry.kind, out.entries.back().attributes.inode);
    auto& removed = out.entries.back().attributes.removed;
    if (!removed) continue;
    extra += removed->path.size();
    if (!check_removed_by(asker, {".trash", last}, path)) removed.reset();
  }
  return out;
}

Result<DirectoryUse> StateMachine::use(std::string_view path, const Asker* asker) const {
  TRY(target, resolve(*tables_, path, asker));
  if (!target.entry) {
    return fail(Code::kNotFound, "there is no file or directory {}", shown(path));
  }
  if (target.entry->kind == EntryKind::kFile) {
    return DirectoryUse{.use = use_of(*tables_, *target.entry), .quota = {}};
  }
  Use sum = tables_->use(target.entry->id);
  sum.bytes += std::exchange(sum.open_bytes, 0);
  sum.plain = sum.links = sum.unfinished = 0;  // cross-group totals would lack these
  return DirectoryUse{.use = sum, .quota = tables_->directory(target.entry->id)->quota};
}

}  // namespace dogfs::metadata
