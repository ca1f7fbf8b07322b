#pragma once
// The calls that each kind of caller must be refused. Written from the manual, and on purpose not
// derived from the product's table of methods.

#include <vector>

#include "core/base/random.h"
#include "core/rpc/method.h"

namespace dogfs::sim {

struct ForbiddenCall {
  trust::Role server;
  rpc::Method method;
};
// `caller` is kNobody, kStranger, kUser, kChunk, kMetadata or kGateway.
std::vector<ForbiddenCall> forbidden_calls(trust::Role caller);
ForbiddenCall generate_forbidden_call(Random& random, trust::Role caller);
// A call that a genuine server of this role may make, and an unknown peer may not.
ForbiddenCall generate_privileged_call(Random& random, trust::Role server);

}  // namespace dogfs::sim
