#include "tools/dogfs/cli/progress_text.h"
#include "tools/dogfs/transfer/local_file.h"
#include "tools/dogfs/transfer/part_name.h"

#include "tests/doctest.h"

namespace dogfs::tool {
namespace {

constexpr uint64_t kMiB = limits::kMiB;

TEST_CASE("times that no WallTime can hold become the last and the first that it can") {
  constexpr int64_t kSecond = 1'000'000'000;
  CHECK_EQ(to_wall_time({.tv_sec = 5, .tv_nsec = 7}).nanoseconds, 5 * kSecond + 7);
  CHECK_EQ(to_wall_time({.tv_sec = -1, .tv_nsec = 7}).nanoseconds, 7 - kSecond);
  const int64_t last = INT64_MAX / kSecond;
  for (const int64_t year_2400 : {last, last + 1, int64_t{13'569'465'600}}) {
    CHECK_EQ(to_wall_time({.tv_sec = year_2400, .tv_nsec = 7}).nanoseconds, last * kSecond);
    CHECK_EQ(to_wall_time({.tv_sec = -year_2400, .tv_nsec = 7}).nanoseconds, -last * kSecond);
  }
}

TEST_CASE("progress tells how much of how much, how fast and how long still") {
  CHECK_EQ(transfer_text({.bytes = 100 * kMiB,
                          .total_bytes = 400 * kMiB,
                          .files = 0,
                          .total_files = 0,
                          .elapsed = 2s}),
           "100 of 400 MiB, 25 %, 50 MiB/s, 6 s left");
  CHECK_EQ(transfer_text({.bytes = 10 * kMiB, .total_bytes = {}, .elapsed = 5s}),
           "10 MiB, 2 MiB/s");
  // Small files take the time of a file, not of their bytes.
  CHECK_EQ(transfer_text(
               {.bytes = 0, .total_bytes = 0, .files = 250, .total_files = 1000, .elapsed = 100s}),
           "250 of 1000 files, 0 of 0 MiB, 25 %, 0 MiB/s, 5 min 0 s left");
  CHECK_EQ(transfer_text({.bytes = 0, .total_bytes = 0, .elapsed = 0s}), "0 MiB, 0 MiB/s");
}

TEST_CASE("the part of a file is told from those of files with similar names") {
  const std::string begin = part_begin("backup.tar");
  CHECK_EQ(part_version(begin, ".backup.tar.1a-3.dogfs-part"), "1a-3");
  CHECK_EQ(part_version(begin, ".backup.tar.gz.1a-3.dogfs-part"), "");
  CHECK_EQ(part_version(begin, ".backup.tar.dogfs-part"), "");
  CHECK_EQ(part_version(begin, ".backup.1a-3.dogfs-part"), "");
  CHECK_EQ(part_version(begin, ".backup.tar.1a-3.dogfs-part.old"), "");
}

TEST_CASE("the names of parts are names, however long the file's is") {
  for (const size_t size : {1, 191, 192, 255}) {
    const std::string begin = part_begin(std::string(size, 'n'));
    CHECK_LE(begin.size() - 2 + kPartRestBytesMax, limits::kNameBytesMax);
    CHECK_NE(begin, part_begin(std::string(size - 1, 'n') + "o"));
  }
}

TEST_CASE("numbers agree with their words, and sizes have a unit that fits") {
  CHECK_EQ(count_text(1, "file"), "1 file");
  CHECK_EQ(count_text(0, "error"), "0 errors");
  CHECK_EQ(size_text(1), "1 byte");
  CHECK_EQ(size_text(1023), "1023 bytes");
  CHECK_EQ(size_text(1024), "1 KiB");
  CHECK_EQ(size_text(limits::kMiB - 1), "1023 KiB");
  CHECK_EQ(size_text(5 * limits::kGiB), "5120 MiB");
}

}  // namespace
}  // namespace dogfs::tool
