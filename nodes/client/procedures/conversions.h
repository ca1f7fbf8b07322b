#pragma once
// Plans, starts and lists conversions of stored files to the storage policies of their
// directories. The cluster does the work, so the client may end at any time. For administrators.

#include <cstdint>
#include <optional>
#include <string>

#include "core/namespace/api/operations/rewriting.h"
#include "nodes/client/client.h"

namespace dogfs::procedures {

// The estimated effect of a new storage policy. Each copy of a file counts; trash and snapshots do
// not.
struct ConversionPlan {
  uint64_t files = 0;  // includes noncurrent versions
  uint64_t bytes = 0;
  uint64_t weakened_files = 0;
  uint64_t raw_bytes_before = 0;
  uint64_t raw_bytes_after = 0;
};
// Estimates a conversion of the directory to `policy`. Walks the tree and changes nothing.
Task<Result<ConversionPlan>> plan_conversion(nodes::Client& client, std::string path,
                                             placement::Policy policy);

// Starts converting a tree's files to their directories' storage policies (metadata::ConvertTree).
Task<Result<void>> convert_tree(nodes::Client& client, std::string path,
                                std::optional<uint64_t> bytes_per_second = {});

// Lists the storage policy conversions of all metadata groups.
Task<Result<metadata::ConversionListing>> list_conversions(nodes::Client& client);

}  // namespace dogfs::procedures
