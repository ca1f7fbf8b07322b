#include "core/namespace/rules/encryption/rewrites.h"

#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/request_checks.h"
#include "core/namespace/rules/objects/unfinished_versions.h"
#include "core/namespace/rules/posix/hard_links.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/stale_work.h"

namespace dogfs::metadata {
namespace {

std::unexpected<Error> changed_during_rewrite(std::string_view path) {
  return fail(Code::kPrecondition, "{} was changed while it was encrypted; try again", shown(path));
}

Result<RewrittenFile> rewritten_at(const Tables& tables, const EntryContext& entry,
                                   std::string_view path) {
  TRY(place, file_place(tables, entry, {.path = path}));
  if (!place.entry) return changed_during_rewrite(path);
  return RewrittenFile{{.directory = place.parent(),
                        .name = std::string(place.name),
                        .dentry = *place.entry,
                        .row = *tables.file(place.entry->file())},
                       place.layout};
}

Result<RewrittenFile> rewritten_version(const Tables& tables, const ObjectName& name) {
  TRY(found, find_key(tables, name));
  if (found.outcome != ObjectOutcome::kDone) return changed_during_rewrite(name.key);
  auto version = VersionHistory(tables, found.place).find(name.version);
  if (!version || version->is_directory() || version->is_marker())
    return changed_during_rewrite(name.key);
  return RewrittenFile{*std::move(version), layout_at(tables, found.place)};
}

}  // namespace

Result<RewrittenFile> find_rewritten(const Tables& tables, const EntryContext& entry,
                                     const PlaceWanted& wanted,
                                     const std::optional<ObjectWrite>& object) {
  if (entry.asker != nullptr)
    return fail(Code::kDenied, "user {} may not encrypt existing files; ask an administrator",
                shown(entry.asker->user));
  TRY(found,
      object ? rewritten_version(tables, object->name) : rewritten_at(tables, entry, wanted.path));
  const Version& old = found.old;
  if (is_stale(StaleWork::kEncryption, old.file_version() != wanted.version) || old.row.unsealed())
    return changed_during_rewrite(wanted.path);
  TRY_VOID(check_ordinary_file(old.row, wanted.path, "encrypted in place"));
  if (old.row.posix.claims > 0)
    return fail(Code::kPrecondition, "{} is open in a mount; encrypt it when it is closed",
                shown(wanted.path));
  TRY_VOID(check_unlocked(tables, entry, old.dentry, wanted.path));
  TRY_VOID(check_not_awaiting_retention(tables, old.directory, old.row, wanted.path, false));
  if (!old.row.segments.empty() && old.row.segments.front().key.by_customer())
    return fail(Code::kDenied, "{} has a customer's key; copy it through S3 to change that key",
                shown(wanted.path));
  return found;
}

void link_rewritten(Tables& tables, const EntryContext& entry, const Version& old, FileHandle file,
                    FileRow row) {
  row.modified = old.row.modified;
  row.attributes = old.row.attributes;
  // Store the old ETag explicitly: the default ETag derives from the file id, which changes.
  if (row.attributes.labels.size() < limits::kObjectLabelsMax)
    set_label(row.attributes.labels, LabelKind::kHeader, kEtagLabel, old.etag());
  DentryRow dentry = old.dentry;
  dentry.id = file.file;
  dentry.home = file.home;
  tables.put(file, row);
  tables.put(old.directory, old.name, dentry);
  drop_file(tables, entry, slot_of(old.directory), old.dentry.file());
  // Mark the old row, so that writes by a mount that has it open but not yet leased fail visibly.
  if (!tables.settings().serves_mounts || old.dentry.noncurrent_since) return;
  auto dropped = tables.file(old.dentry.file());
  if (!dropped) return;
  dropped->posix.writer = kRewrittenMark;
  tables.put(old.dentry.file(), *dropped);
}

}  // namespace dogfs::metadata
