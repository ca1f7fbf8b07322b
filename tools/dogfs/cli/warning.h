#pragma once
// warn(): tells the user about a probable mistake that does not stop the command.
// Stateless; a warning that cannot be written is dropped.

#include <string_view>

namespace dogfs::tool {

// Writes "dogfs: warning: TEXT" to standard error, also with --json. The exit code is not affected.
void warn(std::string_view text);

}  // namespace dogfs::tool
