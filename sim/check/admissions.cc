#include "sim/check/admissions.h"

#include <string_view>

namespace dogfs::sim {

void check_admissions(const AdmissionEvidence& evidence, Violations& violations) {
  const auto demand = [&](const AdmissionEvidence::Newcomer& newcomer, std::string_view who) {
    if (newcomer.admitted) return;
    violations.add({.oracle = Oracle::kLockout, .limit = limit_text(kAdmittedWithin)},
                   "{} is not admitted: {}", who, newcomer.obstacle);
  };
  demand(evidence.metadata_server, "a new metadata server");
  if (evidence.wiped_server) demand(*evidence.wiped_server, "a wiped metadata server");
  demand(evidence.chunk_server, "a new chunk server");
  demand(evidence.user, "a new user");
  if (evidence.user.admitted && evidence.read != evidence.written)
    violations.add(Oracle::kWrongBytes, "a new user reads other bytes than the user wrote");
}

}  // namespace dogfs::sim
