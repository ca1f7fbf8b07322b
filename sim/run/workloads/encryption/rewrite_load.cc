#include "sim/run/workloads/encryption/rewrite_load.h"

#include <algorithm>

#include "core/env/deadline.h"
#include "core/namespace/api/objects/labels.h"
#include "nodes/client/encryption/existing_files.h"
#include "nodes/client/memory_stream.h"
#include "sim/check/content.h"
#include "sim/check/s3/object_paths.h"
#include "sim/run/cluster/cluster.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr const char* kRewriteKey = "rewrites";
constexpr const char* kContestedName = "contested";
constexpr size_t kContestedBytes = 300;
constexpr size_t kThreeFramesBytes = 2 * metadata::kPlainFrameBytes + 100;
constexpr Duration kRewriteRoundPause = 5s;
// The manual's promise, repeated here: clients follow a rotation within this time.
constexpr Duration kRotationFollowedWithin = 1s;

// One test round on one bucket. If faults make a step fail, the round ends unchecked.
class RewriteRound {
 public:
  RewriteRound(Env& env, nodes::Client& client, ReadRecord& record, KeyStreams& streams)
      : env_(env),
        client_(client),
        record_(record),
        streams_(streams),
        top_(fmt::format("{}-rewritten-{}", model::kOpenedDirectory, ++record.last_number)) {}

  Task<> play() {
    (void)co_await record_.errors.watch("a round of encryptions", play_steps());
    (void)co_await client_.remove(top_, true, true);
  }

 private:
  // The client-visible state of an object version, which re-encryption must preserve.
  struct Seen {
    metadata::ObjectVersion version;
    metadata::InodeAttributes attributes;
    std::string bytes;
    bool operator==(const Seen&) const = default;
  };

  Task<Result<void>> play_steps() {
    CO_TRY_VOID(co_await store_plain_files());
    CO_TRY_VOID(co_await rotate());
    CO_TRY_VOID(co_await client_.set_layout(top_, {.encryption_key = kRewriteKey}, false));
    CO_TRY_VOID(co_await encrypt_and_check());
    CO_TRY_VOID(co_await put_and_check("tail", kThreeFramesBytes));
    CO_TRY_VOID(co_await rotate());
    CO_TRY_VOID(co_await put_and_check("joined", kThreeFramesBytes));
    CO_TRY_VOID(co_await client_.concatenate(path("joined"), {path("tail")}));
    for (const char* name : {"twin-1", "twin-2"}) CO_TRY_VOID(co_await put_and_check(name, 40));
    co_return co_await encrypt_and_check();
  }

  std::string path(std::string_view name) const { return fmt::format("{}/{}", top_, name); }

  Task<Result<Buffer>> put(std::string name, size_t size, std::string key = {}) {
    Buffer bytes = make_bytes(size, ++record_.last_number | uint64_t{1} << 63);
    nodes::MemorySource source(bytes);
    const nodes::PutOptions options{
        .attributes = {.owner = "ann",
                       .mode = 0640,
                       .labels = {{metadata::LabelKind::kTag, "name", name}}},
        .in_blocks = size == kThreeFramesBytes,
        .encryption = {std::move(key)}};
    CO_TRY_VOID(co_await client_.put(path(name), source, options));
    co_return bytes;
  }

  Task<Result<void>> store_plain_files() {
    CO_TRY_VOID(co_await client_.make_directory(path("below"), true, {}));
    const metadata::LabelChange versioning{metadata::LabelKind::kXattr,
                                           std::string(metadata::kVersioningLabel), "Enabled"};
    if (env_.random().chance(1, 2))
      CO_TRY_VOID(co_await client_.set_attributes({.path = top_, .labels = {versioning}}));
    for (const char* name : {"twice", "twice", "below/file"})
      CO_TRY_VOID(
          co_await put(name, env_.random().between(1, uint64_t{64} << env_.random().below(10))));
    if (env_.random().chance(1, 2)) CO_TRY_VOID(co_await client_.remove(path("below"), true, true));
    CO_TRY_VOID(co_await put(kContestedName, kContestedBytes));
    co_return Result<void>();
  }

  Task<Result<void>> rotate() {
    auto changed = co_await client_.rotate_key(kRewriteKey);
    if (!changed && changed.error().is(Code::kNotFound))
      changed = co_await client_.create_key(kRewriteKey);
    CO_TRY_VOID(changed);
    CO_TRY(ring, co_await client_.key_ring());
    for (const metadata::RingKey& key : ring.keys)
      if (key.name == kRewriteKey) newest_ = key.id;
    co_await env_.sleep(kRotationFollowedWithin);
    co_return Result<void>();
  }

  void check_keys(const std::string& name, const metadata::FileLocation& location,
                  std::string_view after) {
    if (location.length > 0 && location.segments.empty())
      record_.violations.add(Oracle::kSecrecy, "{} is plain after {}", path(name), after);
    for (const metadata::LocatedSegment& located : location.segments)
      if (located.segment.key.ring_key < newest_)
        record_.violations.add(Oracle::kSecrecy, "after {}, {} has key {}, which was rotated to {}",
                               after, path(name), located.segment.key.ring_key, newest_);
  }

