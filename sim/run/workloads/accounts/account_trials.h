#pragma once
// Trials of users and their rights on the healed cluster. Each runs as an operator with the root
// key, and has users of its own. A trial ends at its first violation, and at any error that its
// model does not predict; the run's ErrorJudge decides about such an error.

#include "core/env/task.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

// The references in these arguments outlive the trial.
struct AccountTrialParts {
  const RunContext& run;
  OperatorClients clients;
  Tally& tally;
};

// Changes users, groups, policies and keys, and asks who a key or a session belongs to.
Task<> try_administration(AccountTrialParts parts);
// Lets a user with a drawn policy work in the mode `allow`. The cluster must require credentials,
// and does so again afterwards.
Task<> try_mode_allow(AccountTrialParts parts);
// Opens sessions of keys and of browsers before and after their ends. Asks no server.
void try_sessions(AccountTrialParts parts);

}  // namespace dogfs::sim
