#pragma once
// Checks the name, the zone and the data directories of a server before it creates anything. A typo
// in these would not stop the server: it would write outside its disks, or form a separate zone.

#include "core/base/error.h"

namespace dogfs::tool {

struct ServerConfig;

enum class ConfigSource : uint8_t { kFlags, kFile };

// kInvalid, naming the flag or key. A directory that exists is accepted under any name. A server
// that already has data keeps its name and zone, and a warning about them is added to
// `config.warnings`.
Result<void> check_server_names(ServerConfig& config, ConfigSource source);

}  // namespace dogfs::tool
