#pragma once
// KnownParameters: the query parameters and headers that an operation understands. S3 tells
// operations apart by a parameter or a header, so a server that ignores an unknown parameter runs
// another operation: DELETE /key?annotation would remove the object. Pure.
//
// Every parameter is checked, and every header that can change what a request means: x-amz-*, and
// in a request that writes also If-Match, If-None-Match, If-Unmodified-Since and Content-Range.
// An x-amz-* parameter counts as a header, because presigned URLs carry headers in their query.
// Names for signing and tracing are always understood. So are other parameters that begin with
// "x-", which S3 reserves for its users. Reads and uploads drop further parameters before this
// check (address/foreign_parameters.h).

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "core/http/headers.h"
#include "core/http/percent.h"

namespace dogfs::s3 {

// Each list has words with a space between them: "name", "prefix-*", or "name=value" for a name
// that is understood with this value only.
struct KnownParameters {
  std::string_view parameters;
  std::array<std::string_view, 6> headers = {};  // lower-case lists, which operations can share
};

struct UnknownName {
  bool header = false;  // true: a header; false: a query parameter
  std::string name;
  std::optional<std::string> value = std::nullopt;  // set if only this value is unsupported
  // For messages, short and in ASCII: "the header x-amz-mfa".
  std::string text() const;
};

bool understands_parameter(const KnownParameters& known, std::string_view name,
                           std::string_view value);
// The first parameter or header of the request that `known` lacks.
std::optional<UnknownName> find_unknown(const KnownParameters& known, std::string_view method,
                                        const http::Query& query, const http::Headers& headers);

}  // namespace dogfs::s3
