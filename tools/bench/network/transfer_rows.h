#pragma once
// The cases of `bench network` that move many bytes over the client's link: by commands, through a
// gateway or through a mount, all on the client's host. Every byte that arrives is compared with
// its source. The calls block.

#include <cstdint>
#include <string>

#include "tools/bench/network/network_fixture.h"

namespace dogfs::tool {

struct LinkTransfer {
  enum class ClientInterface : uint8_t { kCommand, kGateway, kMount };

  std::string name;  // the top-level directory to create for the files
  ClientInterface through = ClientInterface::kCommand;
  bool upload = false;
  uint32_t files = 1;  // more than one only with ClientInterface::kCommand
  uint64_t file_bytes = 0;
};

// Measures one transfer. Only a failed setup is an error; a failed transfer is part of the result.
Result<TransferCost> measure_link_transfer(NetworkFixture& scene, const LinkTransfer& transfer);

}  // namespace dogfs::tool
