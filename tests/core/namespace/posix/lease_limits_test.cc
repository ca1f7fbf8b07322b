// Tests the limit on each kind of lease.
#include "tests/core/namespace/posix/posix_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {

TEST_CASE("the most open files that a group holds refuse no put, write, pin or copy" *
          doctest::test_suite("slow")) {
  PosixFixture fs;
  const InodeName file = fs.create("/top/open");
  FileHandle claim;
  for (size_t i = 0; i < limits::kUploadsMax; ++i) claim = fs.change(ClaimFile{file}).claim;
  fs.restart();
  CHECK_EQ(verdict_of(fs.ask(ClaimFile{file})), verdict_of(Obstacle::kTooManyLocks));

  fs.put("/top/put", "three blocks", 4);
  fs.change(fs.writing(file, {.ranges = {{0, 5}}}, "bytes", PosixFixture::Via::kUpload));
  fs.must(HoldFile{.file = file.file});
  const Copy copy{.from = "/top/put", .to = "/top/copy", .steps = CopySteps{.blocks = 1}};
  CHECK(std::holds_alternative<UploadStarted>(fs.must(copy)));

  fs.must(AbandonUpload{claim, kClaimEpoch});
  CHECK_EQ(verdict_of(fs.ask(ClaimFile{file})), "ok");
}

}  // namespace dogfs::metadata
