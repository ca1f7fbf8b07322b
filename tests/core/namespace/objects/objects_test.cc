// Buckets, objects, versions and multipart uploads as operations of the state machine.
#include <set>

#include <fmt/ranges.h>

#include "core/base/random.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/lock_labels.h"

#include "tests/core/namespace/objects/object_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

using enum ObjectOutcome;

TEST_CASE("a key with a slash at its end, or with keys below it, is an object like any other") {
  ObjectFixture fs;
  for (const char* key : {"a", "a/b", "a/", "a/b/c", "a//"})
    REQUIRE(fs.put_object(key, key).outcome == kDone);
  CHECK_EQ(fs.keys(), "a a/ a// a/b a/b/c");
  CHECK_EQ(fs.keys("a/", "/"), "a/ a/b a// a/b/");
  for (const char* key : {"a", "a/b", "a/", "a/b/c", "a//"}) {
    CHECK_EQ(fs.find(key).value().etag, key);
    fs.delete_object(key);
    CHECK_FALSE(fs.find(key));
    check_sound(fs);
  }
  CHECK_EQ(fs.keys("", "/"), "");
  CHECK(fs.change(DeleteBucket{{.name = "b"}}).outcome == kDone);
}

TEST_CASE("conditions are judged in the entry, and a refused write changes no object") {
  ObjectFixture fs("Enabled");
  CHECK(fs.put_object("d/k", "1", {.match = {"*"}}).outcome == kNoSuchKey);
  CHECK_EQ(fs.names("/b"), "");
  CHECK(fs.put_object("d/k", "1", {.none_match = {"*"}}).outcome == kDone);
  CHECK(fs.put_object("d/k", "2", {.none_match = {"*"}}).outcome == kConditionFailed);
  CHECK(fs.put_object("d/k", "2", {.match = {"0"}}).outcome == kConditionFailed);
  CHECK(fs.put_object("d/k", "2", {.match = {"0", "1"}}).outcome == kDone);
  fs.delete_object("d/k");
  CHECK(fs.put_object("d/k", "3", {.match = {"2"}}).outcome == kNoSuchKey);
  CHECK_EQ(fs.versions(), "d/k=! d/k=2 d/k=1");
  check_sound(fs);
}

TEST_CASE("a request that was judged by other settings of its bucket is stale") {
  ObjectFixture fs;
  const auto stamp = [&] {
    return std::get<BucketFound>(*fs.machine.answer(BucketQuery{"b"})).stamp;
  };
  ObjectName name = ObjectFixture::name("k");
  name.bucket.stamp = stamp();
  fs.put_object("k", "1");
  CHECK_EQ(stamp(), name.bucket.stamp);
  fs.change(ChangeBucket{{.name = "b"}, {{LabelKind::kXattr, std::string(kPolicyLabel), "{}"}}});
  CHECK(fs.change(DeleteObject{.name = name}).outcome == kStale);
  CHECK_EQ(fs.keys(), "k");
}

TEST_CASE("the next version takes the place of one that is deleted") {
  ObjectFixture fs("Enabled");
  const std::string first = fs.put_object("d/k", "1").version;
  const std::string second = fs.put_object("d/k", "2").version;
  const ObjectChanged marker = fs.delete_object("d/k");
  CHECK(marker.delete_marker);
  CHECK_EQ(fs.keys("", "/"), "");
  CHECK_EQ(fs.names("/b"), "");
  CHECK(fs.change(DeleteBucket{{.name = "b"}}).outcome == kBucketNotEmpty);
  CHECK(fs.delete_object("d/k", marker.version).delete_marker);
  CHECK_EQ(fs.find("d/k").value().version, second);
  CHECK_EQ(fs.names("/b/d"), "k");
  fs.delete_object("d/k", second);
  CHECK_EQ(fs.find("d/k").value().version, first);
  fs.delete_object("d/k", first);
  CHECK_EQ(fs.machine.use("/b")->use.entries, 0);
  check_sound(fs);
}

TEST_CASE("suspended versioning replaces the null version and no other") {
  ObjectFixture fs;
  fs.put_object("k", "0");
  fs.set_versioning("Enabled");
  fs.put_object("k", "1");
  CHECK_EQ(fs.find("k", "null").value().etag, "0");
  fs.set_versioning("Suspended");
  CHECK_EQ(fs.put_object("k", "2").version, "null");
  CHECK_EQ(fs.versions(), "k=2 k=1");
  CHECK_EQ(fs.delete_object("k").version, "null");
  CHECK_EQ(fs.versions(), "k=! k=1");
  check_sound(fs);
}

