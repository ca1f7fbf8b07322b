#pragma once
// Encrypts existing files for `dogfs admin policy --existing`, and prints a report. One thread.
// After a failure the rewritten files stay encrypted, and the next run skips them.

#include <string>

#include "tools/dogfs/session/client_command.h"

namespace dogfs::tool {

// `key_name`: as in nodes::EncryptionOptions. Fails after the report if a file that should have
// been encrypted is not.
Task<Result<void>> encrypt_and_report(Context context, std::string path, std::string key_name);

}  // namespace dogfs::tool
