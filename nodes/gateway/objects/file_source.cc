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
  changes_ = object.changes;
  modified_ = object.modified;
  was_appending_ = object.appending;
}

Task<Result<bool>> FileSource::has_expected_bytes() {
  CO_TRY(now, co_await client_.ask_objects<metadata::ObjectFound>(metadata::ObjectQuery{name_}));
  if (const auto& object = now.object; object && object->file == file_) {
    // Appends change the ETag, and no byte of the range.
    if (was_appending_) co_return metadata::etag_at_length(object->etag, length_) == etag_;
    co_return object->etag == etag_ || object->appending;
  }
  if (was_appending_) co_return true;
  // A mount can write to a file that has lost its name. Servers without this query have no mounts.
  const auto found = co_await client_.ask_objects<metadata::InodeFound>(
      metadata::InodeQuery{.inode = {file_, {}}});
  if (!found && !found.error().is(Code::kUnsupported) && !found.error().is(Code::kInvalid))
    co_return fail(found.error());
  if (!found || found->obstacle != metadata::Obstacle::kNone) co_return true;
  // `changes` also counts new labels, which keep the time and the length.
  const metadata::InodeStatus& status = found->status;
  co_return status.changes == changes_ ||
      (status.modified == modified_ && status.length == length_);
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
      CO_TRY(is_same, co_await has_expected_bytes());
      if (!is_same) co_return source_changed();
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
