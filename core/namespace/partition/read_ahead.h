#pragma once
// An operation learns of one missing row in each round of a transaction. For an operation that
// names many files, this finds the missing rows of all its files at once.

#include "core/namespace/api/commands.h"

namespace dogfs::metadata {

class Tables;

// Throws one Conflict that lists all rows which the operation needs and the JointView lacks.
void read_ahead(const Tables& view, const Operation& operation);

}  // namespace dogfs::metadata
