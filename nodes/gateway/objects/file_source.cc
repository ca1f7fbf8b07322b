#include "nodes/gateway/objects/file_source.h"

#include <algorithm>

#include "nodes/client/memory_stream.h"

namespace dogfs::nodes {

Task<Result<Buffer>> FileSource::read(size_t max) {
  constexpr uint64_t kReadAtOnce = 8 * limits::kMiB;
  const auto length = std::min<uint64_t>({max, kReadAtOnce, left_});
  if (length == 0) co_return Buffer();
  MemorySink sink;
  GetOptions options;
  options.offset = offset_;
  options.length = length;
  options.file = file_;
  options.customer_key = customer_key_;
  const auto read = co_await client_.get("/", sink, std::move(options));
  if (!read && !read.error().is(Code::kNotFound)) co_return fail(read.error());
  if (!read || read->bytes != length)
    co_return fail(Code::kUnavailable, "the source was changed meanwhile; send the request again");
  offset_ += length;
  left_ -= length;
  co_return Buffer::take(std::move(sink.bytes));
}

}  // namespace dogfs::nodes
