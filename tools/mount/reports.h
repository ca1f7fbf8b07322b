#pragma once
// Reports: success or error messages between the processes of a mount. The worker tells the
// supervisor that it serves, the supervisor tells `dogfs mount`, and at the end `dogfs unmount`. A
// report is one datagram on a local socket.

#include <optional>
#include <string_view>

#include <sys/types.h>

#include "core/base/error.h"
#include "core/base/time.h"
#include "tools/mount/descriptor.h"

namespace dogfs::tool {

struct ReportChannel {
  static Result<ReportChannel> make();

  Descriptor sender;
  Descriptor receiver;
};

// Never waits. A report that nobody receives is dropped.
void send_report(const Descriptor& socket, const Result<void>& outcome);
// kClosed: the sender has ended without a report. kDeadline: none came within the limit.
Result<void> receive_report(const Descriptor& socket, std::optional<Duration> limit = {});

// Opens the socket at which `dogfs unmount` awaits the result, named after the mount's device
// number. Returns no descriptor if another process has taken the name.
Descriptor listen_for_unmounts(std::string_view device);
// Sends the mount's final result to every waiting `dogfs unmount`.
void report_to_unmounts(const Descriptor& listener, const Result<void>& outcome);

struct SupervisorContact {
  Descriptor socket;
  pid_t process = 0;  // the supervisor's pid; 0 if it is in another pid namespace
};
// Returns nothing if no supervisor of that user listens.
std::optional<SupervisorContact> contact_supervisor(std::string_view device, uid_t owner);

}  // namespace dogfs::tool
