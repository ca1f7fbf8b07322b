#pragma once
// The question for the members of the root group, which travels as Method::kFindLeader
// (README.md). The answer lists them only if they differ from those that the caller knows.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/buffer.h"
#include "core/env/network.h"
#include "core/rpc/client.h"
#include "nodes/transport/members/known_members.h"

namespace dogfs::nodes {

// A hash of the member list. It is never 0.
uint64_t digest_of_members(const std::vector<Address>& members);

Buffer member_question(const KnownMembers& known);

// Learns from the answer of `server`, if it may be believed. Returns the leader that it names.
std::optional<Address> take_member_answer(const rpc::Client& rpc, const Address& server,
                                          const Buffer& answer, KnownMembers& known);

}  // namespace dogfs::nodes
