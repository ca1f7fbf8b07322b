#pragma once
// Imports the exports of a run into a new partitioned cluster of state machines, with random key
// ranges. The import of the earlier export is interrupted at a random step, and that of the later
// export runs to its end. No group may serve before the last step. Afterwards the groups must
// agree, keep every invariant, and hold exactly the settings and rows of the later export, with
// every append block closed. The same holds for a cluster of one group. Pure.

#include <vector>

#include "core/base/random.h"
#include "core/namespace/api/commands.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct WholeExport {
  metadata::BeginImport settings;
  std::vector<metadata::ImportedRow> rows;
};

void try_import_into_groups(const WholeExport& earlier, const WholeExport& later, Random random,
                            Violations& violations);
// Interrupts the import at a random step, and then restarts it.
void try_import_into_one_group(const WholeExport& exported, Random random, Violations& violations);

}  // namespace dogfs::sim
