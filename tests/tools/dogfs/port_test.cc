#include "tools/dogfs/local_cluster/port.h"

#include <set>

#include "tests/doctest.h"

namespace dogfs::tool {
namespace {

// Nobody listens on the ports, as with a cluster that is down. If they were chosen at random each
// time, some would be given twice in more than 99 of 100 runs.
TEST_CASE("the ports of one cluster are not given to the next") {
  std::set<uint16_t> given;
  for (int cluster = 0; cluster < 100; ++cluster) {
    const auto ports = PortAllocator().take(8);
    REQUIRE(ports);
    given.insert(ports->begin(), ports->end());
  }
  CHECK_EQ(given.size(), 800);
}

}  // namespace
}  // namespace dogfs::tool
