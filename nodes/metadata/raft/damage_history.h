#pragma once
// The file "damage" of a metadata server's data directory: how often damage was found there, and
// the latest reason. It outlasts restarts and the setting aside of the log. It only informs people,
// so a file that cannot be read or written stops nothing.

#include <string>

#include "core/env/env.h"
#include "core/proto/admin_messages.h"

namespace dogfs::nodes {

Task<proto::DamageReport> read_damage_history(Env& env);
// Adds a finding to `history` at once, and then saves the file. One call at a time.
Task<> record_damage(Env& env, proto::DamageReport& history, std::string reason);

}  // namespace dogfs::nodes
