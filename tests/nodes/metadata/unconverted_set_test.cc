// Tests which files the passes of a conversion visit, and when they end.
#include "nodes/metadata/leader/rewriting/unconverted_set.h"

#include <cstdint>
#include <set>

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// One pass over unconverted files. Each visited file is converted before the next pass.
UnconvertedSet::Next pass_over_unconverted(UnconvertedSet& set, std::set<uint64_t>& files) {
  std::erase_if(files, [&](uint64_t id) {
    if (!set.take({&id, 1})) return false;
    set.add({&id, 1});
    return true;
  });
  return set.end_pass();
}

TEST_CASE("a conversion finds a late copy, and ends although files keep coming") {
  UnconvertedSet set;
  std::set<uint64_t> files{0};
  for (uint64_t pass = 1; pass_over_unconverted(set, files) != UnconvertedSet::Next::kEnd; ++pass) {
    REQUIRE(pass < uint64_t{2} * UnconvertedSet::kCyclesMax);
    files.insert(pass);
  }
  CHECK_FALSE(files.contains(1));
}

TEST_CASE("a conversion forgets no file when more are waiting than it remembers") {
  UnconvertedSet set;
  const uint64_t last = UnconvertedSet::kIdsMax;
  for (uint64_t id = 0; id <= last; ++id) set.add({&id, 1});
  CHECK(set.end_pass() == UnconvertedSet::Next::kWait);
  CHECK(set.take({&last, 1}));
}

}  // namespace
}  // namespace dogfs::nodes
