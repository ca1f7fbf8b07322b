#include "sim/check/groups/bucket_timeline.h"

#include <string>
#include <utility>
#include <vector>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

struct TimedBucket : BucketTimeline {
  File store(std::string name) {
    const File file = create(std::move(name));
    done(file);
    return file;
  }
  bool explains(Moment asked, std::vector<std::string> entries, Page page = {}) const {
    page.entries = std::move(entries);
    return !page_contradiction(asked, page);
  }
};

TEST_CASE("a page that shows a later put must show the put that was answered before it") {
  TimedBucket bucket;
  const auto asked = bucket.ask();
  bucket.store("a");
  bucket.store("b");
  CHECK(bucket.explains(asked, {}));
  CHECK(bucket.explains(asked, {"a"}));
  CHECK(bucket.explains(asked, {"a", "b"}));
  CHECK_FALSE(bucket.explains(asked, {"b"}));
  CHECK_FALSE(bucket.explains(bucket.ask(), {"a"}));
}

TEST_CASE("a page shows exactly one name of a file that is being renamed") {
  TimedBucket bucket;
  bucket.rename(bucket.store("a"), "b");
  const auto asked = bucket.ask();
  CHECK(bucket.explains(asked, {"a"}));
  CHECK(bucket.explains(asked, {"b"}));
  CHECK_FALSE(bucket.explains(asked, {}));
  CHECK_FALSE(bucket.explains(asked, {"a", "b"}));
}

TEST_CASE("a page misses, repeats and invents no key, and rolls up folders and versions") {
  TimedBucket bucket;
  const std::string newer = std::string("k") + kRankSeparator + '1';
  const std::string older = std::string("k") + kRankSeparator + '2';
  for (const char* name : {"d/x", "d/y", "e"}) bucket.store(name);
  bucket.store(older);
  bucket.store(newer);
  bucket.refused(bucket.create("z"));
  const auto asked = bucket.ask();
  CHECK(bucket.explains(asked, {"d/x", "d/y"}, {.more = true}));
  CHECK(bucket.explains(asked, {"d/x", "d/y"}, {.prefix = "d/"}));
  CHECK(bucket.explains(asked, {"d/", "e", "k"}, {.delimited = true}));
  CHECK(bucket.explains(asked, {"e", "k"}, {.delimited = true, .after = "d/"}));
  CHECK(bucket.explains(asked, {older}, {.versions = true, .after = newer}));
  CHECK_FALSE(bucket.explains(asked, {"d/x", "d/y"}));
  CHECK_FALSE(bucket.explains(asked, {"d/x", "e"}, {.more = true}));
  CHECK_FALSE(bucket.explains(asked, {"e", "k"}, {.after = "e"}));
  CHECK_FALSE(bucket.explains(asked, {"k", "k"}, {.after = "e"}));
  CHECK_FALSE(bucket.explains(asked, {"k", "z"}, {.after = "e"}));
  CHECK_FALSE(bucket.explains(asked, {newer}, {.versions = true, .after = "e"}));
}

TEST_CASE("a sum counts the files and folders of one moment, and a renamed file once") {
  TimedBucket bucket;
  const auto gone = bucket.store("old/x");
  bucket.rename(bucket.store("a"), "b");
  const auto asked = bucket.ask();
  CHECK_FALSE(bucket.contradiction_of_sum(asked, 3).has_value());
  CHECK(bucket.contradiction_of_sum(asked, 2).has_value());
  CHECK(bucket.contradiction_of_sum(asked, 4).has_value());
  bucket.remove(gone);
  bucket.done(gone);
  CHECK_FALSE(bucket.contradiction_of_sum(asked, 1).has_value());
  CHECK_EQ(bucket.entries_max(asked), 3);
  CHECK_EQ(bucket.entries_max(bucket.ask()), 1);
}

}  // namespace
}  // namespace dogfs::sim
