#pragma once
// Checks a browser's upload form against its policy. The owner signs the policy, so that others may
// upload what it allows and nothing else. Pure. The rules are those of the API reference of Amazon
// S3, "POST Policy".

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/s3/error.h"

namespace dogfs::s3 {

// Fields of a form, by their names in lower case: S3 takes them in any case.
using FormFields = std::map<std::string, std::string>;
// The value of a field; "" if the form lacks it.
std::string_view field(const FormFields& fields, std::string_view name);

// The limit for the names and values of all fields together.
inline constexpr size_t kFormFieldsBytesMax = size_t{64} * 1024;

// Replaces each ${filename} in the fields. kMaxPostPreDataLengthExceeded if they grow too large.
Result<> expand_filename(FormFields& fields, std::string_view filename);

// How many bytes the file may have.
struct FormBounds {
  uint64_t least = 0;
  uint64_t most = UINT64_MAX;
};
// Refuses a policy that cannot be read, or that does not allow these fields at `now` (seconds).
// `fields` has the bucket, and has passed expand_filename(). The policy is in base64.
Result<FormBounds> check_form(const FormFields& fields, std::string_view policy, int64_t now,
                              std::string_view filename = {});

}  // namespace dogfs::s3
