#pragma once
// Admission: the requirements of a directory for the bytes and names that enter it, whichever
// operation brings them (../README.md#admission). Nothing here writes a row. Below
// kAdmissionVersion each function decides as that cluster version did.

#include <span>
#include <string_view>

#include "core/namespace/rules/tree/quota.h"
#include "core/namespace/rules/tree/resolve.h"

namespace dogfs::metadata {

// --- Checks for newly written bytes ---

// The layout of new files in a directory, which may be in removal or gone.
LayoutInForce layout_in(const Tables& tables, InodeId directory);

// The layout of new bytes of a file, whose first name is in `directory`; 0: it has no name. It
// meets the demands of the file and of that directory, and with `all_names` those of its links.
LayoutInForce layout_of_new_bytes(const Tables& tables, InodeId directory, const FileRow& row,
                                  bool all_names);

// kNoSpace: a file whose first name is in `directory` would exceed a quota above any of its names.
Result<> admit_growth(const Tables& tables, InodeId directory, const FileRow& row,
                      const Growth& growth);

// The usage that a quota regains when the name is removed. A file that has hard links, or is open
// on a mount, keeps its bytes.
Use quota_freed_by(const Tables& tables, const DentryRow& name);

// Whether the bytes must not change, because the file has hard links and a name where versions are
// kept. Its names share one row, so they cannot have different versions.
bool is_frozen_by_links(const Tables& tables, const FileRow& row);

// --- Checks for existing blocks that a file will share ---

// The weakest among `policy` and the storage policies of the blocks. An append log counts with the
// storage policy that it will be converted to.
placement::Policy weakest_policy(const Tables& tables, placement::Policy policy,
                                 std::span<const Extent> extents);

// Checks that a copy or concatenation may share `extents` of `source`. kPrecondition: the
// destination demands encryption that they lack, or (kWeakerBlocks) more durability.
Result<> admit_shared(const Tables& tables, const LayoutInForce& layout, const FileRow& source,
                      std::span<const Extent> extents, std::string_view path);

// Whether any of these blocks has a storage policy as weak as the policy in the file's row.
bool has_weakest_block(const Tables& tables, const FileRow& row, std::span<const Extent> extents);
// Raises the row's storage policy to that of its weakest block, after weaker blocks were replaced.
void raise_policy(const Tables& tables, placement::Policy demanded, FileRow& row);

// --- Checks for links and renames ---

// Whether one file may have a name at both paths. Its names stay in one bucket, under one key of
// encryption and the same quotas of bytes, and where no versions are kept.
bool admits_link(const Tables& tables, std::string_view one_path, const Resolved& one,
                 std::string_view other_path, const Resolved& other);

// Checks that a rename or restore may move the entry. kPrecondition: its bytes would have to be
// copied. kTooLarge: the tree has to move file by file.
Result<> admit_move(const Tables& tables, const Rename& operation, const Resolved& from,
                    const Resolved& to);

// Gives a new file the owner, group, mode and ACL of the file that it replaces, if that has a mode.
// Otherwise it only fills in owner and group, and not for a copy.
void copy_permissions(const Asker* asker, const FileRow& replaced, bool is_copy,
                      InodeAttributes& attributes);

// Clears setuid and setgid after a write or a new owner, as a kernel would. True if they were set.
bool drop_set_id_bits(const Tables& tables, InodeAttributes& attributes);
// Clears setuid unless the caller owns the file, and setgid unless the caller is in its group.
void drop_foreign_set_id_bits(const Tables& tables, const Asker* asker,
                              InodeAttributes& attributes);

}  // namespace dogfs::metadata
