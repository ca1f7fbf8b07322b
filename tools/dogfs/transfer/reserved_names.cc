#include "tools/dogfs/transfer/reserved_names.h"

namespace dogfs::tool {

Result<void> check_not_bookkeeping(std::string_view from, std::string_view to) {
  if (!is_bookkeeping(to)) return {};
  return fail(Code::kInvalid,
              "{} is left out: the cluster keeps its own records in {}. Rename or exclude it", from,
              to);
}

}  // namespace dogfs::tool
