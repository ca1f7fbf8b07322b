#include "sim/run/workloads/files/operation_source.h"

#include <algorithm>
#include <vector>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

std::vector<uint64_t> sorted_put_sizes(uint64_t least, uint64_t most, uint32_t contents) {
  Workload load{.mix = {.put = 1}, .size_min = least, .size_max = most};
  load.contents = contents;
  OperationSource source(load, 1, Random(1));
  std::vector<uint64_t> sizes;
  while (sizes.size() < 1000) sizes.push_back(source.next().operation.content.length);
  std::ranges::sort(sizes);
  return sizes;
}

TEST_CASE("sizes of puts cover their range, with both of its ends") {
  const std::vector<uint64_t> sizes = sorted_put_sizes(4096, 8192, 0);
  CHECK_EQ(sizes[20], 4096);
  CHECK_GT(sizes[120], 4096);
  CHECK_GT(sizes[500], 5700);
  CHECK_LT(sizes[500], 6600);
  CHECK_EQ(sizes[980], 8192);
}

TEST_CASE("in a wide range small sizes are common, and large ones come") {
  const std::vector<uint64_t> sizes = sorted_put_sizes(16, 16384, 0);
  CHECK_GT(sizes[130], 16);
  CHECK_LT(sizes[400], 1024);
  CHECK_GT(sizes[850], 2048);
}

TEST_CASE("contents that many puts bring stay within the range") {
  const std::vector<uint64_t> sizes = sorted_put_sizes(1000, 1100, 40);
  CHECK_EQ(sizes.front(), 1000);
  CHECK_EQ(sizes.back(), 1100);
}

}  // namespace
}  // namespace dogfs::sim
