#pragma once
// The encodings used by OpenID Connect: base64url (RFC 7515, section 2), members of JSON objects,
// and forms. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/base/error.h"
#include "core/http/percent.h"

namespace dogfs::oidc {

// Encodes base64url without padding.
std::string to_base64url(std::string_view bytes);
// Accepts only the canonical form that to_base64url() writes.
std::optional<std::string> from_base64url(std::string_view text);

// Parses a JSON object. Fails with kInvalid, with a message that begins with `subject`.
Result<nlohmann::json> read_object(std::string_view text, std::string_view subject);
// Empty if the member is absent or no string.
std::string text_member(const nlohmann::json& object, std::string_view name);
// The strings of an array, or a single string.
std::vector<std::string> string_list_member(const nlohmann::json& object, std::string_view name);

// application/x-www-form-urlencoded, which is also the query of a URL.
std::string form_text(const http::Query& fields);
// Quotes, escapes and shortens untrusted text for use in a message.
std::string quoted_for_message(std::string_view text);

}  // namespace dogfs::oidc
