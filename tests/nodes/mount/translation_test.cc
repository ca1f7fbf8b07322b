// Tests the translation of names and inode numbers between the kernel and the cluster.
#include <set>
#include <string>

#include "core/base/random.h"
#include "core/namespace/api/path.h"
#include "nodes/mount/translation/escaped_names.h"
#include "nodes/mount/translation/inode_numbers.h"

#include "tests/doctest.h"

namespace dogfs::mount {
namespace {

TEST_CASE("only the exact escaped form of a name is unescaped") {
  CHECK_EQ(stored_name("caf\xe9 1%.txt"), "%dogfs%caf%E9 1%25.txt");
  for (const std::string name : {"café", "caf%E9", "caf\\xe9", "%dogfs%", "%dogfs%a", "%dogfs%%e9",
                                 "%dogfs%%E9%2F", "%dogfs%%E9%00", "%dogfs%%E", "%dogfs64%6Q=="}) {
    CHECK_EQ(stored_name(name), name);
    CHECK_EQ(local_name(name), name);
  }
}

TEST_CASE("any name of up to 183 bytes is stored and comes back, and so does its escaped form") {
  Random random(1);
  for (size_t round = 0; round < 1000; ++round) {
    std::string name = "\xff";
    while (name.size() <= round % 183)
      if (const auto byte = static_cast<char>(random.between(1, 255)); byte != '/') name += byte;
    const std::string stored = stored_name(name);
    REQUIRE(metadata::check_name(stored).has_value());
    REQUIRE_EQ(local_name(stored), name);
    REQUIRE_EQ(local_name(stored_name(stored)), stored);
  }
}

TEST_CASE("inode numbers fit a double, differ, and agree between mounts") {
  const InodeNumbers numbers;
  std::set<uint64_t> seen{0};
  for (const uint16_t slot : {0, 1, 65535})
    for (const uint16_t incarnation : {0, 1, 15, 16, 17, 4095})
      for (const uint64_t counter : {1ULL, 2ULL, 65537ULL, 0xffffffffULL, 0x100000001ULL}) {
        const auto id = compose_id<InodeId>(Slot(slot), Incarnation(incarnation), counter);
        CHECK_EQ(numbers.of(id) >> 53, 0);
        CHECK(seen.insert(numbers.of(id)).second);
        CHECK_EQ(InodeNumbers().of(id), numbers.of(id));
      }
}

}  // namespace
}  // namespace dogfs::mount
