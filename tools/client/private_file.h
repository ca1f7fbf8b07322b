#pragma once
// Whether a file that holds a secret is closed to other users. Keeps no state; a file whose ACL
// cannot be read is checked by its mode alone.

#include <filesystem>

namespace dogfs {

// Whether nobody has access but the file's owner, root and the user of this process. systemd hands
// a credential to a service by an ACL; the group bits of `mode` are then only that ACL's mask.
bool is_private_file(const std::filesystem::path& file, std::filesystem::perms mode);

}  // namespace dogfs