TEST_CASE("a listing of versions goes on behind a version that was deleted meanwhile") {
  ObjectFixture fs("Enabled");
  for (const char* content : {"1", "2", "3"}) fs.put_object("k", content);
  const KeyListing first = fs.page({.limit = 2}, true);
  fs.delete_object("k", first.last_id);
  const KeyListing rest = fs.page({.after = first.last, .after_id = first.last_id}, true);
  REQUIRE_EQ(rest.objects.size(), 1);
  CHECK_EQ(rest.objects[0].etag, "1");
}

TEST_CASE(
    "no version comes twice while listed versions are deleted, wherever the null version is") {
  for (int null_at = 0; null_at < 4; ++null_at) {
    ObjectFixture fs("Enabled");
    for (int i = 0; i < 4; ++i) {
      fs.set_versioning(i == null_at ? "Suspended" : "Enabled");
      fs.put_object("k", std::to_string(i));
    }
    fs.put_object("l", "next");
    std::string listed;
    for (KeyListing page{.more = true}; page.more && listed.size() < 20;) {
      page = fs.page({.after = page.last, .after_id = page.last_id, .limit = 1}, true);
      listed += page.objects.at(0).etag;
      if (!page.objects[0].latest) fs.delete_object("k", page.objects[0].version);
    }
    CHECK_EQ(listed, "3210next");
  }
}

TEST_CASE("a listing of versions does not follow a null version that is written again") {
  ObjectFixture fs("Enabled");
  for (int i = 0; i < 4; ++i) {
    fs.set_versioning(i == 1 ? "Suspended" : "Enabled");
    fs.put_object("k", std::to_string(i));
  }
  const KeyListing first = fs.page({.limit = 2}, true);
  fs.set_versioning("Suspended");
  fs.put_object("k", "again");
  const KeyListing rest = fs.page({.after = first.last, .after_id = first.last_id}, true);
  REQUIRE_EQ(rest.objects.size(), 1);
  CHECK_EQ(rest.objects[0].etag, "0");
}

TEST_CASE("the answer that finds an object says where its bytes are, if that is asked") {
  ObjectFixture fs("");
  fs.put_object("k", "bytes");
  const auto found = [&](std::optional<WantedBytes> wanted) {
    return std::get<ObjectFound>(*fs.machine.answer(ObjectQuery{fs.name("k"), false, wanted}));
  };
  CHECK_FALSE(found({}).location.has_value());
  CHECK_EQ(found(WantedBytes{}).location.value().content, "bytes");
}

TEST_CASE(
    "drawn keys are listed in the order of their bytes, with any prefix, delimiter and page") {
  const std::vector<std::string> pieces{
      "a", "b", "/", "/", "-", ".", "0", "%s3-", std::string(130, 'l')};
  Random random(24);
  const auto draw = [&](uint64_t least, uint64_t most) {
    std::string out;
    for (uint64_t n = random.between(least, most); n > 0; --n)
      out += pieces[random.below(pieces.size())];
    return out;
  };
  for (int round = 0; round < 30; ++round) {
    ObjectFixture fs(round % 2 == 0 ? "" : "Enabled");
    std::set<std::string> keys;
    for (int i = 0; i < 80; ++i) {
      const std::string key = draw(1, 4);
      if (random.chance(2, 3)) {
        fs.put_object(*keys.insert(key).first, "x");
      } else if (const auto next = keys.lower_bound(key); next != keys.end()) {
        fs.delete_object(keys.extract(next).value());
      }
    }
    check_sound(fs);
    for (int i = 0; i < 30; ++i) {
      const std::string prefix = draw(0, 2);
      const std::string delimiter = random.chance(1, 2) ? "/" : draw(0, 1);
      std::vector<std::string> expected;
      std::set<std::string> prefixes;
      for (const std::string& key : keys) {
        if (!key.starts_with(prefix)) continue;
        const size_t at =
            delimiter.empty() ? std::string::npos : key.find(delimiter, prefix.size());
        if (at == std::string::npos) expected.push_back(key);
        if (at != std::string::npos) prefixes.insert(key.substr(0, at + delimiter.size()));
      }
      expected.insert(expected.end(), prefixes.begin(), prefixes.end());
      CAPTURE(prefix);
      CAPTURE(delimiter);
      REQUIRE_EQ(fs.keys(prefix, delimiter, static_cast<uint32_t>(random.between(1, 9))),
                 fmt::to_string(fmt::join(expected, " ")));
    }
  }
}

