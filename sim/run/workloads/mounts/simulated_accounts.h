#pragma once
// SimulatedAccounts: the name service of a simulated machine. It knows one user, and takes time to
// answer for that user. Owned by the Kernel.

#include "core/env/env.h"
#include "nodes/mount/requests.h"

namespace dogfs::sim::posix {

class SimulatedAccounts final : public mount::Accounts {
 public:
  static constexpr const char* kUser = "mona";
  static constexpr uint32_t kUserId = 1000;

  explicit SimulatedAccounts(Env& env) : env_(env) {}

  Task<mount::ErrnoResult<std::optional<std::string>>> name_of(Kind kind, uint32_t id) override {
    if (kind != Kind::kUser || id != kUserId) co_return std::nullopt;
    co_await env_.sleep(kLookupTime);
    co_return kUser;
  }
  Task<mount::ErrnoResult<std::optional<uint32_t>>> id_of(Kind kind, std::string name) override {
    if (kind != Kind::kUser || name != kUser) co_return std::nullopt;
    co_await env_.sleep(kLookupTime);
    co_return kUserId;
  }
  Task<std::vector<uint32_t>> groups_of(uint32_t /*thread*/) override {
    co_return std::vector<uint32_t>();
  }

 private:
  static constexpr Duration kLookupTime = 20ms;

  Env& env_;
};

}  // namespace dogfs::sim::posix
