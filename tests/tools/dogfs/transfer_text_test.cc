#include "nodes/client/procedures/part_name.h"
#include "tools/dogfs/cli/text/progress_text.h"
#include "tools/dogfs/cli/text/terminal_text.h"
#include "tools/dogfs/transfer/local_file.h"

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
  CHECK_EQ(transfer_text({.bytes = 100 * kMiB, .total_bytes = 400 * kMiB, .elapsed = 2s}, 80),
           "[##--------] 25 %, 100.0 MiB of 400.0 MiB, 6 s left, 50.0 MiB/s");
  CHECK_EQ(transfer_text({.bytes = 10 * kMiB, .total_bytes = {}, .elapsed = 5s}, 80),
           "10.0 MiB, 2.0 MiB/s");
  // For small files, the estimate goes by the number of files, not by their bytes.
  CHECK_EQ(
      transfer_text({.total_bytes = {}, .files = 250, .total_files = 1000, .elapsed = 100s}, 80),
      "[##--------] 25 %, 250 of 1000 files, 5 min 0 s left");
  CHECK_EQ(transfer_text({.bytes = 0, .total_bytes = 0, .elapsed = 0s}, 80),
           "0 bytes of 0 bytes, 0 bytes/s");
}

TEST_CASE("the progress bar never wraps") {
  const TransferState state{.bytes = 100 * kMiB,
                            .total_bytes = 400 * kMiB,
                            .files = 2500,
                            .total_files = 10000,
                            .elapsed = 2s};
  for (size_t columns = 1; columns < 120; ++columns)
    CHECK_LT(transfer_text(state, columns).size(), columns);
  CHECK_EQ(transfer_text(state, 80),
           "[##--------] 25 %, 2500 of 10000 files, 100.0 MiB of 400.0 MiB, 6 s left");
}

TEST_CASE("controls and broken UTF-8 are escaped for a terminal, and other text is not") {
  const auto escaped = [](std::string_view text) {
    return terminal_text(text, LineBreaks::kEscaped);
  };
  CHECK_EQ(escaped("a\x1b[2J\r\n\t\x7f"), "a\\x1b[2J\\x0d\\x0a\\x09\\x7f");
  CHECK_EQ(escaped("\xc2\x9b \x9b \xc0\x9b \xe2\x80"), "\\u009b \\x9b \\xc0\\x9b \\xe2\\x80");
  CHECK_EQ(escaped("\u202egpj\u202c \u2066\u2069 \u200f \u061c"),
           "\\u202egpj\\u202c \\u2066\\u2069 \\u200f \\u061c");
  const std::string plain = "caf\u00e9\u00a0\u05d0 \U0001f415 back\\slash";
  CHECK_EQ(escaped(plain), plain);
  CHECK_EQ(terminal_text("a\n\r", LineBreaks::kKept), "a\n\\x0d");
}

TEST_CASE("the part of a file is told from those of files with similar names") {
  const std::string begin = procedures::partial_file_prefix("backup.tar");
  CHECK_EQ(procedures::part_version(begin, ".backup.tar.1a-3.dogfs-part"), "1a-3");
  CHECK_EQ(procedures::part_version(begin, ".backup.tar.gz.1a-3.dogfs-part"), "");
  CHECK_EQ(procedures::part_version(begin, ".backup.tar.dogfs-part"), "");
  CHECK_EQ(procedures::part_version(begin, ".backup.1a-3.dogfs-part"), "");
  CHECK_EQ(procedures::part_version(begin, ".backup.tar.1a-3.dogfs-part.old"), "");
}

TEST_CASE("the names of parts are names, however long the file's is") {
  for (const size_t size : {1, 191, 192, 255}) {
    const std::string begin = procedures::partial_file_prefix(std::string(size, 'n'));
    CHECK_LE(begin.size() - 2 + procedures::kPartRestBytesMax, limits::kNameBytesMax);
    CHECK_NE(begin, procedures::partial_file_prefix(std::string(size - 1, 'n') + "o"));
  }
}

}  // namespace
}  // namespace dogfs::tool
