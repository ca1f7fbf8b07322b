// Noncurrent versions as gateways keep them in a cluster below kObjectRowsVersion.
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/legacy/legacy.h"
#include "core/namespace/rules/objects/object_names.h"

#include "tests/core/namespace/cluster_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

const std::string kFormer = "/b/%s3-versions/a/%s3-own";

Keep keep(const std::string& marker = {}) {
  return {.directory = kFormer, .unversioned = true, .marker = marker};
}

PutInline kept_version_of(const std::string& content, const std::string& version) {
  PutInline put{.path = "/b/a", .policy = {}, .content = content};
  if (!version.empty())
    put.attributes.labels = {{LabelKind::kXattr, std::string(kVersionLabel), version}};
  put.keep = keep();
  return put;
}

std::string find(const Attributes& attributes, std::string_view name) {
  for (const Label& label : attributes.inode.labels)
    if (label.name == name) return label.value.empty() ? "set" : label.value;
  return "";
}

// Lists the noncurrent versions, latest first, as in "v2 null".
std::string noncurrent_ids(const ClusterFixture& fs) {
  const auto listed =
      fs.machine.list({.path = kFormer,
                       .after = "",
                       .limit = 100,
                       .labels = {std::string(kVersionLabel), std::string(kMarkerLabel)}});
  if (!listed) return std::string(code_name(listed.error().code));
  std::string out;
  for (const ListEntry& entry : listed->entries) {
    const std::string version = find(entry.attributes, kVersionLabel);
    out += (out.empty() ? "" : " ") + (version.empty() ? "null" : version);
    if (!find(entry.attributes, kMarkerLabel).empty()) out += "!";
  }
  return out;
}

TEST_CASE("what is replaced is kept, the latest first") {
  ClusterFixture fs(6, "rs-4-2", kObjectRowsVersion - 1);
  REQUIRE(fs.make_directory("/b"));
  CHECK_EQ(outcome(fs.ask(kept_version_of("1", ""))), "ok");
  CHECK_EQ(noncurrent_ids(fs), "not_found");  // the first put replaced no version
  CHECK_EQ(outcome(fs.ask(kept_version_of("2", "v2"))), "ok");
  CHECK_EQ(outcome(fs.ask(kept_version_of("3", "v3"))), "ok");
  CHECK_EQ(noncurrent_ids(fs), "v2 null");
  CHECK_EQ(find(*fs.machine.stat("/b/a"), kVersionLabel), "v3");
  CHECK_EQ(find(*fs.machine.stat("/b/%s3-versions/a"), kOwnLabel), "set");
  check_sound(fs);
  REQUIRE(fs.put("/b/x", {5000}));
  CHECK_EQ(outcome(fs.ask(Rename{.from = "/b/x", .to = "/b/a", .keep = keep()})), "ok");
  CHECK_EQ(noncurrent_ids(fs), "v3 v2 null");
  REQUIRE(fs.put("/b/y", {5000}));
  CHECK_EQ(outcome(fs.ask(Copy{.from = "/b/y", .to = "/b/a", .keep = keep()})), "ok");
  CHECK_EQ(noncurrent_ids(fs), "null v3 v2 null");
  const auto upload = fs.write("/b/a", {5000});
  REQUIRE(upload);
  Publish publish{.file = upload->file, .epoch = upload->epoch, .path = "/b/a", .length = 5000};
  publish.keep = keep();
  CHECK_EQ(outcome(fs.ask(publish)), "ok");
  CHECK_EQ(noncurrent_ids(fs), "null null v3 v2 null");
  check_sound(fs);
}

TEST_CASE("only versions are kept when that is said") {
  ClusterFixture fs(6, "rs-4-2", kObjectRowsVersion - 1);
  REQUIRE(fs.make_directory("/b"));
  PutInline next = kept_version_of("1", "v1");
  REQUIRE(fs.ask(next));
  next = kept_version_of("2", "");
  next.keep->unversioned = false;
  REQUIRE(fs.ask(next));
  CHECK_EQ(noncurrent_ids(fs), "v1");
  REQUIRE(fs.ask(next));  // a file without a version id is replaced permanently
  CHECK_EQ(noncurrent_ids(fs), "v1");
  check_sound(fs);
}

TEST_CASE("a removal leaves a marker, also when there is nothing") {
  ClusterFixture fs(6, "rs-4-2", kObjectRowsVersion - 1);
  REQUIRE(fs.make_directory("/b"));
  REQUIRE(fs.ask(kept_version_of("1", "v1")));
  CHECK_EQ(outcome(fs.ask(Remove{.path = "/b/a", .keep = keep("m1")})), "ok");
  CHECK_EQ(fs.names("/b"), "%s3-versions/");
  CHECK_EQ(noncurrent_ids(fs), "m1! v1");
  CHECK_EQ(outcome(fs.ask(Remove{.path = "/b/a", .keep = keep()})), "ok");
  CHECK_EQ(noncurrent_ids(fs), "null! m1! v1");
  CHECK_EQ(outcome(fs.ask(Remove{.path = "/b", .keep = keep("m2")})), "precondition");
  check_sound(fs);
}

TEST_CASE("a quota counts what is kept, and a refused operation changes nothing") {
  ClusterFixture fs(6, "rs-4-2", kObjectRowsVersion - 1);
  REQUIRE(fs.make_directory("/b"));
  REQUIRE(fs.ask(kept_version_of("12345", "v1")));
  REQUIRE(fs.ask(SetQuota{.path = "/b", .quota = {.bytes = 9, .entries = {}}}));
  CHECK_EQ(outcome(fs.ask(kept_version_of("12345", "v2"))), "no_space");
  CHECK_EQ(noncurrent_ids(fs), "not_found");
  CHECK_EQ(outcome(fs.ask(kept_version_of("1234", "v2"))), "ok");
  REQUIRE(fs.ask(SetQuota{.path = "/b", .quota = {.bytes = {}, .entries = 5}}));
  CHECK_EQ(outcome(fs.ask(kept_version_of("1", "v3"))), "no_space");
  CHECK_EQ(find(*fs.machine.stat("/b/a"), kVersionLabel), "v2");
  check_sound(fs);
}

}  // namespace
}  // namespace dogfs::metadata
