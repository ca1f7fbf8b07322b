#include "core/namespace/api/posix/acl.h"

#include <algorithm>
#include <tuple>

#include "core/namespace/api/path.h"

namespace dogfs::metadata {
namespace {

constexpr uint32_t kAllAclRights = 7;

const AclEntry* find_acl_entry(const PosixAcl& acl, AclTag tag) {
  const auto found = std::ranges::find(acl.entries, tag, &AclEntry::tag);
  return found == acl.entries.end() ? nullptr : &*found;
}

Result<> check_security_attributes(const std::vector<SecurityAttribute>& attributes) {
  size_t bytes = 0;
  std::string_view previous;
  for (const auto& [name, value] : attributes) {
    if (!value || name <= previous || name.contains('\0') ||
        name.size() > limits::kLabelNameBytesMax)
      return fail(Code::kInvalid, "the security attribute {} is malformed or out of order",
                  shown(name));
    previous = name;
    bytes += name.size() + value->size();
  }
  if (attributes.size() <= limits::kLabelsMax && bytes <= limits::kLabelsBytesMax) return {};
  return fail(Code::kTooLarge,
              "the file would have {} security attributes with {} bytes; at most {} with {} bytes "
              "are allowed",
              attributes.size(), bytes, limits::kLabelsMax, limits::kLabelsBytesMax);
}

}  // namespace

Result<> check_posix_acl(const PosixAcl& complete) {
  if (complete.empty()) return {};
  if (complete.entries.size() > kAclEntriesMax)
    return fail(Code::kTooLarge, "the ACL has {} entries; at most {} are allowed",
                complete.entries.size(), kAclEntriesMax);
  const AclEntry* previous = nullptr;
  for (const AclEntry& entry : complete.entries) {
    if (entry.tag < AclTag::kOwner || entry.tag > AclTag::kOthers || entry.rights > kAllAclRights ||
        entry.is_named() == entry.name.empty() || entry.name.size() > limits::kUserNameBytesMax)
      return fail(Code::kInvalid, "the ACL's entry for {} is malformed", shown(entry.name));
    if (previous && std::tie(previous->tag, previous->name) >= std::tie(entry.tag, entry.name))
      return fail(Code::kInvalid, "the ACL's entry for {} appears twice or out of order",
                  shown(entry.name));
    previous = &entry;
  }
  for (const AclTag tag : {AclTag::kOwner, AclTag::kOwningGroup, AclTag::kOthers})
    if (!find_acl_entry(complete, tag))
      return fail(Code::kInvalid, "an ACL needs entries for the owner, the group and others");
  if (std::ranges::any_of(complete.entries, &AclEntry::is_named) &&
      !find_acl_entry(complete, AclTag::kMask))
    return fail(Code::kInvalid, "an ACL that names users or groups needs a mask");
  return {};
}

Result<> check_protection(const InodeAttributes& attributes) {
  const Protection& protection = attributes.protection;
  if (protection.empty()) return {};
  if (!protection.acl.empty() && !attributes.mode)
    return fail(Code::kInvalid, "a file with an ACL needs a mode");
  TRY_VOID(check_posix_acl(complete_acl(protection.acl, 0)));
  TRY_VOID(check_posix_acl(protection.default_acl));
  return check_security_attributes(protection.security);
}

PosixAcl complete_acl(const PosixAcl& stored, uint32_t mode) {
  if (stored.empty()) return {};
  PosixAcl out = stored;
  out.entries.insert(out.entries.begin(), {AclTag::kOwner, {}, mode >> 6 & kAllAclRights});
  out.entries.push_back({AclTag::kMask, {}, mode >> 3 & kAllAclRights});
  out.entries.push_back({AclTag::kOthers, {}, mode & kAllAclRights});
  return out;
}

// The last entry before kOthers is the mask, or without a mask the owning group.
void set_access_acl(InodeAttributes& attributes, const PosixAcl& complete) {
  attributes.protection.acl = {};
  if (complete.empty()) return;
  const std::vector<AclEntry>& entries = complete.entries;
  const auto group_class = entries.end() - 2;
  attributes.mode =
      static_cast<uint16_t>((attributes.mode.value_or(0) & 07000) | entries.front().rights << 6 |
                            group_class->rights << 3 | entries.back().rights);
  attributes.protection.acl.entries.assign(entries.begin() + 1, group_class);
}

// An inode without ACLs or security attributes gives an empty change, which older clusters accept.
ProtectionChange copy_protection_change(const InodeAttributes& attributes) {
  const Protection& protection = attributes.protection;
  if (protection.empty()) return {};
  return {.acl = complete_acl(protection.acl, attributes.mode.value_or(0)),
          .default_acl = protection.default_acl,
          .security = protection.security};
}

bool grants_rights(const InodeAttributes& attributes, uint32_t mode, const Asker& asker,
                   uint32_t rights) {
  const auto suffices = [rights](uint32_t given) { return (rights & ~given) == 0; };
  const auto is_in = [&asker](const std::string& group) {
    return !group.empty() && std::ranges::find(asker.groups, group) != asker.groups.end();
  };
  if (!attributes.owner.empty() && asker.user == attributes.owner) return suffices(mode >> 6);
  uint32_t mask = mode >> 3 & kAllAclRights;
  // Linux skips an ACL whose mask is empty, and kernel and cluster have to agree.
  if (attributes.protection.acl.empty() || mask == 0)
    return suffices(is_in(attributes.group) ? mask : mode);
  bool has_group = false;
  for (const AclEntry& entry : attributes.protection.acl.entries) {
    if (entry.tag == AclTag::kUser) {
      if (entry.name == asker.user) return suffices(entry.rights & mask);
    } else if (is_in(entry.is_named() ? entry.name : attributes.group)) {
      if (suffices(entry.rights & mask)) return true;
      has_group = true;
    }
  }
  return !has_group && suffices(mode);
}

std::string posix_acl_text(const PosixAcl& complete) {
  constexpr std::string_view kTags[] = {"", "user", "user", "group", "group", "mask", "other"};
  constexpr std::string_view kRights[] = {"---", "--x", "-w-", "-wx", "r--", "r-x", "rw-", "rwx"};
  std::string out;
  for (const AclEntry& entry : complete.entries)
    out += fmt::format("{}{}:{}:{}", out.empty() ? "" : ",", kTags[static_cast<size_t>(entry.tag)],
                       entry.name, kRights[entry.rights & kAllAclRights]);
  return out;
}

}  // namespace dogfs::metadata
