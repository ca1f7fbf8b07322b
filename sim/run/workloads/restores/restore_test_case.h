#pragma once
// One test case for a restore: builds a tree, takes a snapshot, damages the tree, and restores the
// snapshot in place and elsewhere. A restore that reports success must give the snapshot's tree.

#include <string>

#include "core/base/random.h"
#include "sim/check/floors.h"
#include "sim/check/violation.h"
#include "sim/run/cluster/operator_clients.h"

namespace dogfs::sim {

struct RestoreTestCase {
  OperatorClients desk;
  std::string top;  // a new directory, which no late request of an earlier case can reach
  Random random;
  bool with_links = false;  // tests links, too, which changes how the cluster frees files
  Violations& violations;
  Tally& tally;
};

// An error ends the test case without a result, and leaves its snapshots behind.
Task<Result<void>> run_restore_test_case(RestoreTestCase test_case);

}  // namespace dogfs::sim
