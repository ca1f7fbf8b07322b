#pragma once
// Refuses arguments with which a command would succeed at something else than was meant: a place on
// another machine where a path is expected, or an empty value, as an unset variable leaves it.

#include <string>
#include <string_view>

#include "core/base/error.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

// A URL, or [USER@]HOST:PATH as in scp, rsync and rclone. A colon between digits is part of a time.
bool names_other_machine(std::string_view typed);

// Fails with kInvalid for a URL, and for HOST:PATH or an unexpanded ~ unless the first component
// exists locally.
Result<void> check_on_this_machine(const std::string& path);

// Adds the checks to all commands, by the names of their arguments.
void add_argument_checks(CLI::App& command);

}  // namespace dogfs::tool
