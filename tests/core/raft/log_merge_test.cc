// Tests the merging of damaged logs.

#include "core/raft/log_merge.h"

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "tests/doctest.h"

namespace dogfs::raft {
namespace {

// Each character is one index. A letter is a term, in upper case for its first entry; '-' is lost.
LogMerge salvaged_from(std::string_view log, std::string_view payload = "") {
  LogMerge merge;
  uint64_t run = 0;
  LogIndex index;
  for (const char letter : log) {
    index = index.next();
    if (letter == '-') {
      ++run;
      continue;
    }
    const bool begins_term = letter < 'a';
    const Term term(static_cast<uint64_t>(letter - (begins_term ? 'A' : 'a')) + 1);
    const EntryKind kind = begins_term ? EntryKind::kNoop : EntryKind::kNormal;
    merge.add(std::vector<Entry>{{index, term, kind, Buffer::copy(payload)}}, run);
  }
  return merge;
}

std::string merged_terms(std::initializer_list<std::string_view> logs, LogPosition snapshot = {}) {
  LogMerge all;
  for (const std::string_view log : logs) REQUIRE(all.absorb(salvaged_from(log)));
  std::string terms;
  for (const Entry& entry : all.log_after({snapshot, {}}).entries)
    terms += static_cast<char>('a' + entry.term.value - 1);
  return terms;
}

TEST_CASE("three logs that each lose another entry merge into the whole log") {
  const auto without = [](size_t lost) { return std::string("AaBbCc").replace(lost, 1, "-"); };
  for (size_t a = 0; a < 6; ++a)
    for (size_t b = a + 1; b < 6; ++b)
      for (size_t c = b + 1; c < 6; ++c)
        CHECK_EQ(merged_terms({without(a), without(b), without(c)}), "aabbcc");
}

TEST_CASE("a merged log ends before an entry that no member has, unless a snapshot covers it") {
  CHECK_EQ(merged_terms({"Aa-aa", "A--aa"}), "aa");
  CHECK_EQ(merged_terms({"Aa-aB"}, {LogIndex(3), Term(1)}), "ab");
}

TEST_CASE("an overwritten entry neither fills a gap nor beats a later term") {
  CHECK_EQ(merged_terms({"Aaaaaa", "AB-b"}), "ab");
  CHECK_EQ(merged_terms({"Aaaaaa", "AB-C"}), "ab");
  CHECK_EQ(merged_terms({"Aaaaaa", "A-bb", "AB"}), "abbb");
}

TEST_CASE("lost records of other groups do not end a log, unless a rival entry is known") {
  LogMerge merge = salvaged_from("Aa");
  merge.add(std::vector<Entry>{{LogIndex(3), Term(3), EntryKind::kNoop, {}}}, 1);
  CHECK_EQ(merge.log_after({}).entries.size(), 3);
  REQUIRE(merge.absorb(salvaged_from("AB")));
  CHECK_EQ(merge.log_after({}).entries.back().term, Term(2));
  CHECK_EQ(merge.log_after({}).hard_state.term, Term(3));
}

TEST_CASE("logs of different histories are not merged") {
  CHECK_FALSE(salvaged_from("Aa", "old").absorb(salvaged_from("Aa", "new")));
}

}  // namespace
}  // namespace dogfs::raft
