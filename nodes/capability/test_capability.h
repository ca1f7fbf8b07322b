#pragma once
// The test capability shows that a chunk server accepts the leader's capabilities, before a user
// finds out. It is signed and checked like any other, for the server's own key, and covers no
// bytes.

#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace dogfs::trust {
class Trust;
}

namespace dogfs::capability {

// On the leader. Empty if the leader cannot sign for that chunk server.
std::string sign_test_capability(trust::Trust& leader, NodeId server);
// On a chunk server.
bool accepts_test_capability(trust::Trust& server, std::string_view capability);

}  // namespace dogfs::capability
