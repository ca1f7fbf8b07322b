#pragma once
// MachineAccounts: the users and groups of this machine, as its name service gives them. Answers
// are kept for a minute, since each lookup may read a file or ask a server. One thread.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/time.h"
#include "core/env/env.h"
#include "nodes/mount/requests.h"

namespace dogfs::tool {

class MachineAccounts final : public mount::Accounts {
 public:
  explicit MachineAccounts(Env& env) : env_(env) {}

  std::optional<std::string> name_of(Kind kind, uint32_t id) override;
  std::optional<uint32_t> id_of(Kind kind, const std::string& name) override;

 private:
  void drop_old_answers();

  Env& env_;
  Instant kept_until_;
  std::map<std::pair<Kind, uint32_t>, std::optional<std::string>> names_;
  std::map<std::pair<Kind, std::string>, std::optional<uint32_t>> ids_;
};

}  // namespace dogfs::tool
