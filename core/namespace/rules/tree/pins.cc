#include "core/namespace/rules/tree/pins.h"

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/posix/spans.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/store/access/id_allocation.h"

namespace dogfs::metadata {

bool can_add_lease(const Tables& tables, LeaseKind kind) {
  const bool by_kind = tables.settings().settings.cluster_version >= kLeaseKindsVersion;
  return (by_kind ? tables.unguarded().leases().count(kind)
                  : tables.unguarded().leases().uploads().size()) < limits::kUploadsMax;
}

Response apply(Tables& tables, const EntryContext& entry, const HoldFile& operation) {
  auto pinned = tables.file(operation.file);
  if (!pinned || !pinned->readable() || pinned->pack || pinned->posix.link)
    return fail(Code::kNotFound, "file {} was removed or replaced", operation.file.file);
  TRY_VOID(
      check_access(entry.asker, pinned->attributes, EntryKind::kFile, Access::kRead, "the file"));
  const Slot slot = slot_of(operation.file.file);
  if (!can_add_lease(tables, LeaseKind::kPin) || !tables.local().groups().has_inodes(slot))
    return fail(Code::kUnavailable, "too many files are being written or held; try again later");
  std::optional<uint64_t> cuts;
  if (tables.settings().serves_mounts) {
    cuts = pin_contents(operation.file, *pinned, operation.contents);
    if (!cuts) return fail(Code::kNotFound, "file {} was changed", operation.file.file);
    tables.put(operation.file, *pinned);
  }
  const FileHandle pin{operation.file.home, allocate_inode(tables, slot)};
  const FileRow row{.state = FileState::kUpload,
                    .policy = pinned->policy,
                    .modified = entry.wall,
                    .client = entry.client,
                    .epoch = Epoch(1),
                    .cuts = cuts ? *cuts + 1 : 0,
                    .holds = operation.file};
  tables.put(pin, row);
  return UploadStarted{.file = pin, .epoch = row.epoch, .policy = row.policy};
}

}  // namespace dogfs::metadata
