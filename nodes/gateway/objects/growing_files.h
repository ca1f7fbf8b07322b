#pragma once
// Reading a file that is appended to. Appends keep its earlier bytes, but a mount or a truncation
// may change those between a lookup and the read.

#include <cstdint>

#include "nodes/client/client.h"

namespace dogfs::nodes {

// As Client::locate(), with the bytes that the open block has now.
Task<Result<metadata::FileLocation>> locate_growing(Client& client, metadata::FileHandle file,
                                                    uint64_t offset);

}  // namespace dogfs::nodes
