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
  std::string command;  // for /bin/sh
  bool empty() const { return file.empty() && command.empty(); }
};

void add_master_key_options(CLI::App& command, MasterKeyLocation& place);

// The given place, or else systemd's credential "master-key", if there is one. kInvalid: both a
// file and a command are given.
Result<MasterKeyLocation> resolve_key_location(MasterKeyLocation place);

// The text for encryption::MasterKeys, checked. A command has ten seconds.
Result<std::string> read_master_keys(const MasterKeyLocation& place);

// Puts a new key before those that the file has, or makes the file for its owner alone. Gives the
// key's fingerprint. No key that the file had is ever lost.
Result<uint64_t> add_master_key(const std::filesystem::path& file);

}  // namespace dogfs::tool
