#include "net/tcp/pacing.h"

#include <array>
#include <string_view>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace dogfs::net {
namespace {

// Every kernel has Reno, and by default allows it to every user (tcp(7)).
constexpr std::string_view kUnpacedControl = "reno";

bool set_congestion_control(int socket, std::string_view name) {
  return ::setsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, name.data(),
                      static_cast<socklen_t>(name.size())) == 0;
}

}  // namespace

std::string congestion_control(int socket) {
  constexpr socklen_t kNameBytesMax = 16;
  std::array<char, kNameBytesMax + 1> name{};
  socklen_t size = kNameBytesMax;
  ::getsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, name.data(), &size);
  return name.data();
}

std::string avoid_pacing(int socket) {
  std::string name = congestion_control(socket);
  if (!name.starts_with("bbr") || !set_congestion_control(socket, kUnpacedControl)) name.clear();
  return name;
}

// Restores only from Reno: a route may have set another congestion control, which must stay.
void restore_pacing(int socket, const std::string& replaced) {
  if (!replaced.empty() && congestion_control(socket) == kUnpacedControl)
    set_congestion_control(socket, replaced);
}

}  // namespace dogfs::net
