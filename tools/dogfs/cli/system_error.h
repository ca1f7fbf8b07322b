#pragma once
// Converts an errno to an Error: the one place where an errno becomes a Code, and so an exit code.
// Save errno at once, before another call replaces it. The message is the subject, followed by the
// system's own text.

#include <string_view>

#include "core/base/error.h"

namespace dogfs::tool {

// Returns an error such as "WHAT: No such file or directory", with the Code for this errno.
std::unexpected<Error> fail_errno(int error, std::string_view what);

}  // namespace dogfs::tool
