#pragma once
// One test case for a restore: builds a tree, takes a snapshot, damages the tree, and restores the
// snapshot in place and elsewhere. A restore that reports success must give the snapshot's tree.

#include <map>
#include <string>
#include <utility>

#include "core/base/random.h"
#include "sim/check/floors.h"
#include "sim/check/violation.h"
#include "sim/run/cluster/operator_clients.h"

namespace dogfs::sim {

// Maps each relative path to its attributes as text, and its bytes.
using TreeListing = std::map<std::string, std::pair<std::string, std::string>>;

// An acknowledged snapshot, and the tree that it must give back.
struct PromisedTree {
  metadata::TreeSnapshot snapshot;
  TreeListing tree;
};

struct RestoreTestCase {
  OperatorClients desk;
  std::string top;  // a new directory, which no late request of an earlier case can reach
  Random random;
  bool with_links = false;  // tests links, too, which changes how the cluster frees files
  Violations& violations;
  Tally& tally;
  std::map<metadata::SnapshotNumber, PromisedTree>& promised;  // gets the snapshots that remain
};

// An error ends the test case without a result, and leaves its snapshots behind.
Task<Result<void>> run_restore_test_case(RestoreTestCase test_case);
// Restores a remaining snapshot to `test_case.top`, and compares the trees.
Task<Result<void>> restore_promised_tree(RestoreTestCase test_case, PromisedTree kept);

}  // namespace dogfs::sim
