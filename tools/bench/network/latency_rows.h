#pragma once
// The rows of `bench network` whose time is that of their round trips. Each function repeats its
// operation behind the client's link and gives the median seconds. The first failure ends it.
// They block.

#include "tools/bench/network/network_fixture.h"

namespace dogfs::tool {

// Times `dogfs stat`, including process start, given the addresses of all metadata servers.
Result<double> time_stat_command(NetworkFixture& scene);
// A connected client puts a new file of 64 KiB, or gets such a file that it has not seen before.
Result<double> time_small_transfer(NetworkFixture& scene, bool upload);

}  // namespace dogfs::tool
