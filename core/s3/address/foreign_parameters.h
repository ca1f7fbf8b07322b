#pragma once
// Pages, trackers and libraries add query parameters of their own to an address. These functions
// say which parameters a request may ignore, among those that its operation does not understand.
// A name of S3 counts in any letter case. Deletions and changes of settings ignore nothing. Pure.

#include <string_view>

namespace dogfs::s3 {

// Also for the list of buckets.
bool bucket_read_ignores(std::string_view name);
bool object_read_ignores(std::string_view name, std::string_view value);
// Never a name without a value: S3 names its operations so, including future operations.
bool upload_ignores(std::string_view name, std::string_view value);

}  // namespace dogfs::s3
