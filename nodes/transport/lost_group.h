#pragma once
// The errors that a metadata group without a quorum causes. Older clients recognise them by the
// words "metadata group N", with "has no quorum" or "does not answer". Pure.

#include <string>
#include <utility>

#include "core/base/error.h"
#include "core/base/ids.h"

namespace dogfs::nodes {

inline Error group_lost(GroupId group, std::string message) {
  return {Code::kUnavailable, std::move(message), Reason::kGroupLost, group.value};
}

// Whether a server has answered that the request needs a group which it cannot reach.
inline bool blames_group(const Error& error) {
  return (error.is(Code::kUnavailable) || error.is(Code::kUnknown)) && error.is(Reason::kGroupLost);
}

// Whether blames_group() holds, or the caller has found no leader of a group.
inline bool lacks_group(const Error& error) {
  return blames_group(error) || error.is(Reason::kNoGroupLeader);
}

}  // namespace dogfs::nodes
