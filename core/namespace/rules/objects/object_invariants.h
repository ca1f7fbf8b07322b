#pragma once
// The invariants of versions and pins, which hold at every applied index: a part of
// check_invariants(). A pure scan of all rows.

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Checks object versions and pins; every name must lead to a row. kCorrupt with the first violation
// found:
// - a hidden directory is implicit, holds only versions, and has no visible twin of the same name;
// - each version is a file, and versions and the index of version ids agree;
// - a file that awaits readers is pinned.
Result<> check_object_rows(const Tables& tables);
Result<> check_object_row(const Tables& tables, const key::Parsed& key, std::string_view value);

}  // namespace dogfs::metadata
