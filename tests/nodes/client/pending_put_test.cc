// Tests puts that upload and publish in separate calls, and the PutOptions callbacks built on them.

#include "nodes/client/put/pending_put.h"

#include <set>

#include "core/env/deadline.h"
#include "core/namespace/api/objects/labels.h"

#include "tests/nodes/gated_source.h"
#include "tests/nodes/small_files.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

constexpr size_t kPendingPackedBytes = 20'000;
constexpr size_t kPendingUploadBytes = 2 * limits::kMiB + 5;  // three blocks
constexpr uint64_t kOutdatedStamp = 0x5ca1ab1e;

// The commands that reached the metadata server.
struct PutCommands {
  int starts = 0;
  int commits = 0;
  int renewals = 0;
  int abandons = 0;
  std::set<std::pair<BlockId, uint64_t>> pack_places;

  void watch(LocalCluster& cluster) {
    cluster.metadata.falsify = [this](metadata::Operation& operation) {
      if (std::holds_alternative<metadata::StartUpload>(operation)) ++starts;
      if (std::holds_alternative<metadata::CommitBlocks>(operation)) ++commits;
      if (std::holds_alternative<metadata::RenewLease>(operation)) ++renewals;
      if (std::holds_alternative<metadata::AbandonUpload>(operation)) ++abandons;
      if (const auto* packed = std::get_if<metadata::PutPacked>(&operation))
        pack_places.emplace(packed->block, packed->block_offset);
    };
  }
};

// Builds a write that requires the bucket's settings to match `stamp`. 0 matches any settings.
metadata::ObjectWrite write_with_stamp(uint64_t stamp) {
  return {.name = {.bucket = {"bucket", stamp}, .key = "key"}};
}

metadata::Labels labels_with_etag(std::string etag) {
  return {{metadata::LabelKind::kHeader, std::string(metadata::kEtagLabel), std::move(etag)}};
}

Publication publication_with_stamp(uint64_t stamp, std::string etag) {
  return {.target = {.object = write_with_stamp(stamp)},
          .attributes = {.labels = labels_with_etag(std::move(etag))}};
}

Task<> create_test_bucket(Client& client) {
  const auto made = co_await client.change_objects(metadata::CreateBucket{"bucket", {}});
  REQUIRE_MESSAGE(made.has_value(), made.error().message);
}

std::optional<std::string> etag_of_test_object(LocalCluster& cluster) {
  const auto found = cluster.metadata.machine.stat("/bucket/key");
  if (!found) return std::nullopt;
  return metadata::find_label(found->inode.labels, metadata::LabelKind::kHeader,
                              metadata::kEtagLabel);
}

Task<Result<void>> answer_refusal_with(Result<void> answer) { co_return answer; }

}  // namespace

TEST_CASE("a refused publish is repeated with another decision, and no byte is sent again") {
  for (const size_t size : {size_t{kInline}, kPendingPackedBytes, kPendingUploadBytes}) {
    CAPTURE(size);
    PutCommands commands;
    LocalCluster cluster({.inline_bytes = kInline, .pack = true});
    commands.watch(cluster);
    const std::string bytes = pattern(size, 1);
    REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
      co_await create_test_bucket(client);
      MemorySource source(bytes);
      const auto put = client.begin_put("/bucket/key", source, {});
      const auto stored = co_await put->store({.object = write_with_stamp(0)});
      REQUIRE((stored == metadata::ObjectOutcome::kDone));
      const auto refused = co_await put->publish(publication_with_stamp(kOutdatedStamp, "first"));
      REQUIRE_MESSAGE(refused.has_value(), refused.error().message);
      CHECK((refused->object.outcome == metadata::ObjectOutcome::kStale));
      CHECK_FALSE(cluster.metadata.machine.stat("/bucket/key").has_value());
      const auto done = co_await put->publish(publication_with_stamp(0, "second"));
      REQUIRE_MESSAGE(done.has_value(), done.error().message);
      CHECK((done->object.outcome == metadata::ObjectOutcome::kDone));
      CHECK_EQ(done->bytes, size);
    }));
    CHECK_EQ(commands.starts, size == kPendingUploadBytes ? 1 : 0);
    CHECK_EQ(commands.commits, size == kPendingUploadBytes ? 3 : 0);
    CHECK_EQ(commands.pack_places.size(), size == kPendingPackedBytes ? 1u : 0u);
    CHECK_EQ(commands.abandons, 0);
    CHECK((etag_of_test_object(cluster) == "second"));
    CHECK((read(cluster, "/bucket/key") == bytes));
    check_sound(cluster);
  }
}

TEST_CASE("a refused store is repeated, and loses no byte that it has read already") {
  LocalCluster cluster({.inline_bytes = kInline, .pack = true});
  const std::string bytes = pattern(kPendingUploadBytes, 2);
  REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
    co_await create_test_bucket(client);
    MemorySource source(bytes);
    const auto put = client.begin_put("/bucket/key", source, {});
    const auto refused = co_await put->store({.object = write_with_stamp(kOutdatedStamp)});
    CHECK((refused == metadata::ObjectOutcome::kStale));
    CHECK_EQ(blocks(cluster), 0u);
    const auto stored = co_await put->store({.object = write_with_stamp(0)});
    REQUIRE((stored == metadata::ObjectOutcome::kDone));
    CHECK((co_await put->publish(publication_with_stamp(0, "etag"))).has_value());
  }));
  CHECK((read(cluster, "/bucket/key") == bytes));
}

