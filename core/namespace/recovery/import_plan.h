#pragma once
// ImportPlan: turns an export into the commands that fill a partitioned cluster
// (partition/group_import.h). It imports the rows into tables of its own, with every check of an
// import into one metadata group, and splits these tables as the cluster is split. Pure; it holds
// all rows in memory several times.

#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

class ImportPlan {
 public:
  // `cluster` has the new cluster's current settings. Errors as for BeginImport; kUnsupported: the
  // cluster's version is too low.
  static Result<ImportPlan> begin(const ClusterSettings& cluster, const BeginImport& exported);
  // Adds one exported row, with the checks and errors of the operation ImportRows.
  Result<> add(ImportedRow row);
  // Validates the rows like FinishImport, and returns the commands to send, in order. `groups`: at
  // least two, ascending. `stripe_names`: see SplitGroup.
  Result<std::vector<Operation>> finish(const std::vector<GroupId>& groups,
                                        uint64_t stripe_names) &&;

 private:
  explicit ImportPlan(BeginImport exported) : exported_(std::move(exported)) {}

  BeginImport exported_;
  Tables whole_;
};

}  // namespace dogfs::metadata
