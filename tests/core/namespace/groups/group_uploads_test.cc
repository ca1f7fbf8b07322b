// Multipart uploads in a partitioned cluster.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/api/objects/key_path.h"
#include "sim/mutants/mutation.h"

#include "tests/core/namespace/cluster_fixture.h"
#include "tests/core/namespace/groups/groups_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

using KeysAndUploads = std::vector<std::pair<std::string, std::string>>;

// Makes the bucket "b", and S3 requests to it.
class UploadingGroups : public GroupsFixture {
 public:
  void split_in_four(uint64_t stripe_names = 0) {
    const GroupId upper = split(kRootGroup, stripe_names);
    split(kRootGroup);
    split(upper);
  }
  void make_bucket() { REQUIRE(change(CreateBucket{.name = "b"}) == ObjectOutcome::kDone); }

  static ObjectName name(const std::string& key) { return {.bucket = {.name = "b"}, .key = key}; }
  template <class Kind, class Variant>
  static Kind expect(Result<Variant> response) {
    REQUIRE_MESSAGE(response.has_value(), (response ? "" : response.error().message));
    return std::get<Kind>(*std::move(response));
  }
  ObjectOutcome change(const Operation& operation) {
    return expect<ObjectChanged>(ask(operation)).outcome;
  }

  std::string begin_upload(const std::string& key) {
    std::string id =
        expect<ObjectChanged>(ask(BeginMultipart{.name = name(key), .labels = {}})).version;
    begun.emplace_back(key, id);
    return id;
  }
  NamedPart put_part(const std::string& key, const std::string& id, uint32_t number) {
    const ObjectWrite part{.name = name(key), .upload = id, .part = number};
    const auto lease = expect<UploadStarted>(ask(StartUpload{.path = {}, .object = part}));
    const auto placed = expect<BlocksAllocated>(ask(AllocateBlocks{
        .file = lease.file, .epoch = lease.epoch, .file_offset = 0, .lengths = {kPartBytes}}));
    const PlacedBlock& block = placed.blocks.at(0);
    REQUIRE(ask(CommitBlocks{
        lease.file, lease.epoch, {ClusterFixture::committed(block, block.shards.size())}}));
    const Publish publish{
        .file = lease.file, .epoch = lease.epoch, .length = kPartBytes, .object = part};
    REQUIRE(change(publish) == ObjectOutcome::kDone);
    return {number, lease.file.file};
  }
  void complete(const std::string& key, const std::string& id) {
    const CompleteMultipart completion{.to = {.name = name(key), .upload = id},
                                       .parts = {put_part(key, id, 1), put_part(key, id, 2)},
                                       .labels = {},
                                       .length = 2 * kPartBytes};
    REQUIRE(change(completion) == ObjectOutcome::kDone);
  }

  KeysAndUploads listed(KeyRange range = {.limit = 3}) {
    for (KeysAndUploads out;;) {
      const auto page = expect<KeyListing>(read(UploadsQuery{{.name = "b"}, range}));
      for (const BegunUpload& upload : page.uploads) out.emplace_back(upload.key, upload.id);
      for (const std::string& prefix : page.prefixes) out.emplace_back(prefix, "");
      if (!page.more) return out;
      range.after = page.last;
      range.after_id = page.last_id;
    }
  }
  // Returns the uploads in listing order: by key, and then oldest first.
  KeysAndUploads expected() const {
    const std::multimap<std::string, std::string> by_key(begun.begin(), begun.end());
    return {by_key.begin(), by_key.end()};
  }

  // Splits into four groups, and begins uploads before and after the bucket is spread over them.
  void begin_around_a_split() {
    make_bucket();
    for (const char* key : {"k0", "k1", "d/k"}) begin_upload(key);
    split_in_four(1);
    for (const char* key : {"k0", "k1", "k2", "k3", "k4", "k0", "d/k", "d/l", "e/k"})
      begin_upload(key);
  }

  static constexpr uint64_t kPartBytes = 1500;
  KeysAndUploads begun;
};

