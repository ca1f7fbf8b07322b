#include "nodes/gateway/objects/file_source.h"

#include <algorithm>

#include "core/namespace/api/objects/labels.h"
#include "nodes/client/memory_stream.h"

namespace dogfs::nodes {
namespace {

std::unexpected<Error> source_changed() {
  return fail(Code::kUnavailable, "the source was changed meanwhile; send the request again");
}

}  // namespace

void FileSource::expect(std::string bucket, const metadata::ObjectVersion& object) {
  name_ = {{std::move(bucket)}, object.key};
  etag_ = object.etag;
  length_ = object.length;
  was_appending_ = object.appending;
}

Task<Result<Buffer>> FileSource::read(size_t max) {
  constexpr uint64_t kReadAtOnce = 8 * limits::kMiB;
  const auto length = std::min<uint64_t>({max, kReadAtOnce, left_});
  if (length == 0) co_return Buffer();
  if (!opened_) {
    auto opened = co_await client_.open("/", {.file = file_, .customer_key = customer_key_});
    if (!opened)
      co_return opened.error().is(Code::kNotFound) ? source_changed() : fail(opened.error());
    if (!etag_.empty()) {
      CO_TRY(now,
             co_await client_.ask_objects<metadata::ObjectFound>(metadata::ObjectQuery{name_}));
      const auto& object = now.object;
      if (object && object->file == file_) {
        // Appends change the ETag, and no byte of the range.
        const bool is_same = was_appending_
                                 ? metadata::etag_at_length(object->etag, length_) == etag_
                                 : object->etag == etag_ || object->appending;
        if (!is_same) co_return source_changed();
      }
    }
    opened_ = *std::move(opened);
  }
  MemorySink sink;
  const auto read = co_await opened_->read(offset_, length, sink);
  if (!read && !read.error().is(Code::kNotFound)) co_return fail(read.error());
  if (!read || read->bytes != length) co_return source_changed();
  offset_ += length;
  left_ -= length;
  co_return Buffer::take(std::move(sink.bytes));
}

}  // namespace dogfs::nodes
