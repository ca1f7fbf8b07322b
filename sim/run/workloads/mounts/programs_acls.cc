// Programs: files with ACLs, capabilities and names outside UTF-8. Root prepares each file, which
// then never changes, so every mount has to show exactly the model's state.

#include <cerrno>

#include "sim/run/workloads/mounts/programs.h"
#include "sim/run/workloads/mounts/simulated_accounts.h"

namespace dogfs::sim::posix {
namespace {

constexpr const char* kAccessAclXattr = "system.posix_acl_access";
constexpr const char* kDefaultAclXattr = "system.posix_acl_default";
constexpr const char* kCapabilityXattr = "security.capability";
constexpr const char* kGuardedName = "caf\xe9 100%";
constexpr size_t kGuardedFilesMax = 12;

AclModel random_acl(Random& random) {
  const auto rights = [&random] { return static_cast<uint32_t>(random.below(8)); };
  const uint32_t user = SimulatedAccounts::kUserId + (random.chance(1, 4) ? 1 : 0);
  return {user, rights(), rights(), rights(), rights(), rights()};
}

// Empty if the attribute is missing.
SystemCall<std::string> xattr_or_empty(Kernel& kernel, Node node, const char* name) {
  auto value = co_await kernel.file_system().get_xattr(node->number, name);
  if (!value && value.error() == ENODATA) co_return std::string();
  co_return value;
}

}  // namespace

SystemCall<> Programs::use_acls() {
  if (!traits_.is_users && record_.guarded.size() < kGuardedFilesMax) {
    const auto made = co_await make_guarded();
    if (!made && (made.error() != EOPNOTSUPP || record_.keeps_acls)) co_return made;
  }
  if (record_.guarded.empty()) co_return mount::ErrnoResult<>();
  co_return co_await check_guarded(any_of(record_.guarded, random_));
}

SystemCall<> Programs::make_guarded() {
  mount::FileSystem& files = kernel_.file_system();
  AclDirectory made{{std::string(random_.chance(1, 2) ? kPlainBucket : kVersionedBucket),
                     "guarded-\xff" + std::to_string(record_.next_number())}};
  CO_TRY(bucket, co_await kernel_.look_up(kernel_.root(), made.bucket));
  CO_TRY(directory, co_await kernel_.make(bucket, made.name, {.is_directory = true, .mode = 0755}));
  const AclModel inherited = random_acl(random_);
  CO_TRY_VOID(co_await files.set_xattr(directory->number, kDefaultAclXattr, inherited.xattr(), {}));
  const auto bits = static_cast<uint32_t>(random_.below(01000));
  CO_TRY(entry,
         co_await files.make({.umask = 027}, directory->number, kGuardedName, {.mode = bits}));
  files.forget(entry.node, 1);
  made.acl = inherited.of_new_file(bits);
  made.inode = entry.stat.inode;

  CO_TRY(node, co_await kernel_.look_up(directory, kGuardedName));
  if (random_.chance(1, 2)) {
    // A caller outside the file's group clears the set-group-ID bit by setting an ACL.
    mount::Caller caller;
    if (random_.chance(2, 3)) {
      CO_TRY_VOID(co_await kernel_.set_stat(node, {.mode = 02000 | made.acl.mode()}));
      caller = {.uid = SimulatedAccounts::kUserId, .gid = SimulatedAccounts::kUserId};
    }
    made.acl = random_acl(random_);
    CO_TRY_VOID(
        co_await files.set_xattr(node->number, kAccessAclXattr, made.acl.xattr(), {}, caller));
    CO_TRY(stat, co_await files.stat(node->number));
    if (stat.mode != made.acl.mode())
      record_.violations.add(Oracle::kPosixModel, "on mount {} an ACL gives file {} the mode {:o}",
                             traits_.mount, made.inode, stat.mode);
  }
  if (random_.chance(1, 3)) {
    made.acl = made.acl.after_chmod(static_cast<uint32_t>(random_.below(01000)));
    CO_TRY_VOID(co_await kernel_.set_stat(node, {.mode = made.acl.mode()}));
  }
  made.capability = std::to_string(record_.next_number());
  CO_TRY_VOID(co_await files.set_xattr(node->number, kCapabilityXattr, made.capability, false));
  if (random_.chance(1, 2)) {
    CO_TRY_VOID(co_await kernel_.set_stat(node, {.length = 1}));
    made.capability.clear();
  }
  record_.guarded.push_back(std::move(made));
  co_return mount::ErrnoResult<>();
}

SystemCall<> Programs::check_guarded(AclDirectory file) {
  const auto expect = [&](bool holds, Oracle oracle, std::string_view fault) {
    if (!holds)
      record_.violations.add(oracle, "on mount {} the guarded file {} {}", traits_.mount,
                             file.inode, fault);
  };
  CO_TRY(directory, co_await find(file));
  CO_TRY(names, co_await kernel_.list(directory));
  expect(names.size() == 1 && names.contains(kGuardedName), Oracle::kPosixModel,
         "has another name");
  CO_TRY(node, co_await kernel_.look_up(directory, kGuardedName));
  CO_TRY(stat, co_await kernel_.file_system().stat(node->number));
  expect(stat.inode == file.inode && stat.inode >> 53 == 0, Oracle::kPosixModel,
         "has a wrong inode number");
  CO_TRY(acl, co_await xattr_or_empty(kernel_, node, kAccessAclXattr));
  expect(acl == file.acl.xattr() && stat.mode == file.acl.mode(), Oracle::kPosixModel,
         "has a wrong ACL or mode");
  CO_TRY(capability, co_await xattr_or_empty(kernel_, node, kCapabilityXattr));
  expect(capability == file.capability, Oracle::kPosixModel, "has a wrong capability");
  count("mount_acls_read");
  if (!traits_.is_users) co_return mount::ErrnoResult<>();

  for (const uint32_t right : {4, 2}) {
    const auto opened = co_await kernel_.open(
        directory, kGuardedName, {traits_.process, {.reads = right == 4, .writes = right == 2}});
    if (!opened && opened.error() != EACCES) co_return std::unexpected(opened.error());
    expect(opened.has_value() == ((file.acl.rights_of(SimulatedAccounts::kUserId) & right) != 0),
           Oracle::kRights, opened ? "opens against its ACL" : "does not open despite its ACL");
    if (opened) CO_TRY_VOID(co_await kernel_.close(*opened));
  }
  const auto removed =
      co_await kernel_.file_system().set_xattr(node->number, kAccessAclXattr, {}, {});
  expect(!removed, Oracle::kRights, "lost its ACL to a user who does not own it");
  count("mount_acls_enforced");
  co_return mount::ErrnoResult<>();
}

}  // namespace dogfs::sim::posix
