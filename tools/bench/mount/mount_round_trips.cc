#include "tools/bench/mount/mount_round_trips.h"

#include <array>
#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>

#include <sys/socket.h>
#include <unistd.h>

#include "tools/bench/data/loopback.h"
#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

Result<uint64_t> mount_counter(const std::string& metrics, const std::string& name) {
  const size_t line = metrics.find('\n' + name + ' ');
  if (line == std::string::npos) return fail(Code::kIo, "the mount's metrics lack {}", name);
  return static_cast<uint64_t>(std::strtod(&metrics[line + 1 + name.size()], nullptr));
}

}  // namespace

Result<MountRoundTrips> round_trips_of_mount(uint16_t port) {
  constexpr std::string_view kScrape =
      "GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  const int socket = connect_on_loopback(port);
  if (socket < 0) return fail_errno(errno, "cannot ask the mount for its metrics");
  ::send(socket, kScrape.data(), kScrape.size(), MSG_NOSIGNAL);
  std::string metrics;
  std::array<char, 4096> piece{};
  for (ssize_t count = 0; (count = ::recv(socket, piece.data(), piece.size(), 0)) > 0;)
    metrics.append(piece.data(), static_cast<size_t>(count));
  ::close(socket);
  TRY(queries, mount_counter(metrics, "dogfs_mount_queries_total"));
  TRY(entries, mount_counter(metrics, "dogfs_mount_entries_total"));
  return MountRoundTrips{queries, entries};
}

}  // namespace dogfs::tool
