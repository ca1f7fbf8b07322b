#pragma once
// `dogfs admin root-key`, with `replace` and `retire`. The Output outlives the command line.
// A command that was cut off can be repeated.

#include <string>

#include "tools/dogfs/security/security_steps.h"

namespace dogfs::tool {

struct RootKeyOptions {
  std::string cluster;
  std::string root_key;
  std::string file;  // the file of the new root key
  std::string recovery_file;
  std::string data;  // the directory of a metadata server
  bool lost = false;
  bool existing = false;
  bool no_wait = false;
  nodes::SecurityStep step;
};

// Blocks. The new key's file is durable before the cluster hears of the key.
Result<void> replace_root_key(Output& output, const RootKeyOptions& options);

void add_root_key_commands(CLI::App& admin, Output& output);

}  // namespace dogfs::tool
