#include "tools/dogfs/transfer/carried_attributes.h"

#include <algorithm>
#include <cerrno>
#include <tuple>

#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <sys/xattr.h>

#include "core/base/coding.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/transfer/local_file.h"

namespace dogfs::tool {
namespace {

constexpr const char* kLocalAclName = "system.posix_acl_access";

// Empty if the file has no ACL. `get` is getxattr(2) or fgetxattr(2).
std::string read_local_acl(auto get, auto file) {
  if (get(file, kLocalAclName, nullptr, 0) <= 0) return {};
  std::string value(XATTR_SIZE_MAX, '\0');
  value.resize(std::max<ssize_t>(get(file, kLocalAclName, value.data(), value.size()), 0));
  return value;
}

void narrow_group_bits(PreservedAttributes& attributes, uint32_t rights) {
  if (!attributes.mode) return;
  attributes.mask_only_bits = static_cast<uint16_t>(*attributes.mode & S_IRWXG & ~(rights << 3));
  *attributes.mode ^= attributes.mask_only_bits;
}

// Returns the mtime and the mode, with the group bits limited to the owning group's ACL entry.
// `acl` has the layout of <linux/posix_acl_xattr.h>.
PreservedAttributes carried_under_acl(const struct stat& status, std::string_view acl) {
  PreservedAttributes out{.mode = static_cast<uint16_t>(status.st_mode & 07777),
                          .modified = to_wall_time(status.st_mtim)};
  Decoder in(acl);
  std::ignore = in.u32();  // skip the ACL format's version
  while (in.ok() && !in.at_end()) {
    const uint16_t tag = in.u16();
    const uint16_t rights = in.u16();
    std::ignore = in.u32();  // skip the entry's user or group id
    if (tag == ACL_GROUP_OBJ) narrow_group_bits(out, rights);
  }
  return out;
}

}  // namespace

PreservedAttributes preserved_attributes(const metadata::Attributes& remote) {
  PreservedAttributes out{.mode = remote.inode.mode, .modified = remote.modified};
  for (const metadata::AclEntry& entry : remote.inode.protection.acl.entries)
    if (entry.tag == metadata::AclTag::kOwningGroup) narrow_group_bits(out, entry.rights);
  return out;
}

PreservedAttributes preserved_attributes(const struct stat& status, const std::string& path) {
  return carried_under_acl(status, read_local_acl(::getxattr, path.c_str()));
}

PreservedAttributes preserved_attributes(const struct stat& status, int fd) {
  return carried_under_acl(status, read_local_acl(::fgetxattr, fd));
}

Result<void> take_local_acl(const std::string& replaced, int fd) {
  const std::string acl = read_local_acl(::getxattr, replaced.c_str());
  if (acl == read_local_acl(::fgetxattr, fd)) return {};
  const int result = acl.empty() ? ::fremovexattr(fd, kLocalAclName)
                                 : ::fsetxattr(fd, kLocalAclName, acl.data(), acl.size(), 0);
  if (result != 0) return fail_errno(errno, "cannot keep the ACL of " + replaced);
  return {};
}

}  // namespace dogfs::tool
