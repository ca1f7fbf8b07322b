#pragma once
// MasterKeyLocation: where an operator keeps the master key: a file, a command that prints it, or a
// credential of systemd. A value. Reading blocks, and may be done on any thread. No error holds a
// key.

#include <filesystem>
#include <string>

#include "core/base/error.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

inline constexpr const char* kMasterKeyFileHelp =
    "File with the master key of encrypted files [default: systemd's credential master-key]";
inline constexpr const char* kMasterKeyCommandHelp =
    "Shell command that prints the master key, in hexadecimal digits or base64";

struct MasterKeyLocation {
  std::string file;
  std::string command;  // a /bin/sh command that prints the key
  bool empty() const { return file.empty() && command.empty(); }
};

void add_master_key_options(CLI::App& command, MasterKeyLocation& place);

// The given place, or else systemd's credential "master-key", if there is one. kInvalid: both a
// file and a command are given.
Result<MasterKeyLocation> resolve_key_location(MasterKeyLocation place);

// Reads and validates the master keys' text. A key command times out after ten seconds.
Result<std::string> read_master_keys(const MasterKeyLocation& place);

// Generates a master key, prepends it to the file, and returns its fingerprint. Existing keys are
// always kept. A new file is readable only by its owner.
Result<uint64_t> add_master_key(const std::filesystem::path& file);

}  // namespace dogfs::tool
