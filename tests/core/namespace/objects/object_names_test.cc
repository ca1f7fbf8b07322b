// Directories that keys of objects imply, conditions on versions, and labels that describe content.
#include "core/namespace/rules/objects/object_names.h"

#include "core/namespace/api/cluster_version.h"

#include "tests/core/namespace/cluster_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

Response imply(ClusterFixture& fs, const std::string& path) {
  return fs.ask(MakeDirectory{.path = path, .parents = true, .policy = {}, .implied = true});
}

std::string labels_at(const ClusterFixture& fs, const std::string& path) {
  std::string out;
  for (const Label& label : fs.machine.stat(path)->inode.labels)
    out += (out.empty() ? "" : " ") + label.name;
  return out;
}

FileVersion version_at(const ClusterFixture& fs, const std::string& path) {
  return fs.machine.stat(path)->version();
}

TEST_CASE("a file in the way becomes the object of the directory that takes its place") {
  ClusterFixture fs;
  REQUIRE(fs.make_directory("/b"));
  REQUIRE(fs.put("/b/a", {5000}));
  const InodeId file = fs.machine.stat("/b/a")->id;
  CHECK_EQ(outcome(imply(fs, "/b/a/c/d")), "ok");
  CHECK_EQ(fs.names("/b/a"), "%s3-own c/");
  CHECK_EQ(fs.machine.stat("/b/a/%s3-own")->id, file);
  CHECK_EQ(fs.machine.stat("/b/a/%s3-own")->length, 5000);
  CHECK_EQ(labels_at(fs, "/b/a"), "s3.implied s3.own");
  CHECK_EQ(labels_at(fs, "/b/a/c"), "s3.implied");
  CHECK_EQ(labels_at(fs, "/b"), "");
  check_sound(fs);
  CHECK_EQ(outcome(imply(fs, "/b/a/c/d")), "ok");  // repeating the call changes nothing
  CHECK_EQ(fs.names("/b/a/c"), "d/");
  REQUIRE(fs.put("/f"));
  CHECK_EQ(outcome(imply(fs, "/f/a")), "precondition");
  CHECK_EQ(outcome(imply(fs, "/.trash/a")), "invalid");
}

TEST_CASE("a directory knows of its own object from the entry on that brings it") {
  ClusterFixture fs;
  REQUIRE(fs.make_directory("/b/a", true));
  REQUIRE(fs.put_inline("/b/a/%s3-own", "1"));
  CHECK_EQ(labels_at(fs, "/b/a"), "s3.own");
  REQUIRE(fs.make_directory("/b/c"));
  REQUIRE(fs.move("/b/a/%s3-own", "/b/c/%s3-own"));
  REQUIRE(fs.put_inline("/b/c/%s3-own", "2"));
  CHECK_EQ(labels_at(fs, "/b/c"), "s3.own");
  check_sound(fs);
}

TEST_CASE("a quota counts directories that are implied") {
  ClusterFixture fs;
  REQUIRE(fs.make_directory("/b"));
  REQUIRE(fs.put("/b/a"));
  REQUIRE(fs.ask(SetQuota{.path = "/b", .quota = {.bytes = {}, .entries = 2}}));
  CHECK_EQ(outcome(imply(fs, "/b/a/c")), "no_space");
  CHECK_EQ(outcome(imply(fs, "/b/a")), "ok");
  check_sound(fs);
}

TEST_CASE("a move and a removal may demand what is there") {
  ClusterFixture fs;
  REQUIRE(fs.put("/a"));
  REQUIRE(fs.put("/b"));
  const FileVersion old = version_at(fs, "/b");
  REQUIRE(fs.put("/b"));
  CHECK_EQ(outcome(fs.ask(Rename{.from = "/a", .to = "/b", .version = old})), "precondition");
  CHECK_EQ(outcome(fs.ask(Rename{.from = "/a", .to = "/c", .version = old})), "precondition");
  CHECK_EQ(outcome(fs.ask(Remove{.path = "/b", .version = old})), "precondition");
  CHECK_EQ(fs.names("/"), "a b");
  const FileVersion now = version_at(fs, "/b");
  CHECK_EQ(outcome(fs.ask(Rename{.from = "/a", .to = "/b", .version = now})), "ok");
  CHECK_EQ(outcome(fs.ask(Remove{.path = "/b", .version = version_at(fs, "/b")})), "ok");
  CHECK_EQ(fs.names("/"), "");
}

PutInline labelled(const std::string& path, const std::string& content) {
  PutInline put{.path = path, .policy = {}, .content = content};
  put.attributes.labels = {{LabelKind::kHeader, "content-type", "text/plain"},
                           {LabelKind::kHeader, "etag", "abc"},
                           {LabelKind::kHeader, "x-amz-checksum-crc32", "AAAA"}};
  return put;
}

TEST_CASE("labels that speak of a file's bytes go when these change") {
  ClusterFixture fs;
  REQUIRE(fs.ask(labelled("/f", "12345")));
  REQUIRE(fs.ask(Truncate{.path = "/f", .length = 5}));
  CHECK_EQ(labels_at(fs, "/f"), "content-type etag x-amz-checksum-crc32");
  REQUIRE(fs.ask(Truncate{.path = "/f", .length = 3}));
  CHECK_EQ(labels_at(fs, "/f"), "content-type");
  REQUIRE(fs.ask(labelled("/f", "12345")));
  REQUIRE(fs.ask(labelled("/g", "6")));
  REQUIRE(fs.ask(Concatenate{.path = "/f", .sources = {"/g"}}));
  CHECK_EQ(labels_at(fs, "/f"), "content-type");
  ClusterFixture older(6, "rs-4-2", kObjectsVersion - 1);
  REQUIRE(older.ask(labelled("/f", "12345")));
  REQUIRE(older.ask(Truncate{.path = "/f", .length = 3}));
  CHECK_EQ(labels_at(older, "/f"), "content-type etag x-amz-checksum-crc32");
}

TEST_CASE("a copy may have other labels, of one version of its source") {
  ClusterFixture fs;
  REQUIRE(fs.ask(labelled("/f", "12345")));
  Copy copy{.from = "/f", .to = "/g"};
  copy.from_version = version_at(fs, "/f");
  copy.attributes = InodeAttributes{.labels = {{LabelKind::kTag, "t", "1"}}};
  CHECK_EQ(outcome(fs.ask(copy)), "ok");
  CHECK_EQ(labels_at(fs, "/g"), "t");
  REQUIRE(fs.put("/f"));
  CHECK_EQ(outcome(fs.ask(copy)), "precondition");
}

TEST_CASE("a listing gives the labels that were asked for") {
  ClusterFixture fs;
  REQUIRE(fs.ask(labelled("/f", "12345")));
  const auto listed = fs.machine.list({.path = "/", .after = "", .limit = 10, .labels = {"etag"}});
  REQUIRE(listed);
  REQUIRE_EQ(listed->entries.at(0).attributes.inode.labels.size(), 1);
  CHECK_EQ(listed->entries.at(0).attributes.inode.labels.at(0).value, "abc");
}

}  // namespace
}  // namespace dogfs::metadata
