#pragma once
// Protection: the POSIX ACLs and the `security.*` attributes of an inode. Plain values, from
// cluster version 16 on. They are not labels, so older clients skip them and S3 never shows them.
// acl.h has the rules of ACLs.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/limits.h"

namespace dogfs::metadata {

// FUSE passes an ACL in one page, at 8 bytes for each entry.
inline constexpr size_t kAclEntriesMax = 500;
// security.capability. It grants privileges to a program, so it ends when the file's bytes change.
inline constexpr std::string_view kFileCapability = "capability";

enum class AclTag : uint8_t { kOwner = 1, kUser, kOwningGroup, kGroup, kMask, kOthers };
constexpr std::pair<AclTag, AclTag> choices(AclTag) { return {AclTag::kOwner, AclTag::kOthers}; }

struct AclEntry {
  AclTag tag = AclTag::kOwner;
  std::string name = {};  // the user or group of a named entry, spelled like an inode's owner
  uint32_t rights = 0;    // read 4, write 2, execute 1

  bool is_named() const { return tag == AclTag::kUser || tag == AclTag::kGroup; }
  void describe(auto& fields) {
    fields(1, "tag", tag);
    fields(2, "name", name, limits::kUserNameBytesMax);
    fields(3, "rights", rights);
  }
  auto operator<=>(const AclEntry&) const = default;
};

struct PosixAcl {
  std::vector<AclEntry> entries = {};  // sorted by tag and name; empty: there is no ACL

  bool empty() const { return entries.empty(); }
  void describe(auto& fields) { fields(1, "entries", entries, kAclEntriesMax); }
  bool operator==(const PosixAcl&) const = default;
};

struct SecurityAttribute {
  std::string name;                  // the xattr name without its "security." prefix
  std::optional<std::string> value;  // absent only in a change, which removes the attribute

  void describe(auto& fields) {
    fields(1, "name", name, limits::kLabelNameBytesMax);
    fields(2, "value", value, limits::kLabelsBytesMax);
  }
  bool operator==(const SecurityAttribute&) const = default;
};

struct Protection {
  // The access ACL without kOwner, kMask and kOthers. The mode holds those three, so no chmod can
  // make mode and ACL disagree.
  PosixAcl acl = {};
  PosixAcl default_acl = {};                     // directories only; stored with all its entries
  std::vector<SecurityAttribute> security = {};  // sorted by name

  bool empty() const { return acl.empty() && default_acl.empty() && security.empty(); }
  // An upper bound of the size in a message.
  size_t bytes() const;
  // Null if there is no such attribute.
  const std::string* find_security(std::string_view name) const;
  void change_security(const SecurityAttribute& change);
  void drop_capability() { change_security({std::string(kFileCapability), {}}); }

  void describe(auto& fields) {
    fields.if_set(1, "acl", acl);
    fields.if_set(2, "default_acl", default_acl);
    fields(3, "security", security, limits::kLabelsMax);
  }
  bool operator==(const Protection&) const = default;
};

// Absent members stay unchanged, and an empty ACL removes the ACL.
struct ProtectionChange {
  std::optional<PosixAcl> acl = {};  // with all entries; also sets the mode's nine permission bits
  std::optional<PosixAcl> default_acl = {};
  std::vector<SecurityAttribute> security = {};
  bool clears_set_group_id = false;  // with `acl`: the caller is not in the inode's group

  bool changes_acls() const { return acl || default_acl; }
  void describe(auto& fields) {
    fields(1, "acl", acl);
    fields(2, "default_acl", default_acl);
    fields(3, "security", security, limits::kLabelsMax);
    fields(4, "clears_set_group_id", clears_set_group_id);
  }
  bool operator==(const ProtectionChange&) const = default;
};

}  // namespace dogfs::metadata
