#pragma once
// Places: all that a chunk server must know of a block to rebuild bytes of it, in canonical bytes.
// A capability for a part covers their digest, so its holder cannot send the server elsewhere.

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/namespace/api/locations.h"

namespace dogfs::capability {

// For a sealed block in shard files. Omits the capabilities and the block's place in a file.
std::string encode_shard_locations(const metadata::LocatedBlock& block);
// Returns kInvalid if the bytes are malformed.
Result<metadata::LocatedBlock> decode_shard_locations(std::string_view bytes);

}  // namespace dogfs::capability
