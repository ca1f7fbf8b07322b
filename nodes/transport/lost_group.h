#pragma once
// The errors that a metadata group without a quorum causes. Older clients recognise them by the
// words "metadata group N", with "has no quorum" or "does not answer". Pure.

#include <string>
#include <utility>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/outcome.h"

namespace dogfs::nodes {

inline Error group_lost_error(GroupId group, std::string message) {
  return {Code::kUnavailable, std::move(message), ErrorReason::kGroupLost, group.value};
}

// Whether a server has answered that the request needs a group which it cannot reach.
inline bool reports_lost_group(const Error& error) {
  return is_transient(error) && error.is(ErrorReason::kGroupLost);
}

// Whether reports_lost_group() holds, or the caller has found no leader of a group.
inline bool lacks_group(const Error& error) {
  return reports_lost_group(error) || error.is(ErrorReason::kNoGroupLeader);
}

}  // namespace dogfs::nodes