TEST_CASE("a completion joins the parts that its sender saw, and ends the upload") {
  ObjectFixture fs;
  const std::string upload = fs.begin_multipart("d/k");
  const NamedPart replaced = fs.put_part("d/k", upload, 1, 500);
  const NamedPart first = fs.put_part("d/k", upload, 1, 500);
  fs.put_part("d/k", upload, 2, 600);
  const NamedPart third = fs.put_part("d/k", upload, 3, 700);
  CHECK_EQ(fs.keys("", "/"), "");
  CompleteMultipart completion{.to = {.name = ObjectFixture::name("d/k"), .upload = upload},
                               .parts = {replaced, third},
                               .labels = {},
                               .length = 1200};
  CHECK(fs.change(completion).outcome == kStale);
  completion.parts[0] = first;
  CHECK(fs.change(completion).outcome == kDone);
  CHECK_EQ(fs.find("d/k").value().length, 1200);
  CHECK(fs.change(completion).outcome == kNoSuchUpload);
  check_sound(fs);
}

TEST_CASE("only the version that a completion made has the id of its upload") {
  for (const std::string versioning : {"", "Enabled"}) {
    CAPTURE(versioning);
    ObjectFixture fs(versioning);
    const std::string upload = fs.begin_multipart("k");
    const Labels labels = {{LabelKind::kXattr, std::string(kUploadLabel), upload}};
    fs.change(CompleteMultipart{{.name = ObjectFixture::name("k"), .upload = upload},
                                {fs.put_part("k", upload, 1, 500)},
                                labels,
                                500});
    const auto has_id = [&](const std::string& key) {
      return has_label(fs.find(key).value().labels, kUploadLabel);
    };
    REQUIRE(fs.ask(Copy{.from = "/b/k", .to = "/b/copied"}));
    fs.change(CopyObject{.from = ObjectFixture::name("k"),
                         .to = {.name = ObjectFixture::name("shared")},
                         .labels = labels});
    CHECK(has_id("k"));
    REQUIRE(fs.move("/b/k", "/b/moved"));
    for (const char* key : {"copied", "shared", "moved"}) CHECK_FALSE(has_id(key));
    check_sound(fs);
  }
}

TEST_CASE("a move takes the id of an upload from a key that only names the uploads' directory") {
  ObjectFixture fs("");
  const std::string key = fmt::format("old-{}", kUploads);
  const std::string upload = fs.begin_multipart(key);
  fs.change(CompleteMultipart{{.name = ObjectFixture::name(key), .upload = upload},
                              {fs.put_part(key, upload, 1, 500)},
                              {{LabelKind::kXattr, std::string(kUploadLabel), upload}},
                              500});
  REQUIRE(has_label(fs.find(key).value().labels, kUploadLabel));
  REQUIRE(fs.move("/b/" + key, "/b/moved"));
  CHECK_FALSE(has_label(fs.find("moved").value().labels, kUploadLabel));
}

TEST_CASE("the removal of a directory can spare an object that came for its slash") {
  ObjectFixture fs("Enabled");
  const Remove bare{.path = "/b/d", .forever = true, .version = FileVersion()};
  REQUIRE(fs.make_directory("/b/d"));
  CHECK_EQ(outcome(fs.ask(bare)), "precondition");
  CHECK_EQ(fs.keys(), "d/");
  REQUIRE(fs.remove("/b/d/%s3-key:"));
  const std::string versions = fs.versions();
  CHECK_EQ(outcome(fs.ask(bare)), "ok");
  CHECK_EQ(fs.versions(), versions);
  CHECK_EQ(fs.names("/b"), "");
  check_sound(fs);
}

