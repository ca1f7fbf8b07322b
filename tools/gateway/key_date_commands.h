#pragma once
// The dates of access keys on the command line: `dogfs admin user key` shows them, and
// `dogfs admin user key expire` changes the expiry. Plain functions.

#include <optional>
#include <string_view>

#include "tools/dogfs/session/client_command.h"

namespace dogfs::tool {

// Parses a lifetime such as "90d" into seconds since 1970; absent for "never". kInvalid.
Result<std::optional<int64_t>> parse_key_expiry(Env& env, std::string_view text);
Task<Result<void>> list_access_keys(Context context);
void add_key_expire_command(CLI::App& keys, Output& output);

}  // namespace dogfs::tool
