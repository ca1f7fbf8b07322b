#include "nodes/gateway/objects/object_file_source.h"

#include <algorithm>

#include "nodes/client/memory_stream.h"
#include "nodes/gateway/objects/growing_files.h"

namespace dogfs::nodes {
namespace {

std::unexpected<Error> source_changed() {
  return fail(Code::kUnavailable, "the source was changed meanwhile; send the request again");
}

}  // namespace

void ObjectFileSource::expect(std::string bucket, const metadata::ObjectVersion& object) {
  name_ = {{std::move(bucket)}, object.key, object.latest ? "" : object.version};
  expected_ = object;
}

// Whether the file provably still has the expected bytes. A deleted file may have been written
// first, and times prove nothing, since writers can set them.
Task<Result<bool>> ObjectFileSource::has_expected_bytes() {
  if (!expected_) co_return true;
  const metadata::ObjectVersion& expected = *expected_;
  CO_TRY(now, co_await client_.ask_objects<metadata::ObjectFound>(metadata::ObjectQuery{name_}));
  if (now.object && now.object->file == file_) co_return has_kept_bytes(expected, *now.object);
  // Check by id, since a mount can write to an unlinked file. Servers without this query have no
  // mounts.
  const auto found = co_await client_.ask_objects<metadata::InodeFound>(
      metadata::InodeQuery{.inode = {file_, {}}});
  if (!found && !found.error().is(Code::kUnsupported) && !found.error().is(Code::kInvalid))
    co_return fail(found.error());
  if (!found) co_return true;
  co_return found->obstacle == metadata::Obstacle::kNone &&
      found->status.changes == expected.changes;
}

Task<Result<Buffer>> ObjectFileSource::read(size_t max) {
  constexpr uint64_t kReadAtOnce = 8 * limits::kMiB;
  const auto length = std::min<uint64_t>({max, kReadAtOnce, left_});
  if (length == 0) co_return Buffer();
  if (!opened_) {
    auto opened = co_await client_.open("/", {.file = file_, .customer_key = customer_key_});
    if (!opened && !opened.error().is(Code::kNotFound)) co_return fail(opened.error());
    is_outdated_ = !opened;
    if (opened) {
      CO_TRY(is_same, co_await has_expected_bytes());
      is_outdated_ = !is_same;
    }
    if (is_outdated_) co_return source_changed();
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
