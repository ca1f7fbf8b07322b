// Tests the oracle of a program's space and storage policies, on hand-made readings.
#include "sim/check/programs/needed_space.h"

#include <cstdint>
#include <string>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// The directory /d demands rep-2. Each block has 100 bytes.
struct ForgedReadings : NeededSpace {
  ForgedReadings() { trees[0].entries["/d"].settings.policy = *placement::Policy::parse("rep-2"); }

  // The file reads the first `length` bytes of the block.
  void store(metadata::SnapshotNumber snapshot, const std::string& path, uint64_t block,
             const char* policy, uint64_t length = 100) {
    ProgramEntry& entry = trees[snapshot].entries[path];
    entry.kind = ProgramEntry::Kind::kFile;
    entry.stored.blocks = {{.length = length,
                            .block = BlockId(block),
                            .block_length = 100,
                            .policy = *placement::Policy::parse(policy)}};
  }
};

TEST_CASE_FIXTURE(ForgedReadings, "an idle cluster stores no block that nobody can read") {
  store(0, "/d/f", 1, "rep-2");
  store(0, "/d/copy", 1, "rep-2");
  CHECK_EQ(find_waste(100, {}), "");
  CHECK_EQ(find_waste(101, {}), "blocks of 1 bytes stay, and nobody can read them");
}

TEST_CASE_FIXTURE(ForgedReadings, "an idle cluster keeps no sparse block") {
  store(0, "/d/f", 1, "rep-2", 74);
  CHECK_EQ(find_waste(100, {}), "");
  store(0, "/d/f", 1, "rep-2", 73);
  store(1, "/d/f", 1, "rep-2", 73);
  CHECK(find_waste(100, {}).ends_with("of /d/f keeps 100 bytes for 73 live bytes"));
}

TEST_CASE_FIXTURE(ForgedReadings, "a snapshot is listed with the bytes that only it can read") {
  store(0, "/d/f", 1, "rep-2", 10);
  store(1, "/d/f", 1, "rep-2", 60);
  store(2, "/d/f", 1, "rep-2", 100);
  CHECK_EQ(find_waste(100, {{2, 40}}), "");
  CHECK_EQ(find_waste(100, {{2, 39}}), "snapshot 2 is listed with 39 bytes, and alone has 40");
  CHECK_EQ(find_waste(100, {{1, 50}, {2, 40}}),
           "snapshot 1 is listed with 50 bytes, and alone has 0");
}

TEST_CASE_FIXTURE(ForgedReadings, "a conversion leaves no file weaker than its directory") {
  store(0, "/d/f", 1, "rep-2");
  store(1, "/d/removed", 2, "rep-1");
  CHECK_EQ(find_unconverted(*this), "");
  store(0, "/d/f", 2, "rep-1");
  CHECK_EQ(find_unconverted(*this), "/d/f is still rep-1, not rep-2");
}

TEST_CASE_FIXTURE(ForgedReadings, "a conversion leaves a block stronger only for another reader") {
  store(0, "/d/f", 1, "rep-3");
  CHECK(find_unconverted(*this).ends_with("of /d/f is still rep-3"));
  store(1, "/d/f", 1, "rep-3");
  CHECK_EQ(find_unconverted(*this), "");

  const NeededSpace shared = *this;
  store(0, "/d/f", 2, "rep-3");  // a move has parted the file from the snapshot
  CHECK_EQ(find_unconverted(shared), "");
  CHECK(find_unconverted(*this).ends_with("of /d/f is still rep-3"));
}

}  // namespace
}  // namespace dogfs::sim
