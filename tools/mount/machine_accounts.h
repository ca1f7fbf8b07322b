#pragma once
// MachineAccounts: the users and groups of this machine, as its name service gives them. A lookup
// may wait for a server, so it runs on other threads than the loop that renews the mount's locks.
// Owned by the worker.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/env/compute.h"
#include "nodes/mount/requests.h"

namespace dogfs::tool {

class MachineAccounts final : public mount::Accounts {
 public:
  MachineAccounts(Env& env, Compute& threads) : env_(env), threads_(threads) {}

  Task<mount::ErrnoResult<std::optional<std::string>>> name_of(Kind kind, uint32_t id) override;
  Task<mount::ErrnoResult<std::optional<uint32_t>>> id_of(Kind kind, std::string name) override;
  Task<std::vector<uint32_t>> groups_of(uint32_t thread) override;

 private:
  Env& env_;
  Compute& threads_;
};

}  // namespace dogfs::tool
