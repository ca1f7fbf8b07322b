#pragma once
// Validates a row from a Raft snapshot, an import or another group before it is stored. Errors are
// kUnsupported and kCorrupt as for decode(), also for a malformed key.

#include <string_view>

#include "core/base/error.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

Result<> check_stored_row(const key::Parsed& key, std::string_view bytes);
Result<> check_stored_row(std::string_view key, std::string_view value);

}  // namespace dogfs::metadata
