#pragma once
// The options with which the gateway puts and gets for a request. They carry the id of the request
// to the chunk servers, and keep the transfer within the memory that it has reserved
// (memory_budget.h). Plain functions.

#include "core/http/range.h"
#include "nodes/client/client.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

PutOptions put_options(const HttpRequest& request, std::optional<uint64_t> size);
// For a put whose bytes come from another file. Reserves the memory for both. kUnavailable.
Task<Result<PutOptions>> copy_options(HttpExchange& exchange, uint64_t size);
GetOptions get_options(const HttpRequest& request, http::ByteRange bytes);

// The bytes that a download with these headers will probably send.
metadata::WantedBytes wanted_bytes(const http::Headers& headers);
// Whether the request revalidates a cached copy, and so will likely get 304 Not Modified.
bool revalidates(const http::Headers& headers);

}  // namespace dogfs::nodes
