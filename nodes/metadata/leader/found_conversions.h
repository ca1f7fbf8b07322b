#pragma once
// FoundConversions: after a metadata import, collects the reported shards of blocks that were
// re-encoded since the export, until a block's new generation is complete. Owned by Adoption; one
// thread.

#include <map>
#include <optional>
#include <vector>

#include "core/namespace/rules/blocks/adoption.h"
#include "core/namespace/store/row_budget.h"

namespace dogfs::nodes {

class FoundConversions {
 public:
  void add(const metadata::FoundShard& shard, uint64_t block_length, Instant now);
  // Drops this server's shards, because its next report lists them anew.
  void forget(NodeId node);
  // Returns proposals to adopt the block generations whose shards were all found, each block's
  // newest first. Drops the shards that no block needs any more.
  std::vector<metadata::AdoptConversion> due(const metadata::Tables& tables, Instant now,
                                             metadata::RowBudget& budget);

 private:
  struct Found {
    std::vector<metadata::FoundShard> shards;
    Instant since;
  };
  struct Name {
    BlockId block;
    Generation generation;
    uint64_t length = 0;
    auto operator<=>(const Name&) const = default;
  };

  std::map<Name, Found, std::greater<>> found_;
  std::optional<Name> next_;  // where due() resumes after running out of budget
};

}  // namespace dogfs::nodes
