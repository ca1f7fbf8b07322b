#pragma once
// The parts that answers of the REST API share: directory entries and times. Plain functions.
// Names that users gave go in as they are: RestCall::answer() escapes them, and replaces bytes that
// are not UTF-8.

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "core/namespace/api/queries.h"

namespace dogfs::nodes::rest {

// {"name", "type", "bytes", "modified", "policy", "encryption"}, perhaps "encryption_key", and
// "was" and "removed" for an entry of the trash.
nlohmann::json entry_json(std::string_view name, const metadata::Attributes& attributes);
// Formats a time as "2026-01-31T08:49:37Z".
std::string time_text(WallTime time);

}  // namespace dogfs::nodes::rest
