// What a follower's list of work lets it begin, claim and store.

#include "nodes/gateway/import/follow/work_list.h"

#include <string>
#include <vector>

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

using FollowLane = WorkList::Lane;

Instant follow_time(int seconds) { return Instant(std::chrono::seconds(seconds)); }

// The event has the cursor of its key, and a heartbeat at `seconds` follows.
void add_key_event(WorkList& work, const std::string& key, int seconds) {
  work.add_event({false, key}, "v", follow_time(seconds));
  work.advance(key, follow_time(seconds));
}

FollowProgress stored_progress_of(const WorkList& work) {
  FollowProgress progress;
  work.describe_progress(progress);
  metadata::Labels labels;
  set_label(labels, metadata::LabelKind::kXattr, kFollowProgressLabel, progress.text());
  CHECK(FollowProgress::of(labels) == progress);
  CHECK_LT(progress.text().size(), 8 * limits::kKiB);
  return progress;
}

TEST_CASE("a follower's cursor and lag wait for the oldest unfinished key") {
  WorkList work("", follow_time(0));
  add_key_event(work, "a", 1);
  add_key_event(work, "b", 2);
  const auto a = work.begin(FollowLane::kKeys);
  const auto b = work.begin(FollowLane::kKeys);
  work.end(a.work, true, follow_time(3));
  CHECK_EQ(stored_progress_of(work).cursor, "a");
  CHECK(work.complete() == follow_time(1));
  work.end(b.work, true, follow_time(3));
  CHECK_EQ(stored_progress_of(work).cursor, "b");
  CHECK(work.complete() == follow_time(2));
}

TEST_CASE("a running key is compared again after its own event, and after that of its tree") {
  for (const bool is_tree : {false, true}) {
    WorkList work("", follow_time(0));
    add_key_event(work, "d/a", 1);
    const auto first = work.begin(FollowLane::kKeys);
    work.add_event({is_tree, is_tree ? "d/" : "d/a"}, "", follow_time(2));
    CHECK(work.next_due(FollowLane::kKeys) == kNever);
    work.end(first.work, true, follow_time(3));
    REQUIRE(work.next_due(FollowLane::kKeys) == follow_time(3));
    CHECK_FALSE(work.begin(FollowLane::kKeys).cause.versions.has_value());
  }
}

TEST_CASE("a key whose comparisons are overtaken by its changes is soon compared again") {
  WorkList work("", follow_time(0));
  add_key_event(work, "busy", 0);
  for (int second = 1; second < 20; ++second) {
    REQUIRE(work.next_due(second == 1 ? FollowLane::kKeys : FollowLane::kRetries) <=
            follow_time(second));
    const auto job = work.begin(second == 1 ? FollowLane::kKeys : FollowLane::kRetries);
    add_key_event(work, "busy", second);
    work.end(job.work, false, follow_time(second));
  }
}

TEST_CASE("a key that keeps failing is stored by name, and frees the cursor but not the lag") {
  WorkList work("", follow_time(0));
  const std::string key = "bad:1: key";
  add_key_event(work, key, 1);
  work.end(work.begin(FollowLane::kKeys).work, false, follow_time(1));
  add_key_event(work, "good", 2);
  work.end(work.begin(FollowLane::kKeys).work, true, follow_time(2));
  CHECK_EQ(stored_progress_of(work).cursor, "");
  for (int i = 0; i < 2; ++i)
    work.end(work.begin(FollowLane::kRetries).work, false, follow_time(3));
  CHECK_EQ(stored_progress_of(work).cursor, "good");
  CHECK(stored_progress_of(work).keys == std::vector{key});
  CHECK(work.complete() == follow_time(0));
  CHECK_EQ(work.failing(), 1);
}

TEST_CASE("any number of failing keys takes bounded memory, and none is forgotten") {
  WorkList work("p/", follow_time(0));
  for (int i = 0; i < 6000; ++i) {
    const auto job = work.begin_found(fmt::format("p/k{}", i), follow_time(0), follow_time(1));
    work.end(job.value().work, false, follow_time(1));
    if (i == 1000) CHECK(stored_progress_of(work).prefixes == std::vector<std::string>{"p/k"});
  }
  CHECK_LT(work.size(), 5002);
  CHECK(work.has({true, "p/"}));
}

TEST_CASE("a follower of a prefix ignores other keys, and narrows a wider tree") {
  WorkList work("p/q", follow_time(0));
  add_key_event(work, "p/other", 1);
  work.add_event({true, "x/"}, "", follow_time(1));
  CHECK_EQ(work.size(), 0);
  work.add_event({true, "p/"}, "", follow_time(1));
  CHECK_EQ(work.begin(FollowLane::kPrefixes).work.name, "p/q");
}

}  // namespace
}  // namespace dogfs::nodes::testing
