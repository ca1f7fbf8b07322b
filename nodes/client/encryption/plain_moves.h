#pragma once
// Plain files in trees that enter an encrypted directory. A log entry cannot walk a tree, so
// commands and gateways look before a move, and after a restore from the trash.

#include <string>

#include "nodes/client/client.h"

namespace dogfs::nodes {

// Before Client::rename(). kPrecondition: a plain file would enter another encrypted directory.
// Gives a warning, or an empty text. Other obstacles of the move are left to rename().
Task<Result<std::string>> check_plain_move(Client& client, std::string from, std::string to);

// A warning if the path is, or holds, a plain file in an encrypted directory; else an empty text.
// The warning names no file below the path.
Task<std::string> warning_of_plain_files(Client& client, std::string path);

}  // namespace dogfs::nodes