TEST_CASE("a directory keeps its quota when its last object goes, and parts count for it") {
  ObjectFixture fs;
  fs.put_object("d/k", "1");
  REQUIRE(fs.ask(SetQuota{.path = "/b/d", .quota = {.bytes = 100, .entries = {}}}));
  fs.delete_object("d/k");
  CHECK_EQ(fs.keys("", "/"), "");
  const std::string upload = fs.begin_multipart("d/k");
  const NamedPart part = fs.put_part("d/k", upload, 1, 60);
  const ObjectWrite second{.name = ObjectFixture::name("d/k"), .upload = upload, .part = 2};
  const auto written = fs.write("/b/spare", {60}).value();
  CHECK_EQ(outcome(fs.ask(Publish{
               .file = written.file, .epoch = written.epoch, .length = 60, .object = second})),
           "no_space");
  fs.put_object("d/other", std::string(60, 'x'));
  const CompleteMultipart completion{
      {.name = ObjectFixture::name("d/k"), .upload = upload}, {part}, {}, 60};
  CHECK_EQ(outcome(fs.ask(completion)), "no_space");
  CHECK(fs.change(AbortMultipart{ObjectFixture::name("d/k"), upload}).outcome == kDone);
  check_sound(fs);
}

TEST_CASE("native commands make versions and delete markers") {
  ObjectFixture fs("Enabled");
  fs.put_object("d/k", "1");
  REQUIRE(fs.put("/b/d/k", {500}));
  REQUIRE(fs.ask(Truncate{.path = "/b/d/k", .length = 100}));
  REQUIRE(fs.move("/b/d/k", "/b/d/m"));
  REQUIRE(fs.remove("/b/d/m"));
  std::string lengths;
  for (const ObjectVersion& version : fs.page({}, true).objects)
    lengths += version.delete_marker ? version.key + "! " : fmt::format("{} ", version.length);
  CHECK_EQ(lengths, "d/k! 100 500 1 d/m! 100 ");
  CHECK_EQ(fs.names("/b/d"), "");
  check_sound(fs);
}

TEST_CASE("a lock protects its version, and lets others come") {
  ObjectFixture fs("Enabled");
  const std::string held = fs.put_object("k", "1").version;
  const auto hold = [&](const char* value) {
    return fs.change(ChangeObject{ObjectFixture::name("k", held),
                                  {{LabelKind::kXattr, std::string(kLegalHoldLabel), value}}});
  };
  hold("ON");
  fs.put_object("k", "2");
  fs.delete_object("k");
  const DeleteObject deletion{.name = ObjectFixture::name("k", held), .bypass_governance = true};
  CHECK_EQ(outcome(fs.ask(deletion)), "denied");
  CHECK_EQ(outcome(fs.remove("/b", true)), "denied");
  hold("OFF");
  fs.change(deletion);
  CHECK_EQ(fs.versions(), "k=! k=2");
  check_sound(fs);
}

TEST_CASE("a held file keeps its blocks until the hold ends") {
  ObjectFixture fs;
  REQUIRE(fs.put("/b/k", {500}));
  const FileHandle file = fs.find("k").value().file;
  const auto hold = std::get<UploadStarted>(fs.ask(HoldFile{file}).value());
  const auto collect = [&] {
    while (fs.machine.removal_pending()) REQUIRE(fs.lead(RemoveStep{.limit = 10}));
    check_sound(fs);
  };
  size_t garbage = 0;
  SUBCASE("replaced") { fs.put_object("k", "new"); }
  SUBCASE("removed while it is appended to") {
    REQUIRE(fs.ask(OpenAppend{.path = "/b/k"}));
    REQUIRE(fs.remove("/b/k"));
    garbage = 1;  // the open append block becomes garbage
  }
  SUBCASE("joined to a file that is removed") {
    REQUIRE(fs.put("/b/other", {300}));
    REQUIRE(fs.ask(Concatenate{.path = "/b/other", .sources = {"/b/k"}}));
    check_sound(fs);
    REQUIRE(fs.remove("/b/other"));
    garbage = 1;
  }
  collect();
  CHECK_EQ(fs.machine.locate(file, {}).value().length, 500);
  CHECK_EQ(fs.machine.garbage({}, 10).size(), garbage);
  REQUIRE(fs.lead(ExpireLease{.file = hold.file, .epoch = hold.epoch}));
  collect();
  CHECK_FALSE(fs.machine.locate(file, {}));
  CHECK_EQ(fs.machine.garbage({}, 10).size(), garbage + 1);
}

}  // namespace
}  // namespace dogfs::metadata
