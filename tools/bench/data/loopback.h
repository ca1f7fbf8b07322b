#pragma once
// Plain loopback sockets for the baseline (null) systems, without any DogFS layer. The caller
// closes the returned sockets.

#include <cstdint>

namespace dogfs::tool {

// Returns a socket that listens on a free TCP port, and sets `port`. On failure: -1, with errno.
int listen_on_loopback(uint16_t& port);
// A connected TCP socket; -1 and errno on failure.
int connect_on_loopback(uint16_t port);

}  // namespace dogfs::tool
