#pragma once
// Notifies the service manager (systemd, Type=notify), as sd_notify(3) does: one datagram to the
// socket that NOTIFY_SOCKET names. Without a manager nothing happens.

#include <string_view>

namespace dogfs::tool {

// "READY=1", "STOPPING=1", "STATUS=..."; several are separated by line feeds.
void notify_service_manager(std::string_view state);

}  // namespace dogfs::tool
