#pragma once
// The rows of `bench network` that move many bytes over the client's link: by commands, through a
// gateway or through a mount, all on the client's host. Every byte that arrives is compared with
// its source. Blocks.

#include <cstdint>
#include <string>

#include "tools/bench/network/network_fixture.h"

namespace dogfs::tool {

struct LinkTransfer {
  enum class ClientInterface : uint8_t { kCommand, kGateway, kMount };

  std::string name;  // of a new top-level directory
  ClientInterface through = ClientInterface::kCommand;
  bool upload = false;
  uint32_t files = 1;  // more than one only with ClientInterface::kCommand
  uint64_t file_bytes = 0;
};

// A failure of the transfer is part of the result. An error means that it could not be prepared.
Result<TransferCost> measure_link_transfer(NetworkFixture& scene, const LinkTransfer& transfer);

}  // namespace dogfs::tool
