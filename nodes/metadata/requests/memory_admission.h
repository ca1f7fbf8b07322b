#pragma once
// Which commands of clients a leader refuses while a member's memory is full. Whatever reads,
// removes, or ends a write that has begun still passes. So does a change in place, unless a
// snapshot would keep the row's old value. Pure.

#include "core/base/error.h"
#include "core/namespace/api/commands.h"

namespace dogfs::metadata {
class Tables;
}

namespace dogfs::nodes {

// kNoSpace if the operation adds to the metadata.
Result<void> check_adds_no_rows(const metadata::Tables& tables,
                                const metadata::Operation& operation);

}  // namespace dogfs::nodes
