// Tests the oracle for reads of open files, on hand-made results.
#include "sim/check/reads/open_reads.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

bool is_allowed(const Result<Buffer>& got, bool disturbed) {
  Violations violations;
  check_open_read({.path = "/f",
                   .version = Buffer::copy("abcdef"),
                   .offset = 4,
                   .length = 9,
                   .disturbed = disturbed},
                  got, violations);
  return violations.kept().empty();
}

TEST_CASE("an open file gives the bytes of its version, and blames only changes that were made") {
  for (const bool disturbed : {false, true}) {
    CHECK(is_allowed(Buffer::copy("ef"), disturbed));
    CHECK_FALSE(is_allowed(Buffer::copy("e"), disturbed));
    CHECK_FALSE(is_allowed(Buffer::copy("efg"), disturbed));
    CHECK(is_allowed(fail(Code::kUnavailable, "block 1 cannot be read now"), disturbed));
    CHECK_FALSE(is_allowed(fail(Code::kInvalid, "9 bytes at 4"), disturbed));
    CHECK_EQ(is_allowed(fail(Code::kCorrupt, "block 1 is lost"), disturbed), disturbed);
    CHECK_EQ(is_allowed(fail(Code::kUnavailable, "changed while it was read"), disturbed),
             disturbed);
  }
}

}  // namespace
}  // namespace dogfs::sim
