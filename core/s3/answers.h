#pragma once
// The XML that servers of S3 answer, read by who asks them. Other servers write it in their own
// way: only what is needed is looked for. Pure functions.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/percent.h"
#include "core/s3/error.h"

namespace dogfs::s3 {

struct ListedObject {
  std::string key;
  std::string tag;  // without quotes
  uint64_t size = 0;
  std::string version = {};  // empty in a listing of objects
  bool marker = false;
  bool latest = false;
  std::string modified = {};  // as the server wrote it
};
struct ListedPage {
  std::vector<ListedObject> objects;
  http::Query next;  // asks for the next page; empty: it was the last one
};
// Of ListObjectsV2 or ListObjectVersions, asked with encoding-type=url.
Result<ListedPage> read_listing(std::string_view xml);

// Whether an answer to GetBucketVersioning says Enabled or Suspended. Nothing: it is no such
// answer.
std::optional<bool> read_has_versions(std::string_view xml);

// "NoSuchBucket: The specified bucket does not exist"; empty: it is no error of S3.
std::string read_error(std::string_view xml);
// One element of an error document, such as "Code" or "Region"; empty if it is missing.
std::string read_error_field(std::string_view xml, const char* name);

}  // namespace dogfs::s3
