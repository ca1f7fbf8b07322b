#include "sim/check/trust/access_attempts.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Credentials are required from trust version 3. chunk-1 has that at 10 s, and version 5 at 20 s.
TrustHistory secured_history() {
  TrustHistory history;
  history.required_since = 3;
  history.confirmations.confirm("chunk-1", 2, Instant(5s));
  history.confirmations.confirm("chunk-1", 3, Instant(10s));
  history.confirmations.confirm("chunk-1", 5, Instant(20s));
  return history;
}

AccessAttempt attempt_at(Duration began, uint64_t since, AttemptOutcome reaction) {
  return {.kind = "ended_key",
          .server = "chunk-1",
          .since = since,
          .began = Instant(began),
          .ended = Instant(began + 1s),
          .reaction = reaction};
}

uint64_t findings(Oracle oracle, TrustHistory history, AccessAttempt access_attempt) {
  history.access_attempts.push_back(std::move(access_attempt));
  Violations violations;
  check_access_attempts(history, violations);
  return violations.count(oracle);
}

TEST_CASE("a server must refuse from the moment that it is known to hold the state") {
  const auto served = [](Duration began, uint64_t since) {
    return findings(Oracle::kRights, secured_history(),
                    attempt_at(began, since, AttemptOutcome::kServed));
  };
  CHECK_EQ(served(6s, 0), 0);
  CHECK_EQ(served(9500ms, 0), 0);
  CHECK_EQ(served(10s, 0), 1);
  CHECK_EQ(served(15s, 5), 0);
  CHECK_EQ(served(25s, 5), 1);
  CHECK_EQ(served(25s, 6), 0);
  CHECK_EQ(
      findings(Oracle::kRights, secured_history(), attempt_at(25s, 5, AttemptOutcome::kDenied)), 0);
}

TEST_CASE("only a lost disk excuses a server, and only until it is confirmed again") {
  TrustHistory history = secured_history();
  history.confirmations.confirm("chunk-1", 4, Instant(22s));  // a late report
  history.confirmations.forget("chunk-2", Instant(23s));
  history.confirmations.forget("chunk-1", Instant(30s));
  history.confirmations.confirm("chunk-1", 5, Instant(40s));
  const auto served = [&history](Duration began) {
    return findings(Oracle::kRights, history, attempt_at(began, 5, AttemptOutcome::kServed));
  };
  CHECK_EQ(served(25s), 1);
  CHECK_EQ(served(29500ms), 0);
  CHECK_EQ(served(35s), 0);
  CHECK_EQ(served(41s), 1);
}

TEST_CASE("an entitled request may fail, but not be denied") {
  for (const AttemptOutcome reaction :
       {AttemptOutcome::kServed, AttemptOutcome::kOther, AttemptOutcome::kDenied}) {
    AccessAttempt access_attempt = attempt_at(25s, 0, reaction);
    access_attempt.entitled = true;
    CHECK_EQ(findings(Oracle::kLockout, secured_history(), access_attempt),
             reaction == AttemptOutcome::kDenied ? 1 : 0);
    CHECK_EQ(findings(Oracle::kRights, secured_history(), access_attempt), 0);
  }
}

TEST_CASE("only refusals that were judged are counted") {
  TrustHistory history = secured_history();
  history.access_attempts = {attempt_at(6s, 0, AttemptOutcome::kDenied),
                             attempt_at(25s, 0, AttemptOutcome::kDenied),
                             attempt_at(25s, 0, AttemptOutcome::kOther)};
  Tally tally;
  count_access_attempts(history, tally);
  CHECK(tally == Tally{{"denied.ended_key", 1}});
}

TEST_CASE("a client that is denied, or never answered by the healed cluster, is locked out") {
  const auto locked_out = [](const std::vector<Code>& codes, Duration began) {
    History history;
    for (const Code code : codes) {
      Operation& operation = history.at(history.begin({}));
      operation.began = operation.ended = Instant(began);
      operation.outcome = Outcome::kRefused;
      operation.code = code;
    }
    Violations violations;
    check_clients_served(history, Instant(50s), violations);
    return violations.count(Oracle::kLockout) > 0;
  };
  std::vector<Code> codes(5, Code::kUnavailable);
  CHECK(locked_out(codes, 51s));
  CHECK_FALSE(locked_out(codes, 49s));
  codes.push_back(Code::kNotFound);
  CHECK_FALSE(locked_out(codes, 51s));
  CHECK(locked_out({Code::kDenied}, 1s));
}

}  // namespace
}  // namespace dogfs::sim
