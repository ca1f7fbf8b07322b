#pragma once
// Pages, trackers and libraries add query parameters of their own to a URL. These functions say
// which parameters a request may ignore, among those that its operation does not understand. A name
// of S3 counts in any letter case. Deletions and changes of settings ignore nothing. Pure.

#include <string_view>

namespace dogfs::s3 {

// Whether a read of a bucket, or of the list of buckets, may ignore this parameter.
bool bucket_read_ignores(std::string_view name);
bool object_read_ignores(std::string_view name, std::string_view value);
// Uploads never ignore a parameter without a value, because S3 selects operations that way.
bool upload_ignores(std::string_view name, std::string_view value);

}  // namespace dogfs::s3
