#pragma once
// Reads every intact record of a damaged log, for a forced recovery. It needs neither the extent
// file nor the headers of the segments, skips unreadable sectors, and changes nothing.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/wal/recovery.h"

namespace dogfs::wal {

struct SalvagePlace {
  std::vector<std::string> directories;  // of two segments with one name, the first counts
  ClusterId cluster;
  StoreId store;
};

// Records with the same `run` have no lost record between them. An error ends the salvage.
using SalvageVisitor = std::function<Result<void>(std::string_view record, uint64_t run)>;

// Visits the records in the order in which they were written.
Task<Result<void>> salvage(Env& env, SalvagePlace place, SalvageVisitor visit);

}  // namespace dogfs::wal
