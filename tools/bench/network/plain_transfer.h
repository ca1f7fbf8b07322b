#pragma once
// The baseline of `bench network`: one new TCP connection between the client's host and that of a
// chunk server carries bytes from memory to memory. It has the kernel's default buffers and no TLS.
// Blocks.

#include <cstdint>

#include "tools/bench/network/network_fixture.h"

namespace dogfs::tool {

// Times a plain TCP transfer, from the first packet until the client knows that all bytes arrived.
Result<TransferCost> measure_plain_transfer(NetworkFixture& scene, uint64_t bytes, bool upload);

}  // namespace dogfs::tool
