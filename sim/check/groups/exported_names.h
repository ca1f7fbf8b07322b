#pragma once
// Checks from the directory entries that a metadata export shows one point in time. An export that
// reads two groups at different times loses or doubles a name that moved between them. Pure.

#include <vector>

#include "core/namespace/api/commands.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// Reports kInvariants, once, unless every name leads to a row, no row has two names, and every
// published file has a name.
void check_exported_names(const std::vector<metadata::ImportedRow>& rows, Violations& violations);

}  // namespace dogfs::sim
