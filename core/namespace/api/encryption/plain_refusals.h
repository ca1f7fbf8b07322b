#pragma once
// The refusals that keep plain bytes out of an encrypted directory, which servers give and clients
// recognise. Pure.

#include <cstdint>
#include <string_view>

#include "core/base/error.h"

namespace dogfs::metadata {

// The answer to a put of plain bytes into an encrypted directory: kUnsupported. A client that can
// encrypt then asks for the directory's key.
std::unexpected<Error> unencrypted_put_error(std::string_view path);
bool is_plain_put_refusal(const Error& error);

// The prefix of `path` that names the directory at `level`. The root is level 1 (LayoutLevels).
std::string_view directory_at_level(std::string_view path, uint32_t level);

// The answer to a copy or move of a plain file into an encrypted directory: kPrecondition.
std::unexpected<Error> unencrypted_file_error(std::string_view path);

}  // namespace dogfs::metadata
