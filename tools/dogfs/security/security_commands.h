#pragma once
// `dogfs admin security`, `certificate`, `authority` and `token`; `dogfs login` and `logout`.
// The Output outlives the command line.

#include "tools/dogfs/security/security_steps.h"

namespace dogfs::tool {

// `publish` and `check` may be null.
void add_security_commands(CLI::App& admin, Output& output, PublishUsers publish,
                           CheckRootKey check);
void add_token_commands(CLI::App& admin, Output& output);
void add_login_commands(CLI::App& app, Output& output);

}  // namespace dogfs::tool
