#pragma once
// The cases of `bench network` that are dominated by round trips. Each function repeats its
// operation over the client's link and gives the median seconds. The first failure ends the
// measurement. All calls block.

#include "tools/bench/network/network_fixture.h"

namespace dogfs::tool {

// Times `dogfs stat`, including process start, given the addresses of all metadata servers.
Result<double> time_stat_command(NetworkFixture& scene);
// Times the put or the uncached get of a 64 KiB file, by a client that is already connected.
Result<double> time_small_transfer(NetworkFixture& scene, bool upload);

}  // namespace dogfs::tool
