#pragma once
// Plain loopback sockets for the baseline (null) systems, without any DogFS layer. The caller
// closes the returned sockets.

#include <cstdint>

namespace dogfs::tool {

// A listening TCP socket on a free port, which is put into `port`; -1 and errno when there is none.
int listen_on_loopback(uint16_t& port);
// A connected TCP socket; -1 and errno on failure.
int connect_on_loopback(uint16_t port);

}  // namespace dogfs::tool
