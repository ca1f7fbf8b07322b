#pragma once
// An operation learns of one missing row in each round of a transaction. For an operation that
// names many files, this finds the missing rows of all its files at once.

#include "core/namespace/api/commands.h"

namespace dogfs::metadata {

class Tables;

// `view` is the tables of a JointView. Throws one Hindrance that lists all missing rows, if any.
void read_ahead(const Tables& view, const Operation& operation);

}  // namespace dogfs::metadata
