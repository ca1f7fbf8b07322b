#pragma once
// Permission checks by the POSIX mode bits of owner, group and others. An ACL adds named users and
// groups (api/posix/acl.h). An inode with neither an owner nor a mode is open to all; an owner
// without a mode gives 0755 to a directory and 0644 to a file. An operation without a caller
// identity is internal and is not checked.

#include <cstdint>
#include <string_view>

#include "core/base/error.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"

namespace dogfs::metadata {

class Tables;

enum class Access : uint8_t { kEnter = 1, kWrite = 2, kRead = 4 };  // permission bits; combinable

// Fails with kDenied, naming `path`, unless the caller is null or has `access` to this inode.
Result<> check_access(const Asker* asker, const InodeAttributes& attributes, EntryKind kind,
                      Access access, std::string_view path);
// Like check_access(), for an existing directory given by its id.
Result<> check_directory(const Tables& tables, const Asker* asker, InodeId directory, Access access,
                         std::string_view path);

// Once mounts are enabled: kDenied if the entry is to leave a directory with the sticky bit, and
// the caller owns neither the entry nor the directory.
struct DentryRow;
Result<> check_sticky(const Tables& tables, const Asker* asker, InodeId directory,
                      const std::optional<DentryRow>& entry, std::string_view path);

// Label limits for check_attributes(), which fails with kInvalid or kTooLarge for bad attributes.
struct LabelBounds {
  size_t count = 0;
  size_t bytes = 0;
  size_t name_bytes = 0;
  bool admit(const std::vector<Label>& labels) const;
};
inline constexpr LabelBounds kFileLabelBounds{limits::kLabelsMax, limits::kLabelsBytesMax,
                                              limits::kLabelNameBytesMax};
// Leaves space for the labels that the cluster adds to an object, such as version id and retention.
inline constexpr LabelBounds kObjectLabelBounds{
    limits::kObjectLabelsMax - 8, limits::kObjectLabelsBytesMax, limits::kObjectLabelNameBytesMax};
Result<> check_attributes(const InodeAttributes& attributes, LabelBounds bounds = kFileLabelBounds);

// The attributes of a new inode: as requested, with owner and group defaulting to the caller's.
InodeAttributes made_by(const Asker* asker, InodeAttributes attributes);

// Applies the default ACL of `directory`, if it has any, to a new inode without an ACL of its own.
// The inode's mode limits the inherited rights.
void inherit_acl(const Tables& tables, InodeId directory, EntryKind kind, InodeAttributes& inode);

// Returns the attributes after the operation, or kDenied. Only the owner may change the mode or the
// group, and only to one of their own groups. No checked caller may give an inode away.
Result<InodeAttributes> changed_attributes(const Asker* asker, EntryKind kind, InodeAttributes old,
                                           const SetAttributes& operation);

}  // namespace dogfs::metadata
