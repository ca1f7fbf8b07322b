#include "tests/core/namespace/objects/object_fixture.h"

#include <fmt/ranges.h>

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

template <class Kind, class Variant>
Kind expected_kind(Result<Variant> response) {
  REQUIRE_MESSAGE(response.has_value(), (response ? "" : response.error().message));
  return std::get<Kind>(*std::move(response));
}

InodeAttributes with_etag(const std::string& etag) {
  return {.labels = {{LabelKind::kHeader, std::string(kEtagLabel), etag}}};
}

}  // namespace

ObjectFixture::ObjectFixture(const std::string& versioning, uint32_t version)
    : ClusterFixture(6, "rs-4-2", version) {
  REQUIRE(make_directory("/b"));
  if (!versioning.empty()) set_versioning(versioning);
}

void ObjectFixture::set_versioning(const std::string& versioning) {
  REQUIRE(ask(SetAttributes{
      .path = "/b", .labels = {{LabelKind::kXattr, std::string(kVersioningLabel), versioning}}}));
}

void ObjectFixture::upgrade() {
  for (uint32_t i = 1; i <= 6; ++i) {
    RegisterNode upgraded = server(i);
    upgraded.newest_version = kLatestClusterVersion;
    REQUIRE(lead(upgraded));
  }
  expected_kind<Done>(lead(SetClusterVersion{kObjectRowsVersion}));
}

ObjectChanged ObjectFixture::change(Operation operation) {
  return expected_kind<ObjectChanged>(ask(std::move(operation)));
}

ObjectChanged ObjectFixture::put_object(const std::string& key, const std::string& content,
                                        ObjectConditions conditions) {
  return change(PutInline{.path = {},
                          .content = content,
                          .attributes = with_etag(content),
                          .object = ObjectWrite{name(key), std::move(conditions)}});
}

ObjectChanged ObjectFixture::delete_object(const std::string& key, const std::string& version) {
  return change(DeleteObject{.name = name(key, version)});
}

std::string ObjectFixture::begin_multipart(const std::string& key) {
  return change(BeginMultipart{.name = name(key), .labels = {}}).version;
}

NamedPart ObjectFixture::put_part(const std::string& key, const std::string& upload,
                                  uint32_t number, uint64_t length) {
  const ObjectWrite part{.name = name(key), .upload = upload, .part = number};
  const auto started = expected_kind<UploadStarted>(ask(StartUpload{.path = {}, .object = part}));
  const auto placed = expected_kind<BlocksAllocated>(ask(AllocateBlocks{
      .file = started.file, .epoch = started.epoch, .file_offset = 0, .lengths = {length}}));
  REQUIRE(commit(started, placed.blocks.at(0), placed.blocks.at(0).shards.size()));
  const ObjectChanged changed = change(
      Publish{.file = started.file, .epoch = started.epoch, .length = length, .object = part});
  REQUIRE(changed.outcome == ObjectOutcome::kDone);
  return {number, started.file.file};
}

std::optional<ObjectVersion> ObjectFixture::find(const std::string& key,
                                                 const std::string& version) const {
  return expected_kind<ObjectFound>(machine.answer(ObjectQuery{name(key, version)})).object;
}

KeyListing ObjectFixture::page(KeyRange range, bool versions) const {
  return expected_kind<KeyListing>(
      machine.answer(ObjectsQuery{{.name = "b"}, std::move(range), versions}));
}

std::string ObjectFixture::keys(const std::string& prefix, const std::string& delimiter,
                                uint32_t limit) const {
  std::vector<std::string> keys;
  std::vector<std::string> prefixes;
  for (KeyListing listed{.more = true}; listed.more;) {
    listed = page({.prefix = prefix, .delimiter = delimiter, .after = listed.last, .limit = limit});
    for (const ObjectVersion& object : listed.objects) keys.push_back(object.key);
    prefixes.insert(prefixes.end(), listed.prefixes.begin(), listed.prefixes.end());
  }
  keys.insert(keys.end(), prefixes.begin(), prefixes.end());
  return fmt::to_string(fmt::join(keys, " "));
}

std::string ObjectFixture::versions(uint32_t limit) const {
  std::vector<std::string> out;
  for (KeyListing listed{.more = true}; listed.more;) {
    listed = page({.after = listed.last, .after_id = listed.last_id, .limit = limit}, true);
    for (const ObjectVersion& object : listed.objects)
      out.push_back(object.key + "=" + (object.delete_marker ? "!" : object.etag));
  }
  return fmt::to_string(fmt::join(out, " "));
}

}  // namespace dogfs::metadata
