#include "core/base/nearest_word.h"
#include "tools/dogfs/cli/text/quantity.h"

#include "tests/doctest.h"

namespace dogfs::tool {

TEST_CASE("the word that was meant is the nearest one, or none") {
  const std::vector<std::string> words{"ls", "stat", "mkdir", "rm", "sum", "--recursive", "--long"};
  CHECK_EQ(nearest_word("lss", words), "ls");
  CHECK_EQ(nearest_word("sl", words), "ls");
  CHECK_EQ(nearest_word("mkdri", words), "mkdir");
  CHECK_EQ(nearest_word("--recurisve", words), "--recursive");
  CHECK_EQ(nearest_word("--recur", words), "--recursive");
  CHECK_EQ(nearest_word("elephant", words), "");
  CHECK_EQ(nearest_word("x", words), "");
  CHECK_EQ(edit_distance("", "abc"), 3u);
}

TEST_CASE("sizes are read and shown as people write them") {
  for (const char* text : {"1536", "1.5K", "1.5KiB", "1.5kb", "1.5 KiB"})
    CHECK_EQ(parse_bytes(text), 1536u);
  CHECK_EQ(parse_bytes("18446744073709551615"), UINT64_MAX);
  CHECK_EQ(parse_bytes("2B"), 2u);
  for (const char* text : {"", "many", "-1", "1X", "17E", "1KiBs", "1e9", "inf", "K"})
    CHECK_FALSE(parse_bytes(text));
  CHECK_EQ(short_bytes(1023), "1023");
  CHECK_EQ(short_bytes(1024), "1.0K");
  CHECK_EQ(short_bytes(10 * 1024 + 1), "11K");
  CHECK_EQ(short_bytes(1024 * 1024 - 1), "1.0M");
  CHECK_EQ(short_bytes(UINT64_MAX), "16E");
}

TEST_CASE("times are read with their unit, or the one that is usual there") {
  CHECK_EQ(parse_age("90", 's'), 90u);
  CHECK_EQ(parse_age("7", 'd'), 7 * 86400u);
  CHECK_EQ(parse_age("2w", 's'), 14 * 86400u);
  for (const char* text : {"", "soon", "-1s", "1y", "1hh"}) CHECK_FALSE(parse_age(text, 's'));
  CHECK_EQ(format_age_in_words(0), "0 seconds");
  CHECK_EQ(format_age_in_words(90), "90 seconds");
  CHECK_EQ(format_age_in_words(36UL * 3600), "36 hours");
  CHECK_EQ(format_age_in_words(3600), "1 hour");
  CHECK_EQ(format_age_in_words(20 * 86400UL), "20 days");
  std::string_view text = "+5";
  const FilterBound bound{take_comparison_sign(text), 5};
  CHECK_EQ(text, "5");
  CHECK(bound.holds(6));
  CHECK_FALSE(bound.holds(5));
}

}  // namespace dogfs::tool
