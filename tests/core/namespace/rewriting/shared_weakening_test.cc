// The conversion of blocks and files that several names share.
#include <string>
#include <utility>

#include "core/namespace/api/slots.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

TEST_CASE("a shared block is weakened although the group of its first file has finished") {
  PosixFixture fs;
  fs.split(GroupId());
  for (const char* path : {"/one", "/other"})
    fs.must(MakeDirectory{path, false, *placement::Policy::parse("rep-2")});
  fs.put("/one/f", std::string(5000, 'x'), 5000);
  fs.must(Copy{.from = "/one/f", .to = "/other/f"});
  for (const char* path : {"/one", "/other"})
    fs.must(SetLayout{path, {.policy = *placement::Policy::parse("rep-1")}});
  FileHandle first = fs.status("/one/f").file, second = fs.status("/other/f").file;
  if (second.file < first.file) std::swap(first, second);
  const BlockId block = fs.joined().tables().file(first)->extents.at(0).block;
  const auto is_weakened_after = [&](FileHandle file) {
    for (const bool shared_too : {false, true}) {
      const FileStep step{file.home, "f", {}, shared_too};
      REQUIRE(fs.lead(fs.owner_of(slot_of(file.file)), ConvertFiles{{step}}));
    }
    REQUIRE(fs.lead(fs.owner_of(slot_of(block)), CheckDemands{block}));
    return fs.joined().tables().block(block)->is_to_be_recoded();
  };
  CHECK_FALSE(is_weakened_after(first));
  CHECK(is_weakened_after(second));
  fs.check_all();
}

TEST_CASE("two removed names of a file do not convert it back and forth") {
  PosixFixture fs;
  fs.must(MakeDirectory{"/one", false, *placement::Policy::parse("rep-2")});
  fs.put("/one/f", std::string(5000, 'x'), 5000);
  fs.must(Copy{.from = "/one/f", .to = "/one/copy"});
  fs.change(LinkEntry{.path = "/one/g", .linked = fs.name("/one/f")});
  const FileHandle file = fs.status("/one/f").file;
  const auto policy_after = [&](const char* name, const char* removed_from) {
    const FileStep step{file.home, name, *placement::Policy::parse(removed_from)};
    REQUIRE(fs.lead(fs.owner_of(slot_of(file.file)), ConvertFiles{{step}}));
    return fs.joined().tables().file(file)->policy.text();
  };
  const std::string first = policy_after("f", "rs-2-1");
  CHECK_EQ(policy_after("g", "rep-2"), first);
}

}  // namespace
}  // namespace dogfs::metadata
