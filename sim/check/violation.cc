#include "sim/check/violation.h"

#include "core/base/check.h"

namespace dogfs::sim {

std::string_view oracle_name(Oracle oracle) {
  switch (oracle) {
    case Oracle::kElectionSafety: return "election_safety";
    case Oracle::kLogMatching: return "log_matching";
    case Oracle::kLeaderCompleteness: return "leader_completeness";
    case Oracle::kCommittedLedger: return "committed_ledger";
    case Oracle::kVotes: return "votes";
    case Oracle::kMatchIndex: return "match_index";
    case Oracle::kLease: return "lease";
    case Oracle::kStateDigest: return "state_digest";
    case Oracle::kLinearizability: return "linearizability";
    case Oracle::kLinearizationSearch: return "linearization_search";
    case Oracle::kS3Model: return "s3_model";
    case Oracle::kExactlyOnce: return "exactly_once";
    case Oracle::kDurability: return "durability";
    case Oracle::kWrongBytes: return "wrong_bytes";
    case Oracle::kSecrecy: return "secrecy";
    case Oracle::kScrub: return "scrub";
    case Oracle::kVerdict: return "verdict";
    case Oracle::kInvariants: return "invariants";
    case Oracle::kPersistence: return "persistence";
    case Oracle::kQuorumIntersection: return "quorum_intersection";
    case Oracle::kSpace: return "space";
    case Oracle::kExpiry: return "expiry";
    case Oracle::kIdentity: return "identity";
    case Oracle::kRedundancy: return "redundancy";
    case Oracle::kStatus: return "status";
    case Oracle::kRepairBound: return "repair_bound";
    case Oracle::kRollback: return "rollback";
    case Oracle::kRights: return "rights";
    case Oracle::kLockout: return "lockout";
    case Oracle::kLiveness: return "liveness";
    case Oracle::kSituation: return "situation";
    case Oracle::kDeterminism: return "determinism";
    case Oracle::kCrash: return "crash";
    case Oracle::kCanary: return "canary";
  }
  UNREACHABLE("oracle {}", static_cast<int>(oracle));
}

std::string describe(const Violation& violation) {
  std::string text(oracle_name(violation.oracle));
  if (!violation.expectation.empty())
    text = fmt::format("expect.{} ({})", violation.expectation, text);
  if (!violation.limit.empty()) text += ", limit " + violation.limit;
  if (violation.when) {
    const int64_t us = violation.when->time_since_epoch() / 1us;
    text += fmt::format(", at {}.{:06} s", us / 1'000'000, us % 1'000'000);
  }
  return text + ": " + violation.text;
}

std::string limit_text(Duration limit) {
  if (limit % 1s == 0s) return fmt::format("{}s", limit / 1s);
  if (limit % 1ms == 0s) return fmt::format("{}ms", limit / 1ms);
  return fmt::format("{}us", limit / 1us);
}

void Violations::keep(Violation violation) {
  if (violation.when == kNever) violation.when.reset();  // of an operation that never ended
  if (!violation.when && now_) violation.when = now_();
  kept_.push_back(std::move(violation));
}

}  // namespace dogfs::sim
