#pragma once
// The parts that routes share when they give out a file: its bytes, a link to it, or its shards.
// Plain functions. The call outlives their results, because a ReadableFile's request refers to it
// for each new decision.

#include <optional>
#include <string>
#include <string_view>

#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

struct ReadableFile {
  metadata::ObjectVersion file;  // has no key or version outside buckets
  ObjectRequest request;         // the request that found the file; no bucket outside buckets
};
// The file at a path, or a version of it, if the caller may read it. kNotFound, kDenied;
// kPrecondition: it is a directory.
Task<Result<ReadableFile>> find_readable(RestCall& call, std::string path, std::string version,
                                         std::optional<metadata::WantedBytes> wanted = {});

// Makes a browser save the response as `name`, so stored bytes never run as a page of this site.
void set_attachment_headers(std::string_view name, http::Headers& headers);

// kInvalid: only S3 can read the file, with a customer key.
Result<void> check_needs_no_key(const metadata::ObjectVersion& file, std::string_view name);

}  // namespace dogfs::nodes::rest
