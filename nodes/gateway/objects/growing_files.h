#pragma once
// Reading a file that is appended to. Appends keep its earlier bytes, but a mount or a truncation
// may change those between a lookup and the read.

#include <cstdint>

#include "nodes/client/client.h"

namespace dogfs::nodes {

// As Client::locate(), with the bytes that the open block has now.
Task<Result<metadata::FileLocation>> locate_growing_file(Client& client, metadata::FileHandle file,
                                                         uint64_t offset);

// The status and the location of a file at one moment, with the bytes of its open block. The query
// must have `locate`. kUnavailable: the file keeps changing.
Task<Result<metadata::InodeFound>> inspect_with_tail(Client& client, metadata::InodeQuery query);

// Whether a later lookup proves that the file still begins with the bytes of the earlier lookup.
bool has_kept_bytes(const metadata::ObjectVersion& earlier, const metadata::ObjectVersion& later);

}  // namespace dogfs::nodes
