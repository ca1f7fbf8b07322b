#pragma once
// Conditions on what is there already: entity tags and dates (RFC 9110, section 13). Plain
// functions; the caller knows what is there.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/http/headers.h"

namespace dogfs::http {

// Whether a list such as `"a", W/"b"` or `*` names the tag, which is given without its quotes.
bool names_tag(std::string_view list, std::string_view tag);

struct Validators {
  std::string tag;
  int64_t modified = 0;  // seconds
};
enum class Verdict : uint8_t { kGoOn, kNotModified, kPreconditionFailed };
// Of the headers If-Match, If-None-Match, If-Modified-Since and If-Unmodified-Since of who reads;
// in front of each name may stand `prefix`.
Verdict judge_read(const Headers& headers, const Validators& there, std::string_view prefix = "");

}  // namespace dogfs::http
