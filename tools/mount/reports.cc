#include "tools/mount/reports.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>
#include <utility>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr int kReportSocket = SOCK_SEQPACKET | SOCK_CLOEXEC;
constexpr size_t kReportBytesMax = 8192;

// The socket is in the abstract namespace, so that no file is left behind.
sockaddr_un supervisor_address(std::string_view device) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string name = "dogfs-mount-" + std::string(device);
  name.copy(&address.sun_path[1], sizeof address.sun_path - 1);
  return address;
}

}  // namespace

Result<ReportChannel> ReportChannel::make() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, kReportSocket, 0, ends.data()) != 0)
    return fail_errno(errno, "cannot make a socket for the mount's processes");
  return ReportChannel{Descriptor(ends[0]), Descriptor(ends[1])};
}

// The datagram is "+" for success, or "-" followed by the error code and message.
void send_report(const Descriptor& socket, const Result<void>& outcome) {
  std::string text = outcome ? "+" : "-";
  if (!outcome) text += static_cast<char>(outcome.error().code) + outcome.error().message;
  ::send(socket.get(), text.data(), std::min(text.size(), kReportBytesMax),
         MSG_NOSIGNAL | MSG_DONTWAIT);
}

Result<void> receive_report(const Descriptor& socket, std::optional<Duration> limit) {
  pollfd readable{.fd = socket.get(), .events = POLLIN, .revents = 0};
  int ready = 0;
  do {
    ready = ::poll(&readable, 1, limit ? static_cast<int>(to_ms(*limit)) : -1);
  } while (ready < 0 && errno == EINTR);
  if (ready == 0) return fail(Code::kDeadline, "the mount's process does not answer");
  std::string text(kReportBytesMax, '\0');
  text.resize(std::max<ssize_t>(::recv(socket.get(), text.data(), text.size(), 0), 0));
  if (text == "+") return {};
  if (text.size() < 2) return fail(Code::kClosed, "the mount's process has ended; see its log");
  return fail(static_cast<Code>(text[1]), "{}", text.substr(2));
}

Descriptor listen_for_unmounts(std::string_view device) {
  Descriptor listener(::socket(AF_UNIX, kReportSocket | SOCK_NONBLOCK, 0));
  const sockaddr_un address = supervisor_address(device);
  if (::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0)
    listener.close();
  return listener;
}

void report_to_unmounts(const Descriptor& listener, const Result<void>& outcome) {
  while (const Descriptor waiting{::accept(listener.get(), nullptr, nullptr)})
    send_report(waiting, outcome);
}

std::optional<SupervisorContact> contact_supervisor(std::string_view device, uid_t owner) {
  Descriptor socket(::socket(AF_UNIX, kReportSocket | SOCK_NONBLOCK, 0));
  const sockaddr_un address = supervisor_address(device);
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 || peer.uid != owner)
    return {};
  return SupervisorContact{std::move(socket), peer.pid};
}

}  // namespace dogfs::tool
