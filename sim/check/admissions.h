#pragma once
// The oracle of admission: after an operator's step, a healed cluster admits a new metadata server,
// a new chunk server and a new user in time. Pure; a probe collects the evidence.

#include <optional>
#include <string>

#include "core/base/time.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

inline constexpr Duration kAdmittedWithin = 90s;

struct AdmissionEvidence {
  struct Newcomer {
    bool admitted = false;
    std::string obstacle = "no answer came";  // why the last attempt failed
  };

  Newcomer metadata_server;              // admitted: it votes, and has applied the log
  std::optional<Newcomer> wiped_server;  // the same server, with an empty disk at a new address
  Newcomer chunk_server;                 // admitted: the leader hears it
  Newcomer user;                         // admitted: a put and a get have succeeded
  std::string written;                   // by the user
  std::string read;
};

// Reports kLockout for each newcomer that stayed out, and kWrongBytes for the user's file.
void check_admissions(const AdmissionEvidence& evidence, Violations& violations);

}  // namespace dogfs::sim