TEST_CASE("the lease of stored blocks is renewed until they are published, and no longer") {
  PutCommands commands;
  LocalCluster cluster({.inline_bytes = kInline, .pack = true});
  commands.watch(cluster);
  REQUIRE(cluster.run(
      [&](Env& env, Client& client) -> Task<> {
        co_await create_test_bucket(client);
        MemorySource source(pattern(kPendingUploadBytes, 3));
        const auto put = client.begin_put("/bucket/key", source, {});
        REQUIRE((co_await put->store({.object = write_with_stamp(0)})).has_value());
        co_await env.sleep(25s);
        CHECK_EQ(commands.renewals, 2);
        // Frequent refused publications must not postpone the renewal of the upload's lease.
        for (int i = 0; i < 5; ++i) {
          REQUIRE((co_await put->publish(publication_with_stamp(kOutdatedStamp, "e"))).has_value());
          co_await env.sleep(2s);
        }
        CHECK_EQ(commands.renewals, 3);
        REQUIRE((co_await put->publish(publication_with_stamp(0, "e"))).has_value());
        co_await env.sleep(25s);
        CHECK_EQ(commands.renewals, 3);
      },
      120s));
  CHECK((etag_of_test_object(cluster) == "e"));
}

TEST_CASE("stored bytes that are never published are given up") {
  for (const std::string_view end : {"abandoned", "destroyed", "failed", "cancelled"}) {
    CAPTURE(end);
    PutCommands commands;
    const bool never = false;
    LocalCluster cluster({});
    commands.watch(cluster);
    const std::string bytes = pattern(kPendingUploadBytes, 4);
    REQUIRE(cluster.run([&](Env& env, Client& client) -> Task<> {
      GatedSource stalling(env, bytes, 2 * limits::kMiB, never);
      MemorySource whole(bytes);
      auto put = end == "cancelled" ? client.begin_put("/f", stalling, {})
                                    : client.begin_put("/f", whole, {});
      const auto stored = co_await within(env, 5s, put->store({}));
      CHECK_EQ(stored.has_value(), end != "cancelled");
      CHECK_EQ(cluster.metadata.machine.counters().uploads, 1u);
      if (end == "abandoned") co_await put->abandon();
      if (end == "failed") {
        const Publication other{.target = {.version = metadata::FileVersion{InodeId(9), 9}}};
        CHECK_FALSE((co_await put->publish(other)).has_value());
      }
      CHECK_EQ(commands.abandons, end == "abandoned" || end == "failed" ? 1 : 0);
      put.reset();
      co_await env.sleep(15s);
    }));
    CHECK_EQ(commands.abandons, 1);
    CHECK_EQ(commands.renewals, 0);
    CHECK_EQ(cluster.metadata.machine.counters().uploads, 0u);
    CHECK_EQ(cluster.metadata.machine.counters().files, 0u);
    cluster.world.run_for(40s);
    CHECK_EQ(cluster.shards_on_disks(), 0u);
    check_sound(cluster);
  }
}

TEST_CASE("the callbacks of PutOptions name the object, label it, and answer its refusal") {
  for (const size_t size : {size_t{kInline}, kPendingPackedBytes, kPendingUploadBytes}) {
    for (const std::string_view answer : {"again", "error", "no callback"}) {
      CAPTURE(size);
      CAPTURE(answer);
      PutCommands commands;
      LocalCluster cluster({.inline_bytes = kInline, .pack = true});
      commands.watch(cluster);
      const std::string bytes = pattern(size, 5);
      int completions = 0;
      std::vector<metadata::ObjectOutcome> refusals;
      PutOptions options;
      // The first publication is refused.
      options.object = [&] { return write_with_stamp(completions == 1 ? kOutdatedStamp : 0); };
      options.complete = [&](metadata::InodeAttributes& file) {
        file.labels = labels_with_etag(std::to_string(++completions));
      };
      if (answer != "no callback")
        options.refused = [&](metadata::ObjectOutcome outcome) {
          refusals.push_back(outcome);
          return answer_refusal_with(answer == "again" ? Result<void>()
                                                       : fail(Code::kUnavailable, "my reason"));
        };
      std::optional<Result<PutResult>> put;
      REQUIRE(cluster.run([&](Env&, Client& client) -> Task<> {
        co_await create_test_bucket(client);
        MemorySource source(bytes);
        put = co_await client.put("/bucket/key", source, options);
      }));
      if (answer != "no callback")
        CHECK((refusals == std::vector{metadata::ObjectOutcome::kStale}));
      CHECK_EQ(commands.starts, size == kPendingUploadBytes ? 1 : 0);
      CHECK_EQ(cluster.metadata.machine.counters().uploads, 0u);
      REQUIRE_EQ(put->has_value(), answer == "again");
      if (answer == "again") {
        CHECK((etag_of_test_object(cluster) == "2"));
        CHECK((read(cluster, "/bucket/key") == bytes));
        continue;
      }
      CHECK(put->error().is(answer == "error" ? Code::kUnavailable : Code::kPrecondition));
      CHECK_EQ(put->error().message, answer == "error" ? "my reason" : "the object was refused");
      CHECK_FALSE(cluster.metadata.machine.stat("/bucket/key").has_value());
    }
  }
}

}  // namespace dogfs::nodes::testing
