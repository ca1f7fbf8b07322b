#include "tools/gateway/backup/local_attributes.h"

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <set>
#include <tuple>

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/coding.h"
#include "core/namespace/api/posix/acl.h"
#include "tools/gateway/backup/local_io.h"

namespace dogfs::tool {
namespace {

constexpr uint32_t kNoLocalId = UINT32_MAX;

std::array<timespec, 2> local_times_of(const metadata::EntryImage& image) {
  const auto split = [](WallTime time) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(Duration(time.nanoseconds));
    return timespec{seconds.count(), (Duration(time.nanoseconds) - seconds).count()};
  };
  const WallTime modified = image.names_modified.value_or(image.modified);
  return {split(image.attributes.accessed.value_or(modified)), split(modified)};
}

}  // namespace

LocalAttributes::LocalAttributes(std::function<void(const std::string&)> left_out)
    : left_out_(std::move(left_out)), umask_(::umask(0077)) {
  ::umask(umask_);
}

// Resolves a user or group name to a local id. Mounts store ids without an account as "#1000".
std::optional<uint32_t> LocalAttributes::id_of(const std::string& name, bool of_group) {
  const auto [known, is_new] = ids_.try_emplace({name, of_group});
  if (!is_new || name.empty()) return known->second;
  uint32_t number = 0;
  if (name[0] == '#' &&
      std::from_chars(name.data() + 1, name.data() + name.size(), number).ec == std::errc())
    known->second = number;
  else if (const group* found = of_group ? ::getgrnam(name.c_str()) : nullptr)
    known->second = found->gr_gid;
  else if (const passwd* user = of_group ? nullptr : ::getpwnam(name.c_str()))
    known->second = user->pw_uid;
  return known->second;
}

metadata::EntryImage LocalAttributes::rights_of(const struct stat& status,
                                                const metadata::EntryImage& saved) {
  const auto name_of = [this](uint32_t id, const std::string& name, bool of_group) {
    return name.empty() || id_of(name, of_group) == id ? name : '#' + std::to_string(id);
  };
  return {.is_directory = S_ISDIR(status.st_mode),
          .attributes = {.owner = name_of(status.st_uid, saved.attributes.owner, false),
                         .group = name_of(status.st_gid, saved.attributes.group, true),
                         .mode = static_cast<uint16_t>(status.st_mode & 07777)}};
}

uint32_t LocalAttributes::set_owner(int directory, const std::string& name,
                                    const metadata::EntryImage& image) {
  const metadata::InodeAttributes& saved = image.attributes;
  uint32_t mode = saved.mode ? *saved.mode : (image.is_directory ? 0777U : 0666U) & ~umask_;
  const auto user = id_of(saved.owner, false);
  const auto group = id_of(saved.group, true);
  const auto give = [&](uint32_t owner) {
    return ::fchownat(directory, name.c_str(), owner, group.value_or(kNoLocalId),
                      AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW) == 0;
  };
  const bool is_given = (!user && !group) || give(user.value_or(kNoLocalId));
  if (!is_given || (!user && !saved.owner.empty()) || (!group && !saved.group.empty()))
    left_out_("owners that this machine lacks, or that only root can set, are left out");
  // The rights of the saved group must not pass to another group.
  if (!saved.group.empty() && (!group || (!is_given && !give(kNoLocalId))))
    mode &= 07707U | (mode & 7U) << 3;
  return (is_given && user && group) || image.is_directory ? mode : mode & 01777;
}

// Sets an ACL as an extended attribute, in the layout of <linux/posix_acl_xattr.h>.
bool LocalAttributes::set_acl(int inode, const char* attribute, const metadata::PosixAcl& acl) {
  std::set<std::tuple<uint16_t, uint32_t, uint16_t>> entries;
  for (const metadata::AclEntry& entry : acl.entries)
    if (const auto id = entry.is_named() ? id_of(entry.name, entry.tag == metadata::AclTag::kGroup)
                                         : kNoLocalId)
      entries.emplace(1U << (std::to_underlying(entry.tag) - 1), *id, entry.rights);
  if (entries.size() < acl.entries.size())
    left_out_("ACL entries for users and groups that this machine lacks are left out");
  Encoder value;
  value.u32(2);
  for (const auto& [tag, id, rights] : entries) value.u16(tag).u16(rights).u32(id);
  return acl.empty() || ::fsetxattr(inode, attribute, value.bytes().data(), value.size(), 0) == 0;
}

Result<void> LocalAttributes::apply(int inode, const metadata::EntryImage& image) {
  uint32_t mode = set_owner(inode, "", image);
  const metadata::Protection& protection = image.attributes.protection;
  // Remove inherited or existing ACLs, which could grant more than the saved mode.
  if (image.attributes.mode) {
    ::fremovexattr(inode, "system.posix_acl_access");
    if (image.is_directory) ::fremovexattr(inode, "system.posix_acl_default");
  }
  bool has_all = set_acl(inode, "system.posix_acl_default", protection.default_acl);
  const auto set = [&](const std::string& name, const std::string& value) {
    has_all &= ::fsetxattr(inode, name.c_str(), value.data(), value.size(), 0) == 0;
  };
  for (const metadata::Label& label : image.attributes.labels)
    if (label.kind == metadata::LabelKind::kXattr && !label.name.starts_with("s3."))
      set("user." + label.name, label.value);
  for (const metadata::SecurityAttribute& attribute : protection.security)
    set("security." + attribute.name, attribute.value.value_or(""));
  // If the ACL cannot be set, narrow the mode: the group would get the mask's rights, and denied
  // users those of "other".
  if (!set_acl(inode, "system.posix_acl_access", complete_acl(protection.acl, mode))) {
    has_all = false;
    mode &= ~0070U;
    for (const metadata::AclEntry& entry : protection.acl.entries) mode &= 07770U | entry.rights;
  }
  if (!has_all)
    left_out_("extended attributes and ACLs that this file system refuses are left out");
  // Tolerate file systems that reject modes or times, such as FAT, so that the data is restored.
  const auto unless_refused = [this](int result, std::string_view name) {
    if (result == 0 || (errno != EPERM && errno != ENOTSUP && errno != ENOSYS))
      return checked_call(result, name);
    left_out_("modes and times that this file system refuses are left out");
    return Result<void>();
  };
  TRY_VOID(unless_refused(::fchmod(inode, mode), "its mode"));
  return unless_refused(::futimens(inode, local_times_of(image).data()), "its times");
}

Result<void> LocalAttributes::apply(int directory, const std::string& name,
                                    const metadata::EntryImage& image) {
  const uint32_t mode = set_owner(directory, name, image);
  if (image.type != metadata::FileType::kSymlink)
    TRY_VOID(
        checked_call(::fchmodat(directory, name.c_str(), mode, AT_SYMLINK_NOFOLLOW), "its mode"));
  return checked_call(
      ::utimensat(directory, name.c_str(), local_times_of(image).data(), AT_SYMLINK_NOFOLLOW),
      "its times");
}

}  // namespace dogfs::tool
