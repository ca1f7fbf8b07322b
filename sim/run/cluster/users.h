#pragma once
// Creates users for a run, in the same way as `dogfs admin user`. The calling process must have the
// root key.

#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class Client;
}

namespace dogfs::sim {

// Creates a user with the key Keyring::credentials_of(name) and this access policy (JSON; empty:
// none). May be retried after any failure.
Task<Result<void>> create_user(Env& env, nodes::Client& root, std::string name, std::string policy);
// Gives the user these access policies: in turn directly, by one group, and by a second group. May
// be retried after any failure.
Task<Result<void>> spread_policies(Env& env, nodes::Client& root, std::string name,
                                   std::vector<std::string> policies);
Task<> create_user_with_retries(Env& env, nodes::Client& root, std::string name,
                                std::string policy);

}  // namespace dogfs::sim
