#pragma once
// The kinds of steps by which an operator changes a cluster. After each of them the cluster must
// still admit servers and users (sim/run/runner/admission_watch.h).

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace dogfs::sim {

enum class OperatorStep : uint8_t {
  kMove,  // of a server to a new address
  kNewDisk,
  kMembers,
  kTransfer,  // of leadership
  kDrain,
  kGroups,  // a split or a move
  kSettings,
  kBuild,    // a server gets a newer or an older build
  kUpgrade,  // of the cluster version
  kSecurityMode,
  kRenewal,
  kRevocation,
  kNewAuthority,
  kRetiredAuthority,
  kRootKey,
  kRecovery,
  kImport,
  kRollback,
};

inline constexpr std::string_view kOperatorStepNames[] = {
    "move",     "new_disk",   "members",       "transfer",          "drain",
    "groups",   "settings",   "build",         "upgrade",           "security_mode",
    "renewal",  "revocation", "new_authority", "retired_authority", "root_key",
    "recovery", "import",     "rollback"};
static_assert(std::size(kOperatorStepNames) == static_cast<size_t>(OperatorStep::kRollback) + 1);

inline std::string_view operator_step_name(OperatorStep step) {
  return kOperatorStepNames[static_cast<size_t>(step)];
}

}  // namespace dogfs::sim
