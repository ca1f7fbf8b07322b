#pragma once
// Which commands of clients a leader refuses while a member's memory is full. Whatever reads,
// frees memory, or ends a write that has begun still passes. Pure.

#include "core/base/error.h"
#include "core/namespace/api/commands.h"

namespace dogfs::nodes {

// kNoSpace if the operation adds to the metadata.
Result<void> check_adds_no_rows(const metadata::Operation& operation);

}  // namespace dogfs::nodes
