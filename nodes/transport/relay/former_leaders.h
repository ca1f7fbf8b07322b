#pragma once
// Requests for state that a leader keeps in memory for its caller, such as the frozen rows of an
// export. That server goes on answering after it has handed its group over. Its successor says
// kNotFound, and then the other servers are asked.

#include <optional>
#include <vector>

#include "nodes/transport/metadata_calls.h"

namespace dogfs::nodes {

// It must be safe to repeat.
struct HeldStateRequest {
  rpc::Method method{};
  Buffer message;
  Duration limit{};
  GroupId group = kRootGroup;
  std::vector<Address> servers;  // that may have led the group
};

// Returns the answer's body; errors as of MetadataCalls::ask. `holder` is the former leader that
// answered the caller's last request, if any. It is asked first.
Task<Result<Buffer>> ask_leader_or_former(MetadataCalls& calls, HeldStateRequest request,
                                          std::optional<Address>& holder);

}  // namespace dogfs::nodes
