// Tests the oracle of single sign-on, on hand-made requests.
#include "sim/check/s3/sign_on_oracle.h"

#include <utility>
#include <vector>

#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// The request runs for a second. The group of the leaving users is removed from second 10 to 11.
Violations judge_sign_on(SignOnRequest request, Duration began, bool admitted) {
  request.began = Instant(began);
  request.ended = request.began + 1s;
  request.admitted = admitted;
  Violations violations;
  check_sign_ons({{request}, Instant(10s), Instant(11s)}, violations);
  return violations;
}

TEST_CASE("a flawed token, or a request beyond its session policy, must be refused") {
  const std::vector<std::pair<SignOnRequest, const char*>> forbidden{
      {{.flaw = TokenFlaw::kAudience}, "another audience"},
      {{.flaw = TokenFlaw::kIssuer}, "another issuer"},
      {{.flaw = TokenFlaw::kExpired}, "the token has expired"},
      {{.flaw = TokenFlaw::kSignature}, "another key"},
      {{.flaw = TokenFlaw::kNoGroup}, "no group"},
      {{.beyond_policy = true}, "session policy"}};
  for (const auto& [request, words] : forbidden) {
    CHECK(judge_sign_on(request, 1s, false).empty());
    check_sole_report(judge_sign_on(request, 1s, true), Oracle::kRights, words);
  }
}

TEST_CASE("a right to sign on holds until it ends, and no longer") {
  const std::vector<std::pair<SignOnRequest, const char*>> ending{
      {{.ends = Instant(10s)}, "the credentials have expired"},
      {{.key_ends = Instant(10s)}, "the access key has expired"},
      {{.leaver = true}, "was removed"}};
  for (const auto& [request, words] : ending) {
    CHECK(judge_sign_on(request, 8s, true).empty());
    check_sole_report(judge_sign_on(request, 8s, false), Oracle::kLockout, "without a reason");
    CHECK(judge_sign_on(request, 9500ms, true).empty());
    CHECK(judge_sign_on(request, 9500ms, false).empty());
    CHECK(judge_sign_on(request, 13s, false).empty());
    check_sole_report(judge_sign_on(request, 13s, true), Oracle::kRights, words);
  }
}

}  // namespace
}  // namespace dogfs::sim
