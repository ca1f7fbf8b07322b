#include "nodes/capability/test_capability.h"

#include "core/trust/trust.h"
#include "nodes/capability/capability_guard.h"

namespace dogfs::capability {

std::string sign_test_capability(trust::Trust& leader, NodeId server) {
  const auto* const holder = leader.state().key_of(server);
  const crypto::Mac* const key = leader.capability_key_for(server);
  if (holder == nullptr || key == nullptr) return {};
  Capability test;
  test.epoch = leader.capability_epoch();
  return sign(test, *key, holder->first);
}

bool accepts_test_capability(trust::Trust& server, std::string_view capability) {
  const CapabilityGuard guard(
      &server, {.role = trust::Role::kStranger, .key = server.identity()->proof.key});
  return guard.check(capability, {.operation = Operation::kRead, .shard = {}}).has_value();
}

}  // namespace dogfs::capability
