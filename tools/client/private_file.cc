#include "tools/client/private_file.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>

#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace dogfs {
namespace {

// A longer ACL cannot be read, so its file counts as not private.
constexpr size_t kAclEntriesMax = 32;

struct StoredAcl {
  posix_acl_xattr_header header;
  std::array<posix_acl_xattr_entry, kAclEntriesMax> entries;
};

bool admits_other_user(const posix_acl_xattr_entry& entry) {
  const uint16_t tag = le16toh(entry.e_tag);
  const uint32_t id = le32toh(entry.e_id);
  if (entry.e_perm == 0 || tag == ACL_USER_OBJ || tag == ACL_MASK) return false;
  return tag != ACL_USER || (id != ::geteuid() && id != 0);
}

}  // namespace

bool is_private_file(const std::filesystem::path& file, std::filesystem::perms mode) {
  using std::filesystem::perms;
  if ((mode & (perms::group_all | perms::others_all)) == perms::none) return true;
  StoredAcl acl{};
  const ssize_t size = ::getxattr(file.c_str(), "system.posix_acl_access", &acl, sizeof acl);
  if (size <= ssize_t{sizeof acl.header} ||
      le32toh(acl.header.a_version) != POSIX_ACL_XATTR_VERSION)
    return false;
  const size_t count =
      (static_cast<size_t>(size) - sizeof acl.header) / sizeof(posix_acl_xattr_entry);
  return std::ranges::none_of(std::span(acl.entries).first(count), admits_other_user);
}

}  // namespace dogfs
