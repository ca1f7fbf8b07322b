#include "nodes/gateway/objects/growing_files.h"

#include <utility>

#include "core/namespace/api/objects/labels.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/read/append_tail.h"
#include "nodes/client/read/read_path.h"

namespace dogfs::nodes {

Task<Result<metadata::FileLocation>> locate_growing_file(Client& client, metadata::FileHandle file,
                                                         uint64_t offset, uint64_t length) {
  const ReadPath& reads = client.read_path();
  const auto locate_from = [&](uint64_t first) {
    return locate_with_tail(
        reads.calls, client.put_parts().session,
        {.file = file, .offset = first, .length = length, .reading = metadata::Reading::kPlain},
        reads.options.operation_limit);
  };
  CO_TRY(located, co_await locate_from(offset));
  metadata::FileLocation& location = located.second;
  if (location.more && length == UINT64_MAX) {  // the answer has not reached the open block
    CO_TRY(rest, co_await locate_from(location.length));
    location.length = rest.second.length;
  }
  co_return std::move(location);
}

// Measuring an open block takes more queries, which are valid if the file has only grown meanwhile.
Task<Result<metadata::InodeFound>> inspect_with_tail(Client& client, metadata::InodeQuery query) {
  constexpr int kAttemptsMax = 5;
  CO_TRY(found, co_await client.ask_objects<metadata::InodeFound>(query));
  for (int attempt = 0; found.status.appending; ++attempt) {
    if (attempt == kAttemptsMax)
      co_return fail(Code::kUnavailable, "the file keeps changing; try again");
    auto location = co_await locate_growing_file(client, found.status.file, query.locate->offset);
    if (!location && !location.error().is(Code::kNotFound)) co_return fail(location.error());
    CO_TRY(later, co_await client.ask_objects<metadata::InodeFound>(query));
    if (location && later.status.appending && later.status.contents == found.status.contents) {
      found.status.length = location->length;
      found.location = *std::move(location);
      break;
    }
    found = std::move(later);
  }
  co_return std::move(found);
}

Result<> check_needs_no_end(const metadata::ObjectVersion& object, const http::Headers& request) {
  if (!has_unknown_end(object)) return {};
  for (const char* name :
       {"if-match", "if-none-match", "if-modified-since", "if-unmodified-since", "if-range"})
    if (request.find(name))
      return fail(Code::kUnavailable,
                  "{} cannot be checked: the chunk servers with the end of the file are down; "
                  "start them, or ask without the condition",
                  name);
  return {};
}

std::string content_range_of(const metadata::ObjectVersion& object, http::ByteRange bytes) {
  return fmt::format("bytes {}-{}/{}", bytes.offset, bytes.offset + bytes.length - 1,
                     has_unknown_end(object) ? "*" : std::to_string(object.length));
}

bool has_kept_bytes(const metadata::ObjectVersion& earlier, const metadata::ObjectVersion& later) {
  if (later.file != earlier.file) return false;
  if (has_unknown_end(earlier) || has_unknown_end(later)) return later.changes == earlier.changes;
  if (later.changes == earlier.changes || later.etag == earlier.etag) return true;
  // Appends change only the end of the ETag.
  return (earlier.appending || later.appending) &&
         metadata::etag_at_length(later.etag, earlier.length) == earlier.etag;
}

}  // namespace dogfs::nodes
