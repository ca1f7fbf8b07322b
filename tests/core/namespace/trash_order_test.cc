#include "core/namespace/api/trash_order.h"

#include "tests/doctest.h"

namespace dogfs::metadata {

TEST_CASE("names in the trash are ordered by the clock, then by the log index as a number") {
  CHECK(removed_before("000000000000-f-z", "000000000000-10-a"));
  CHECK(removed_before("000000000000-f~ada-z", "000000000000-10-a"));
  CHECK(removed_before("000000000000-10-z", "000000000000-11-a"));
  CHECK(removed_before("000000000000-100-z", "000000000001-f-a"));  // imports reset the index
  CHECK(removed_before("000000000000-f+1234-z", "000000000000-10-a"));
  CHECK_FALSE(removed_before("000000000000-10-a", "000000000000-f-z"));
}

}  // namespace dogfs::metadata
