// Connections within one machine are not paced. On a machine whose default is not BBR, these tests
// show that the default stays.
#include "net/tcp/pacing.h"

#include <filesystem>
#include <string>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/conformance/connected.h"

#include "tests/doctest.h"

namespace dogfs::conformance {
namespace {

bool has_port_at_either_end(int socket, uint16_t port) {
  for (const auto ask : {&::getsockname, &::getpeername}) {
    sockaddr_in address{};
    socklen_t size = sizeof address;
    if (ask(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0 &&
        address.sin_family == AF_INET && ntohs(address.sin_port) == port)
      return true;
  }
  return false;
}

TEST_CASE("BBR is replaced at both ends of a local connection, and can be restored") {
  const int fresh = ::socket(AF_INET, SOCK_STREAM, 0);
  const std::string usual = net::congestion_control(fresh);
  const std::string unpaced = usual.starts_with("bbr") ? "reno" : usual;
  const std::string replaced = net::avoid_pacing(fresh);
  CHECK_EQ(net::congestion_control(fresh), unpaced);
  net::restore_pacing(fresh, replaced);
  CHECK_EQ(net::congestion_control(fresh), usual);
  ::close(fresh);

  const auto world = make_real_world();
  const Connected pair(*world);
  int sockets = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    const int socket = std::stoi(entry.path().filename().string());
    if (!has_port_at_either_end(socket, pair.listener->address().port)) continue;
    ++sockets;
    CHECK_EQ(net::congestion_control(socket), unpaced);
  }
  CHECK_EQ(sockets, 3);  // including the listening socket
}

}  // namespace
}  // namespace dogfs::conformance
