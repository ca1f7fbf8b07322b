#include "sim/check/trust/access_attempts.h"

#include <algorithm>

namespace dogfs::sim {

void Confirmations::confirm(const std::string& server, uint64_t version, Instant now) {
  auto& changes = changes_[server];
  if (changes.empty() || changes.back().second < version) changes.emplace_back(now, version);
}

void Confirmations::forget(const std::string& server, Instant now) {
  changes_[server].emplace_back(now, 0);
}

uint64_t Confirmations::held(const std::string& server, Instant from, Instant until) const {
  const auto found = changes_.find(server);
  if (found == changes_.end()) return 0;
  uint64_t lowest = 0;
  for (const auto& [when, version] : found->second)
    if (when <= until) lowest = when <= from ? version : std::min(lowest, version);
  return lowest;
}

bool TrustHistory::must_be_refused(const AccessAttempt& access_attempt) const {
  if (access_attempt.in_any_mode) return true;
  return !access_attempt.entitled && required_since > 0 &&
         confirmations.held(access_attempt.server, access_attempt.began, access_attempt.ended) >=
             std::max(required_since, access_attempt.since);
}

void check_access_attempts(const TrustHistory& history, Violations& violations) {
  for (const AccessAttempt& access_attempt : history.access_attempts) {
    const std::string where = access_attempt.server.empty() ? "" : " at " + access_attempt.server;
    if (access_attempt.reaction == AttemptOutcome::kServed &&
        history.must_be_refused(access_attempt))
      violations.add({.oracle = Oracle::kRights, .when = access_attempt.ended},
                     "{}: {} was allowed{}", access_attempt.kind, access_attempt.act, where);
    if (access_attempt.reaction == AttemptOutcome::kDenied && access_attempt.entitled)
      violations.add({.oracle = Oracle::kLockout, .when = access_attempt.ended},
                     "{}: {} was denied{}: {}", access_attempt.kind, access_attempt.act, where,
                     access_attempt.said);
  }
}

void count_access_attempts(const TrustHistory& history, Tally& tally) {
  for (const AccessAttempt& access_attempt : history.access_attempts) {
    if (access_attempt.reaction == AttemptOutcome::kDenied &&
        history.must_be_refused(access_attempt))
      ++tally["denied." + access_attempt.kind];
    if (access_attempt.reaction == AttemptOutcome::kServed && access_attempt.entitled)
      ++tally["admitted." + access_attempt.kind];
  }
}

void check_clients_served(const History& history, Instant healed, Violations& violations) {
  constexpr uint64_t kUnansweredMax = 3;
  struct Asked {
    uint64_t operations = 0;
    bool answered = false;
    Instant too_often_at;
  };
  std::map<uint32_t, Asked> clients;
  for (const Operation& operation : history.operations()) {
    if (operation.code == Code::kDenied)
      violations.add({.oracle = Oracle::kLockout, .when = operation.ended},
                     "a client with the right was denied: {}", describe(operation));
    if (operation.began < healed || operation.outcome == Outcome::kPending) continue;
    Asked& asked = clients[operation.client];
    if (++asked.operations == kUnansweredMax + 1) asked.too_often_at = operation.ended;
    asked.answered |=
        operation.outcome != Outcome::kUnknown && operation.code != Code::kUnavailable;
  }
  for (const auto& [client, asked] : clients)
    if (!asked.answered && asked.operations > kUnansweredMax)
      violations.add({.oracle = Oracle::kLockout, .when = asked.too_often_at},
                     "client {} asked the healed cluster {} times in vain", client,
                     asked.operations);
}

}  // namespace dogfs::sim