  Task<Result<void>> put_and_check(std::string name, size_t size) {
    CO_TRY(plain, co_await put(name, size));
    CO_TRY(file, co_await client_.attributes(path(name)));
    CO_TRY(location, co_await client_.locate({file.home, file.id}, 0));
    check_keys(name, location, "its put");
    // Without the plain length and the segments, the client returns the stored ciphertext.
    location.plain_length.reset();
    location.segments.clear();
    nodes::MemorySink stored;
    CO_TRY_VOID(co_await client_.get(path(name), stored, {.location = std::move(location)}));
    streams_.add(path(name), plain.text(), stored.bytes, record_.violations);
    ++record_.tally["key_streams_judged"];
    co_return Result<void>();
  }

  Task<Result<std::vector<Seen>>> look(bool rewritten) {
    const metadata::ObjectsQuery query{
        .bucket = {top_.substr(1)}, .versions = true, .with_tags = true};
    CO_TRY(listing, co_await client_.ask_objects<metadata::KeyListing>(query));
    std::vector<Seen> all;
    for (const metadata::ObjectVersion& version : listing.objects) {
      if (rewritten && version.length > 0) {
        CO_TRY(location, co_await client_.locate(version.file, 0));
        check_keys(version.key, location, "the encryption of existing files");
      }
      if (version.key == kContestedName) continue;
      CO_TRY(seen, co_await look_at(version));
      all.push_back(std::move(seen));
    }
    co_return all;
  }

  Task<Result<Seen>> look_at(metadata::ObjectVersion version) {
    Seen seen{.version = version};
    if (version.length == 0) co_return seen;
    seen.version.file = {};
    seen.version.changes = 0;
    seen.version.encryption.reset();
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await client_.get(path(version.key), sink, {.file = version.file}));
    seen.bytes = std::move(sink.bytes);
    if (!version.latest) co_return seen;
    CO_TRY(file, co_await client_.attributes(path(version.key)));
    seen.attributes = std::move(file.inode);
    erase_label(seen.attributes.labels, metadata::LabelKind::kHeader, metadata::kEtagLabel);
    co_return seen;
  }

  // Races a put against the file's re-encryption. Naming the key times it between read and write.
  Task<> overwrite() {
    if (env_.random().chance(1, 4)) co_await env_.sleep(1ms * env_.random().below(4));
    overwritten_ = co_await put(kContestedName, kContestedBytes, kRewriteKey);
  }

  // A writer replaces one file while that file is rewritten. Some first attempts are cut off.
  Task<> encrypt(Nursery& children, Result<nodes::EncryptionReport>& report) {
    bool contested = false;
    const nodes::EncryptionOptions options{.begins = [&](const std::string& begun) {
      if (begun == path(kContestedName) && !std::exchange(contested, true))
        children.spawn(overwrite());
      return nullptr;
    }};
    if (env_.random().chance(1, 3))
      (void)co_await within(env_, kRotationFollowedWithin + 1ms * env_.random().below(100),
                            encrypt_existing(env_, client_, top_, options));
    report = co_await encrypt_existing(env_, client_, top_, options);
    co_await children.join();
  }

  Task<Result<void>> encrypt_and_check() {
    CO_TRY(before, co_await look(false));
    Result<nodes::EncryptionReport> report;
    co_await nursery(env_, [&](Nursery& children) { return encrypt(children, report); });
    CO_TRY(after, co_await look(report && report->remaining.failed.files == 0));
    if (before != after)
      record_.violations.add(Oracle::kWrongBytes,
                             "the encryption of {} has changed bytes, versions or attributes",
                             top_);
    CO_TRY_VOID(report);
    record_.tally["files_rewritten"] += report->encrypted + report->rekeyed;
    record_.tally["versions_rewritten"] += report->versions;
    CO_TRY_VOID(overwritten_);
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await client_.get(path(kContestedName), sink, {}));
    if (sink.bytes != overwritten_->text())
      record_.violations.add(Oracle::kDurability,
                             "a put of {} was lost while the file was encrypted",
                             path(kContestedName));
    co_return Result<void>();
  }

  Env& env_;
  nodes::Client& client_;
  ReadRecord& record_;
  KeyStreams& streams_;
  const std::string top_;
  uint32_t newest_ = 0;  // the newest version of the encryption key
  Result<Buffer> overwritten_ = fail(Code::kUnavailable, "no file was overwritten");
};

}  // namespace

RewriteLoad::RewriteLoad(Cluster& cluster, Duration until, ReadRecord& record)
    : cluster_(cluster), until_(until), record_(record), host_(cluster.add_client()) {
  host_.set_main([this](Env& env) { return main(env); });
}

void RewriteLoad::start() {
  if (!host_.up()) host_.boot();
}

Task<> RewriteLoad::main(Env& env) {
  nodes::Client client(env, cluster_.client_options());
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return run_rounds(env, client);
  });
}

Task<> RewriteLoad::run_rounds(Env& env, nodes::Client& client) {
  const auto goes_on = [this] { return cluster_.world().now() < Instant(until_); };
  while (goes_on()) {
    RewriteRound round(env, client, record_, streams_);
    co_await round.play();
    if (goes_on()) co_await env.sleep(kRewriteRoundPause);
  }
  ended_ = true;
}

}  // namespace dogfs::sim
