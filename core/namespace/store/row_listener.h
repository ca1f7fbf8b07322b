#pragma once
// RowListener: is told of each row that a group's RowStore writes or erases, so that background
// work can follow the changes instead of scanning. No replicated state depends on a listener.

#include <string_view>
#include <vector>

#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class RowListener {
 public:
  // Sign 1: the value was written. Sign -1: it is being replaced or erased. The call comes in the
  // middle of a log entry, so the listener must not read the tables.
  virtual void row_changed(const key::Parsed& key, std::string_view value, int sign) = 0;
  // A split, an import or a Raft snapshot has replaced all rows, without calls of row_changed().
  // A new cluster version or incarnation counts as that, too.
  virtual void rows_replaced() = 0;

 protected:
  ~RowListener() = default;
};

using RowListeners = std::vector<RowListener*>;

}  // namespace dogfs::metadata
