#include "tools/mount/machine_accounts.h"

#include <grp.h>
#include <pwd.h>

namespace dogfs::tool {

void MachineAccounts::drop_old_answers() {
  if (env_.now() < kept_until_) return;
  kept_until_ = env_.now() + 1min;
  names_.clear();
  ids_.clear();
}

// No other thread of the worker looks accounts up, so the library's static results are safe.
std::optional<std::string> MachineAccounts::name_of(Kind kind, uint32_t id) {
  drop_old_answers();
  const auto [known, is_new] = names_.try_emplace({kind, id});
  if (!is_new) return known->second;
  if (const passwd* user = kind == Kind::kUser ? ::getpwuid(id) : nullptr)
    known->second = user->pw_name;
  if (const group* team = kind == Kind::kGroup ? ::getgrgid(id) : nullptr)
    known->second = team->gr_name;
  return known->second;
}

std::optional<uint32_t> MachineAccounts::id_of(Kind kind, const std::string& name) {
  drop_old_answers();
  const auto [known, is_new] = ids_.try_emplace({kind, name});
  if (!is_new) return known->second;
  if (const passwd* user = kind == Kind::kUser ? ::getpwnam(name.c_str()) : nullptr)
    known->second = user->pw_uid;
  if (const group* team = kind == Kind::kGroup ? ::getgrnam(name.c_str()) : nullptr)
    known->second = team->gr_gid;
  return known->second;
}

}  // namespace dogfs::tool
