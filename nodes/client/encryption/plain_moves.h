#pragma once
// Finds unencrypted files in a tree that enters an encrypted directory. The metadata leader refuses
// such a move, but cannot walk the tree. So clients find a file to name in the error, and warn
// after a restore or an import. An empty string means no warning.

#include <string>

#include "nodes/client/client.h"

namespace dogfs::nodes {

// Call before Client::rename(). kPrecondition: a plain file would enter another encrypted
// directory. Gives a warning, or an empty text. Other checks of the move are left to rename().
Task<Result<std::string>> check_plain_move(Client& client, std::string from, std::string to);

// After a rename: a warning if it brought plain files into another encrypted directory.
Task<std::string> warning_of_move(Client& client, std::string from, std::string to);

// After a version or a delete marker was removed: a warning if the key's current version is plain,
// and its directory is encrypted.
Task<std::string> warning_of_current_version(Client& client, std::string bucket, std::string key);

// After the import of a namespace: a warning that names a plain file in an encrypted directory.
Task<std::string> warning_of_import(Client& client);

// A warning if the path is, or holds, a plain file in an encrypted directory; else an empty text.
// The warning names no file below the path.
Task<std::string> warning_of_plain_files(Client& client, std::string path);

}  // namespace dogfs::nodes
