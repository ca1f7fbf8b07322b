#include "core/base/outcome.h"

#include <utility>
#include <vector>

#include "tests/doctest.h"

namespace dogfs {
namespace {

// With the reason numbers of later releases.
std::vector<Error> errors_of_every_kind() {
  std::vector<Error> all;
  for (int code = 1; code <= std::to_underlying(Code::kUnsupported); ++code)
    for (int reason = 0; reason <= UINT8_MAX; ++reason)
      all.push_back({static_cast<Code>(code), "text", static_cast<ErrorReason>(reason)});
  return all;
}

TEST_CASE("the code says whether to try again, and the reason says how") {
  for (const Code code : {Code::kUnavailable, Code::kNotLeader, Code::kDeadline, Code::kUnknown}) {
    CHECK(outcome_of(code).remedy == Remedy::kRepeat);
    CHECK(outcome_of(code, ErrorReason::kOverloaded).remedy == Remedy::kRepeat);
    CHECK(outcome_of(code, ErrorReason::kEarlierSession).remedy == Remedy::kBeginAnew);
    CHECK(outcome_of(code, static_cast<ErrorReason>(UINT8_MAX)).remedy == Remedy::kRepeat);
  }
  for (const Code code : {Code::kPrecondition, Code::kNoSpace, Code::kIo, Code::kClosed})
    for (const auto reason : {ErrorReason::kNone, ErrorReason::kGroupLost, ErrorReason::kQuota})
      CHECK(outcome_of(code, reason).remedy == Remedy::kGiveUp);
}

TEST_CASE("no later error turns the doubt of a change into a refusal") {
  for (const Error& error : errors_of_every_kind())
    for (const auto kind : {RequestKind::kAppliedOnce, RequestKind::kUnguarded}) {
      const NextStep next = next_step(error, kind, Applied::kMaybe);
      REQUIRE(next.applied == Applied::kMaybe);
      REQUIRE(next.report.is(Code::kUnknown));
      REQUIRE(next.remedy != Remedy::kBeginAnew);
      REQUIRE((kind == RequestKind::kAppliedOnce || next.remedy == Remedy::kGiveUp));
    }
}

TEST_CASE("a first error is reported unchanged, except for the doubt of a harmless request") {
  for (const Error& error : errors_of_every_kind()) {
    const Error change = next_step(error, RequestKind::kAppliedOnce).report;
    REQUIRE((change == error && change.reason == error.reason));
    const Error read = next_step(error, RequestKind::kHarmless, Applied::kMaybe).report;
    REQUIRE(read.is(error.is(Code::kUnknown) ? Code::kUnavailable : error.code));
    REQUIRE((read.message == error.message && read.reason == error.reason));
  }
}

TEST_CASE("a change in doubt waits for a full server, and does not report its quota") {
  const Error full{Code::kNoSpace, "full", ErrorReason::kQuota};
  CHECK(next_step(full, RequestKind::kAppliedOnce).remedy == Remedy::kGiveUp);
  const NextStep next = next_step(full, RequestKind::kAppliedOnce, Applied::kMaybe);
  CHECK(next.remedy == Remedy::kRepeat);
  CHECK(next.report.is(ErrorReason::kNone));
  const Error denied{Code::kDenied, "denied"};
  CHECK(next_step(denied, RequestKind::kAppliedOnce, Applied::kMaybe).remedy == Remedy::kGiveUp);
}

TEST_CASE("a lost answer is transient, but is no refusal") {
  const Error lost{Code::kUnknown, "lost"};
  CHECK(is_transient(lost));
  CHECK(may_be_applied(lost));
  CHECK_FALSE(is_transient_refusal(lost));
  CHECK(is_transient_refusal(without_doubt(lost)));
  CHECK_FALSE(may_be_applied(without_doubt(lost)));
}

}  // namespace
}  // namespace dogfs
