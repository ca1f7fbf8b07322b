#pragma once
// Canonical bytes of a Response: the value of a session's result row, from which a repeated request
// is answered. Addresses are left out; StateMachine takes them from the cluster map of the moment.

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/namespace/api/commands.h"

namespace dogfs::metadata {

// `with_reason`: from kStoredReasonsVersion on, an error is stored with its reason.
std::string encode_response(const Response& response, bool with_reason = false);
// kUnsupported for a format this build does not know, kCorrupt for bytes that are no response.
Result<Response> decode_response(std::string_view bytes);

}  // namespace dogfs::metadata
