#include "nodes/mount/translation/acl_xattr.h"

#include <algorithm>
#include <bit>
#include <map>

#include "core/base/coding.h"
#include "core/namespace/api/posix/acl.h"
#include "nodes/mount/errors.h"

namespace dogfs::mount {
namespace {

using metadata::AclTag;

constexpr uint32_t kAclXattrVersion = 2;
constexpr uint32_t kNoAclId = UINT32_MAX;

// The rights of each tag and id, in the kernel's order.
using LocalAcl = std::map<std::pair<AclTag, uint32_t>, uint32_t>;

OwnerMapping::Kind account_kind_of(AclTag tag) {
  return tag == AclTag::kUser ? OwnerMapping::Kind::kUser : OwnerMapping::Kind::kGroup;
}

// Maps an ACL's names to local ids. Two names with the same id get only the rights that both have.
Task<MountResult<LocalAcl>> local_acl_of(OwnerMapping& owners, metadata::PosixAcl acl) {
  LocalAcl out;
  for (const metadata::AclEntry& entry : acl.entries) {
    std::optional<uint32_t> id = kNoAclId;
    if (entry.is_named()) {
      CO_TRY(found, co_await owners.id_of(account_kind_of(entry.tag), entry.name));
      id = found;
    }
    if (id) out.try_emplace({entry.tag, *id}, entry.rights).first->second &= entry.rights;
  }
  co_return out;
}

}  // namespace

// The kernel's tags are single bits, in the order of AclTag.
Task<MountResult<metadata::PosixAcl>> acl_from_xattr(OwnerMapping& owners, std::string value) {
  metadata::PosixAcl acl;
  Decoder in(value);
  if (!value.empty() && in.u32() != kAclXattrVersion) co_return refuse(EINVAL);
  while (!in.at_end()) {
    const uint16_t tag = in.u16();
    metadata::AclEntry entry{.tag = static_cast<AclTag>(std::bit_width(tag)), .rights = in.u16()};
    const uint32_t id = in.u32();
    if (!in.ok() || !std::has_single_bit(tag)) co_return refuse(EINVAL);
    if (acl.entries.size() == metadata::kAclEntriesMax) co_return refuse(E2BIG);
    if (entry.is_named()) {
      CO_TRY(name, co_await owners.name_of(account_kind_of(entry.tag), id));
      entry.name = name.empty() ? fmt::format("#{}", id) : name;  // a user without groups
    }
    acl.entries.push_back(std::move(entry));
  }
  std::ranges::sort(acl.entries);
  if (!check_posix_acl(acl)) co_return refuse(EINVAL);
  co_return acl;
}

Task<MountResult<std::string>> acl_to_xattr(OwnerMapping& owners, metadata::PosixAcl acl) {
  CO_TRY(local, co_await local_acl_of(owners, std::move(acl)));
  Encoder out;
  out.u32(kAclXattrVersion);
  for (const auto& [key, rights] : local)
    out.u16(static_cast<uint16_t>(1 << (static_cast<int>(key.first) - 1)))
        .u16(static_cast<uint16_t>(rights))
        .u32(key.second);
  co_return std::move(out).take();
}

// The kernel compares numeric ids, so this check uses the ids, as text, in place of names.
Task<MountResult<bool>> kernel_grants(OwnerMapping& owners, Caller caller, Stat stat,
                                      metadata::PosixAcl acl, uint32_t rights) {
  if (caller.uid == 0) co_return true;
  metadata::InodeAttributes inode{.owner = std::to_string(stat.uid),
                                  .group = std::to_string(stat.gid)};
  CO_TRY(local, co_await local_acl_of(owners, std::move(acl)));
  for (const auto& [key, given] : local)
    inode.protection.acl.entries.push_back({key.first, std::to_string(key.second), given});
  metadata::Asker asker{.user = std::to_string(caller.uid)};
  for (const uint32_t group : co_await owners.groups_of(caller))
    asker.groups.push_back(std::to_string(group));
  co_return grants_rights(inode, stat.mode, asker, rights);
}

}  // namespace dogfs::mount
