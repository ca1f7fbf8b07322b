#include "nodes/gateway/http/transfer_options.h"

#include <algorithm>

namespace dogfs::nodes {

// A put that keeps its block can write it again when servers fail, and can deduplicate it. Any
// other put leaves the second attempt to its client.
PutOptions put_options(const HttpRequest& request, std::optional<uint64_t> size) {
  constexpr uint64_t kAlwaysKept = 2 * limits::kMiB;
  PutOptions options;
  options.size = size;
  options.trace = request.number;
  if (request.memory == nullptr) return options;
  const uint64_t block = std::min(size.value_or(UINT64_MAX), limits::kBlockBytesDefault);
  const bool keeps = block > kAlwaysKept && request.memory->borrow(block);
  options.write_memory = keeps ? block : kAlwaysKept;
  // The next block keeps the link busy while this block is synced and committed.
  if (keeps && size > block && request.memory->borrow(kUploadMemory))
    *options.write_memory += kUploadMemory;
  return options;
}

Task<Result<PutOptions>> copy_options(HttpExchange& exchange, uint64_t size) {
  CO_TRY_VOID(co_await exchange.reserve(std::min(6 * size, kUploadMemory + kDownloadMemory)));
  co_return put_options(exchange.request(), size);
}

// The object's length is unknown, so parse with two lengths: only a suffix range's offset differs.
metadata::WantedBytes wanted_bytes(const http::Headers& headers) {
  const std::string_view header = headers.get("range");
  const auto range = http::parse_range(header, UINT64_MAX).range;
  const auto in_shorter = http::parse_range(header, UINT64_MAX / 2).range;
  if (!range || !in_shorter) return {};
  return {.offset = range->offset,
          .length = range->length,
          .at_end = in_shorter->offset != range->offset};
}

bool revalidates(const http::Headers& headers) {
  return !headers.get("if-none-match").empty() || !headers.get("if-modified-since").empty();
}

GetOptions get_options(const HttpRequest& request, http::ByteRange bytes) {
  return {.offset = bytes.offset, .length = bytes.length, .trace = request.number};
}

}  // namespace dogfs::nodes
