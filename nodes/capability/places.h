#pragma once
// A canonical encoding of a block's shard locations, which a chunk server needs for a degraded
// read. A capability for part of a block covers their digest, so its holder cannot send the server
// elsewhere.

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