TEST_CASE("a multipart upload and the reads of its object stay in the group of the key") {
  UploadingGroups fs;
  fs.split_in_four();
  fs.make_bucket();
  const uint64_t rounds = fs.lock_rounds;
  std::set<GroupId> used;
  for (int i = 0; i < 24; ++i) {
    // Cycles through keys at the bucket's top, in a new folder, and in an existing folder.
    const std::string key = i % 3 == 0 ? fmt::format("k{}", i) : fmt::format("d{}/e/k{}", i / 3, i);
    CAPTURE(key);
    const std::string id = fs.begin_upload(key);
    const std::string aborted = fs.begin_upload(key);
    fs.put_part(key, aborted, 1);
    const PartsQuery parts{.name = fs.name(key), .upload = aborted, .limit = 9};
    CHECK_EQ(fs.expect<PartListing>(fs.read(parts)).parts.size(), 1u);
    CHECK(fs.change(AbortMultipart{fs.name(key), aborted}) == ObjectOutcome::kDone);
    fs.complete(key, id);
    const auto place = fs.expect<FileLocation>(fs.read(LocateQuery{.path = "/b/" + key}));
    CHECK_EQ(place.blocks.size(), 2u);
    REQUIRE_EQ(fs.lock_rounds, rounds);
    used.insert(fs.last_asked);
  }
  CHECK(used.size() > 2);
  const auto left = fs.expect<Listing>(fs.read(ListQuery{.path = "/b", .limit = 99}));
  CHECK(std::ranges::none_of(left.entries, is_uploads_name, &ListEntry::name));
  fs.check();
}

TEST_CASE("uploads from before and after a split are listed in order, and can be completed") {
  UploadingGroups fs;
  fs.begin_around_a_split();
  CHECK(fs.listed() == fs.expected());
  CHECK(fs.listed({.prefix = "d", .delimiter = "/", .limit = 1}) == KeysAndUploads{{"d/", ""}});
  for (const auto& [key, id] : fs.begun) fs.complete(key, id);
  CHECK(fs.listed().empty());
  fs.check();
}

TEST_CASE("the groups list each upload from their own rows") {
  UploadingGroups fs;
  fs.begin_around_a_split();
  std::set<std::pair<std::string, std::string>> merged;
  for (const auto& [group, machine] : fs.groups) {
    const auto page = fs.expect<KeyListing>(machine.answer(UploadsQuery{{.name = "b"}, {}}));
    for (const BegunUpload& upload : page.uploads) merged.emplace(upload.key, upload.id);
  }
  CHECK(KeysAndUploads(merged.begin(), merged.end()) == fs.expected());
}

TEST_CASE("the uploads of a key keep their order when its folder changes groups") {
  UploadingGroups fs;
  fs.split_in_four();
  fs.make_bucket();
  for (int i = 0; i < 8; ++i) {
    const std::string folder = fmt::format("/b/d{}", i);
    REQUIRE(fs.ask(MakeDirectory{.path = folder}));
    REQUIRE(fs.ask(Rename{.from = folder, .to = "/b/moved"}));
    // Begins more uploads in earlier rounds, so that log indexes do not reflect the uploads' order.
    for (int more = i; more < 8; ++more) fs.begin_upload("moved/k");
    REQUIRE(fs.ask(Remove{.path = "/b/moved", .forever = true}));
  }
  CHECK(fs.listed({}) == fs.expected());
}

TEST_CASE("uploads do not keep a striped bucket from being deleted, but an object does") {
  UploadingGroups fs;
  fs.begin_around_a_split();
  fs.put_part(fs.begun.back().first, fs.begun.back().second, 1);
  REQUIRE(fs.ask(PutInline{.path = "/b/object", .content = "bytes"}));
  CHECK(fs.change(DeleteBucket{{.name = "b"}}) == ObjectOutcome::kBucketNotEmpty);
  REQUIRE(fs.ask(Remove{.path = "/b/object", .forever = true}));
  CHECK(fs.change(DeleteBucket{{.name = "b"}}) == ObjectOutcome::kDone);
  fs.check();
}

#ifdef DOGFS_MUTANTS
TEST_CASE("planted M435 and M436: a listing that leaves out uploads directories is wrong") {
  UploadingGroups fs;
  fs.begin_around_a_split();
  for (const char* mutant : {"M435", "M436"}) {
    mutation::plant(mutant);
    const KeysAndUploads listed = fs.listed();
    mutation::plant("");
    CHECK_MESSAGE(listed != fs.expected(), mutant);
  }
}
#endif

}  // namespace
}  // namespace dogfs::metadata
