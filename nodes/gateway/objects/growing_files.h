#pragma once
// Reading a file that is appended to. Appends keep its earlier bytes, but a mount or a truncation
// may change those between a lookup and the read.

#include <cstdint>
#include <string>

#include "core/http/headers.h"
#include "core/http/range.h"
#include "nodes/client/client.h"

namespace dogfs::nodes {

// As Client::locate(), with the bytes that the open block has now.
Task<Result<metadata::FileLocation>> locate_growing_file(Client& client, metadata::FileHandle file,
                                                         uint64_t offset,
                                                         uint64_t length = UINT64_MAX);

// The status and the location of a file at one moment, with the bytes of its open block. The query
// must have `locate`. kUnavailable: the file keeps changing.
Task<Result<metadata::InodeFound>> inspect_with_tail(Client& client, metadata::InodeQuery query);

// A range before an unknown end (append_tail.h) is served without an ETag. kUnavailable: the
// request has a condition, which needs the ETag or the time of the last append.
Result<> check_needs_no_end(const metadata::ObjectVersion& object, const http::Headers& request);
// The value of Content-Range. An unknown length is "*" (RFC 9110, 14.4).
std::string content_range_of(const metadata::ObjectVersion& object, http::ByteRange bytes);

// Whether a later lookup proves that the file still begins with the bytes of the earlier lookup.
bool has_kept_bytes(const metadata::ObjectVersion& earlier, const metadata::ObjectVersion& later);

}  // namespace dogfs::nodes
