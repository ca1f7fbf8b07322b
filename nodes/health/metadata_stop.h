#pragma once
// Whether metadata servers may stop: every group keeps its majority and a server with the master
// key, and no last copy of that key is lost. Pure.

#include <set>

#include "core/base/error.h"
#include "core/base/ids.h"

namespace dogfs::nodes {

struct GroupView;

// `group` is from examine_metadata(). kPrecondition, with the reason.
Result<void> check_metadata_stop(const GroupView& group, const std::set<NodeId>& stopping);

}  // namespace dogfs::nodes
