#pragma once
// Conditional requests: ETags and dates (RFC 9110, section 13). Plain functions; the caller
// supplies the validators of the stored version.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/http/headers.h"
#include "core/http/range.h"

namespace dogfs::http {

// RFC 9110, 8.8.3.2. If-Match and If-Range compare strongly, so W/"a" matches nothing there.
enum class EtagComparison : uint8_t { kWeak, kStrong };

// Whether a list such as `"a", W/"b"` or `*` names the ETag, which is given without its quotes.
bool etag_list_matches(std::string_view list, std::string_view tag,
                       EtagComparison comparison = EtagComparison::kWeak);

struct CacheValidators {
  std::string tag;
  int64_t modified = 0;  // modification time in seconds since 1970
};
enum class PreconditionResult : uint8_t { kGoOn, kNotModified, kPreconditionFailed };
// Evaluates If-Match, If-Unmodified-Since, If-None-Match and If-Modified-Since of a read, in the
// order of RFC 9110, 13.2.2. `prefix` stands before each name, as in x-amz-copy-source-if-match.
PreconditionResult evaluate_read_preconditions(const Headers& headers, const CacheValidators& there,
                                               std::string_view prefix = "");

// The bytes that Range asks for; all bytes if If-Range names another version (RFC 9110, 13.1.5).
RangeAnswer requested_range(const Headers& headers, const CacheValidators& there, uint64_t size);

}  // namespace dogfs::http
