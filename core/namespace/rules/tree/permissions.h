#pragma once
// Who may do what, by the mode bits of POSIX: those of the owner, of the group or of all others.
// An ACL adds named users and groups (api/posix/acl.h).
// What has neither an owner nor a mode is open to all; an owner without a mode gives 0755 to a
// directory and 0644 to a file. An operation without an asker is the cluster's own and is not
// checked.

#include <cstdint>
#include <string_view>

#include "core/base/error.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"

namespace dogfs::metadata {

class Tables;

enum class Access : uint8_t { kEnter = 1, kWrite = 2, kRead = 4 };  // may be combined

// kDenied naming `path`, unless the asker (null: anybody) has the access to what carries these.
Result<> check_access(const Asker* asker, const InodeAttributes& attributes, EntryKind kind,
                      Access access, std::string_view path);
// The same for a directory that has a row.
Result<> check_directory(const Tables& tables, const Asker* asker, InodeId directory, Access access,
                         std::string_view path);

// Once mounts are enabled: kDenied if the entry is to leave a directory with the sticky bit, and
// the asker owns neither.
struct DentryRow;
Result<> check_sticky(const Tables& tables, const Asker* asker, InodeId directory,
                      const std::optional<DentryRow>& entry, std::string_view path);

// kInvalid and kTooLarge for names, modes and labels over their limits or out of order.
struct LabelBounds {
  size_t count = 0;
  size_t bytes = 0;
  size_t name_bytes = 0;
  bool admit(const std::vector<Label>& labels) const;
};
inline constexpr LabelBounds kFileLabelBounds{limits::kLabelsMax, limits::kLabelsBytesMax,
                                              limits::kLabelNameBytesMax};
// The cluster adds a version id and a retention, which have to fit the row, too.
inline constexpr LabelBounds kObjectLabelBounds{
    limits::kObjectLabelsMax - 8, limits::kObjectLabelsBytesMax, limits::kObjectLabelNameBytesMax};
Result<> check_attributes(const InodeAttributes& attributes, LabelBounds bounds = kFileLabelBounds);

// Those of something new: what was asked for, and made by the asker.
InodeAttributes made_by(const Asker* asker, InodeAttributes attributes);

// Applies the default ACL of `directory`, if it has any, to a new inode without an ACL of its own.
// The inode's mode limits the inherited rights.
void inherit_acl(const Tables& tables, InodeId directory, EntryKind kind, InodeAttributes& inode);

// The attributes as the operation leaves them. kDenied: only the owner changes mode and group, the
// group to one of their own; nobody who is checked gives things away.
Result<InodeAttributes> changed_attributes(const Asker* asker, EntryKind kind, InodeAttributes old,
                                           const SetAttributes& operation);

// Removes the labels that users have set, unless the caller may read the inode, as in xattr(7).
void hide_unreadable_labels(const Asker* asker, EntryKind kind, InodeAttributes& attributes);

}  // namespace dogfs::metadata
