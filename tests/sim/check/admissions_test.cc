// Tests the oracle of admission on forged evidence.
#include "sim/check/admissions.h"

#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

Violations judge_admissions(const AdmissionEvidence& evidence) {
  Violations violations;
  check_admissions(evidence, violations);
  return violations;
}

TEST_CASE("each newcomer must be admitted, and the user must read what the user wrote") {
  const AdmissionEvidence::Newcomer in{.admitted = true}, out{.obstacle = "it stays a learner"};
  AdmissionEvidence evidence{.metadata_server = in,
                             .wiped_server = in,
                             .chunk_server = in,
                             .user = in,
                             .written = "bytes",
                             .read = "bytes"};
  CHECK(judge_admissions(evidence).empty());
  const auto check_forged = [&](auto member, auto value, Oracle oracle, const char* words) {
    AdmissionEvidence forged = evidence;
    forged.*member = value;
    check_sole_report(judge_admissions(forged), oracle, words);
  };
  check_forged(&AdmissionEvidence::metadata_server, out, Oracle::kLockout,
               "a new metadata server is not admitted: it stays a learner");
  check_forged(&AdmissionEvidence::wiped_server, out, Oracle::kLockout, "a wiped metadata server");
  check_forged(&AdmissionEvidence::chunk_server, out, Oracle::kLockout, "a new chunk server");
  check_forged(&AdmissionEvidence::user, out, Oracle::kLockout, "a new user");
  check_forged(&AdmissionEvidence::read, "other", Oracle::kWrongBytes, "reads other bytes");
  evidence.wiped_server.reset();
  CHECK(judge_admissions(evidence).empty());
}

}  // namespace
}  // namespace dogfs::sim
