#include "core/namespace/api/encryption/plain_refusals.h"

#include <algorithm>

#include "core/namespace/api/path.h"

namespace dogfs::metadata {

std::string_view directory_at_level(std::string_view path, uint32_t level) {
  size_t end = 0;
  for (uint32_t names = 1; names < level && end != std::string_view::npos; ++names)
    end = path.find('/', end + 1);
  return path.substr(0, std::max<size_t>(end, 1));
}

std::unexpected<Error> unencrypted_file_error(std::string_view path) {
  return fail(Code::kPrecondition,
              "{} is not encrypted, and would stay so in an encrypted directory; get it, and put "
              "it there",
              shown(path));
}

std::unexpected<Error> unencrypted_put_error(std::string_view path) {
  return fail(Code::kUnsupported, ErrorReason::kNeedsEncryption,
              "{} lies in an encrypted directory, and its bytes came unencrypted; put it again, "
              "with a client of this release or a later one",
              shown(path));
}

bool is_plain_put_refusal(const Error& error) {
  return error.is(Code::kUnsupported) && error.is(ErrorReason::kNeedsEncryption);
}

}  // namespace dogfs::metadata
