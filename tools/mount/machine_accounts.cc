#include "tools/mount/machine_accounts.h"

#include <cerrno>
#include <fstream>
#include <sstream>
#include <string_view>

#include <grp.h>
#include <pwd.h>

namespace dogfs::tool {
namespace {

// The buffer limit for account lookups. It is large since a group's record lists all its members.
constexpr size_t kAccountRecordBytesMax = 64 * limits::kMiB;

// `find` is getpwuid_r(3) or a sibling, whose manual lists the errors that mean "not found".
template <class Value, class Record, class Member>
mount::ErrnoResult<std::optional<Value>> look_up_account(auto find, auto key,
                                                         Member Record::* member) {
  for (size_t size = 4 * limits::kKiB;; size *= 4) {
    std::vector<char> strings(size);
    Record record{};
    Record* found = nullptr;
    const int error = find(key, &record, strings.data(), size, &found);
    if (found != nullptr) return Value(record.*member);
    if (error == 0 || error == ENOENT || error == ESRCH || error == EBADF || error == EPERM)
      return std::nullopt;
    if (error != ERANGE || size >= kAccountRecordBytesMax) return std::unexpected(error);
  }
}

}  // namespace

Task<mount::ErrnoResult<std::optional<std::string>>> MachineAccounts::name_of(Kind kind,
                                                                              uint32_t id) {
  return offload(env_.operations(), threads_, 0, [kind, id] {
    return kind == Kind::kUser ? look_up_account<std::string>(::getpwuid_r, id, &passwd::pw_name)
                               : look_up_account<std::string>(::getgrgid_r, id, &group::gr_name);
  });
}

Task<mount::ErrnoResult<std::optional<uint32_t>>> MachineAccounts::id_of(Kind kind,
                                                                         std::string name) {
  return offload(env_.operations(), threads_, 0, [kind, name = std::move(name)] {
    return kind == Kind::kUser
               ? look_up_account<uint32_t>(::getpwnam_r, name.c_str(), &passwd::pw_uid)
               : look_up_account<uint32_t>(::getgrnam_r, name.c_str(), &group::gr_gid);
  });
}

Task<std::vector<uint32_t>> MachineAccounts::groups_of(uint32_t thread) {
  return offload(env_.operations(), threads_, 0, [thread] {
    constexpr std::string_view kHeading = "Groups:";
    std::vector<uint32_t> groups;
    std::ifstream status("/proc/" + std::to_string(thread) + "/status");
    for (std::string line; std::getline(status, line);) {
      if (!line.starts_with(kHeading)) continue;
      std::istringstream ids(line.substr(kHeading.size()));
      for (uint32_t id = 0; ids >> id;) groups.push_back(id);
    }
    return groups;
  });
}

}  // namespace dogfs::tool
