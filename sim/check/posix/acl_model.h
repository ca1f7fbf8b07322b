#pragma once
// AclModel: the ACL of a file that belongs to root, with one named user. It shares no code with the
// product. A plain value.

#include <cstdint>
#include <string>

namespace dogfs::sim::posix {

struct AclModel {
  uint32_t user_id = 0;
  uint32_t owner = 0;
  uint32_t user = 0;
  uint32_t group = 0;
  uint32_t mask = 0;
  uint32_t others = 0;

  uint32_t mode() const { return owner << 6 | mask << 3 | others; }
  AclModel after_chmod(uint32_t bits) const {
    return {user_id, bits >> 6 & 7, user, group, bits >> 3 & 7, bits & 7};
  }
  // The ACL that a new file inherits if this is its directory's default ACL. The umask is ignored.
  AclModel of_new_file(uint32_t bits) const { return after_chmod(mode() & bits); }
  // The rights of a user outside the file's group. Linux ignores an ACL with an empty mask.
  uint32_t rights_of(uint32_t uid) const {
    return uid == user_id && mask != 0 ? user & mask : others;
  }
  // Encodes the ACL as getxattr(2) returns it.
  std::string xattr() const {
    std::string out;
    for (const uint32_t word :
         {2U, 0x01 | owner << 16, ~0U, 0x02 | user << 16, user_id, 0x04 | group << 16, ~0U,
          0x10 | mask << 16, ~0U, 0x20 | others << 16, ~0U})
      for (int shift = 0; shift < 32; shift += 8) out += static_cast<char>(word >> shift);
    return out;
  }
};

}  // namespace dogfs::sim::posix
