// The steps of a generated program that back up, mirror and clone trees whose changes the model
// cannot predict: a bucket with versions, and a path beyond the limits. The promise of such a
// backup is a reading of the bucket, which shares no query with the backup code.

#include <algorithm>
#include <array>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "sim/check/content.h"
#include "sim/run/workloads/backup/backup_site.h"
#include "sim/run/workloads/objects/object_calls.h"
#include "sim/run/workloads/pause.h"
#include "sim/run/workloads/programs/restore_step.h"

namespace dogfs::sim {
namespace {

constexpr const char* kBucketCustomerKey = "a customer's key of 32 bytes ...";

class BucketSteps final : public StepFamily {
 public:
  BucketSteps(Program& program, uint64_t weight) : program_(program) {
    program.add_step(weight, [this] { return take_step(); });
  }

  Task<> finish() override {
    co_await program_.await_calm();
    for (const auto& saved : saved_)
      if (is_stored(saved.first))
        co_await program_.insist([&] { return mirror(saved.first, new_path()); });
    for (const auto step :
         {&BucketSteps::change, &BucketSteps::go_there_and_back, &BucketSteps::clone,
          &BucketSteps::mirror_over_legal_hold, &BucketSteps::mirror_deep_tree})
      co_await program_.insist([&] { return (this->*step)(); });
    co_await program_.insist([this] { return remove_all(); });
  }

 private:
  // The state of each relative path, and of each key with all its versions, in words.
  using Reading = std::map<std::string, std::string>;

  Task<> take_step() {
    co_await program_.attempt({"changes of " + top_}, change());
    co_await program_.attempt({"backup of " + top_}, save());
    co_await site_.check_store();
    std::erase_if(saved_, [this](const auto& saved) { return !is_stored(saved.first); });
    if (saved_.empty()) co_return;
    const uint64_t number =
        (random_.chance(1, 4) ? program_.any_of(saved_) : *saved_.rbegin()).first;
    co_await program_.attempt({fmt::format("mirror of backup {}", number)},
                              mirror(number, standby_));
  }

  bool is_stored(uint64_t number) const {
    return site_.acknowledged().contains(number) && site_.acknowledged().at(number) == top_;
  }
  std::string new_path() { return fmt::format("{}-{:x}", top_, random_.next()); }

  std::string any_key() {
    std::string key(1, static_cast<char>('a' + random_.below(4)));
    while (key.size() < 5 && random_.chance(1, 2)) key += random_.chance(1, 2) ? "/a" : "/b";
    return key;
  }

  ProgramCall set_label(std::string path, std::string_view name, std::string value) {
    return program_.execute(metadata::SetAttributes{
        .path = std::move(path), .labels = {{.name = std::string(name), .value = value}}});
  }

  Task<Result<metadata::KeyListing>> list_versions(std::string top) {
    return client_.ask_objects<metadata::KeyListing>(
        metadata::ObjectsQuery{.bucket = {top.substr(1)}, .versions = true});
  }

  // Few contents and one time, so that only the bytes tell two files apart.
  ProgramCall put(std::string key) {
    if (random_.chance(1, 4)) co_return co_await put_in_parts(key);
    const size_t size = program_.any_of(std::array<size_t, 5>{0, 100, 100, 100, 9000});
    nodes::MemorySource source(make_bytes(size, random_.below(12) | uint64_t{7} << 60));
    nodes::PutOptions options{.modified = WallTime{1'700'000'000'000'000'000},
                              .in_blocks = size > 0 && random_.chance(1, 8)};
    if (random_.chance(1, 6)) options.encryption.customer_key = kBucketCustomerKey;
    if (random_.chance(2, 3))
      options.object = [&] { return metadata::ObjectWrite{{{name_}, key}}; };
    co_return co_await ignore_answer(client_.put(top_ + '/' + key, source, options));
  }

  // Each part is encrypted by itself, and a restore must bring back the borders between them.
  ProgramCall put_in_parts(std::string key) {
    const metadata::ObjectName name{{name_}, key};
    CO_TRY(begun,
           co_await change_object(client_, metadata::BeginMultipart{name, {}, random_.next()}));
    metadata::CompleteMultipart completion{.to = {.name = name, .upload = begun.version}};
    const size_t size = random_.chance(1, 2) ? 100 : 5000;
    for (const uint32_t part : {1, 2}) {
      nodes::MemorySource source(make_bytes(size, random_.next()));
      nodes::PutOptions options{.in_blocks = true};
      options.encryption.customer_key = kBucketCustomerKey;
      options.object = [&] {
        return metadata::ObjectWrite{.name = name, .upload = begun.version, .part = part};
      };
      CO_TRY_VOID(co_await client_.put(top_ + '/' + key, source, options));
    }
    const metadata::PartsQuery query{.name = name, .upload = begun.version, .limit = 2};
    CO_TRY(listed, co_await client_.ask_objects<metadata::PartListing>(query));
    for (const metadata::UploadedPart& part : listed.parts) {
      completion.parts.push_back({part.number, part.file});
      completion.length += part.length;
    }
    co_return co_await ignore_answer(change_object(client_, std::move(completion)));
  }

  metadata::Operation any_operation(const metadata::KeyListing& listing) {
    using namespace metadata;
    const ObjectVersion old = program_.any_of(listing.objects);
    const std::string path = top_ + '/' + old.key, other = top_ + '/' + any_key();
    const InodeName inode{old.file, {}, {path}};
    const DeleteObject deletion{{{name_}, old.key, old.version}};
    if (listing.objects.size() > 12) return deletion;
    const ContentChange hole{.length_min = 70'000, .hole = FileRange{random_.below(200), 50}};
    return program_.any_of(std::array<metadata::Operation, 11>{
        deletion, DeleteObject{{{name_}, old.key}}, Remove{other, true, true},
        Rename{path.substr(0, top_.size() + 2), other}, MakeDirectory{other, true, {}},
        CreateEntry{.path = other, .type = FileType::kSymlink, .target = "a", .replaces = true},
        LinkEntry{other, {}, inode}, LinkEntry{other, {}, inode},
        WriteInode{.inode = inode, .bytes = hole},
        SetQuota{other, {.entries = random_.between(1, 6)}},
        SetAttributes{.path = other,
                      .owner = "ann",
                      .mode = static_cast<uint16_t>(random_.below(01000)),
                      .labels = {{LabelKind::kTag, "note", old.key}}}});
  }

  // The cluster refuses many of the changes.
  ProgramCall change() {
    if (saved_.empty()) CO_TRY_VOID(co_await program_.execute(metadata::EnableMounts{}));
    CO_TRY_VOID(co_await client_.make_directory(top_, true, {}));
    if (has_versions_)
      CO_TRY_VOID(co_await set_label(top_, metadata::kVersioningLabel,
                                     random_.chance(1, 5) ? "Suspended" : "Enabled"));
    for (int i = 0; i < 10; ++i) {
      CO_TRY(listing, co_await list_versions(top_));
      const bool puts = listing.objects.empty() || random_.chance(1, 3);
      const auto done = co_await (puts ? put(any_key()) : program_.execute(any_operation(listing)));
      if (!done && kOutageCodes.has(done.error().code)) co_return done;
    }
    co_return Result<void>();
  }

  Task<Result<Reading>> read(std::string top) {
    Reading found;
    CO_TRY(listing, co_await list_versions(top));
    for (const metadata::ObjectVersion& version : listing.objects) {
      nodes::MemorySink sink;
      const nodes::GetOptions options{.file = version.file,
                                      .customer_key = version.encryption ? kBucketCustomerKey : ""};
      if (version.length > 0) CO_TRY_VOID(co_await client_.get(top, sink, options));
      found["the key " + version.key] += fmt::format(
          "[{} latest {} at {} etag {} encrypted {} bytes {} {:x}]", version.version,
          version.latest, version.modified.nanoseconds,
          version.delete_marker ? "marker" : version.etag, version.encryption.has_value(),
          version.length, content_of(sink.bytes).digest);
    }
    ProgramTree names;
    CO_TRY_VOID(co_await program_.read(top, 0, names, false));
    std::map<InodeId, std::string> first_names;
    for (const auto& [path, entry] : names.entries) {
      const std::string name = path.substr(top.size());
      // Unfinished uploads are neither saved nor restored.
      if (name.starts_with(fmt::format("/{}", metadata::kUploads))) continue;
      found[name] =
          fmt::format("{}, at {}, {} bytes of holes, the same as {:?}", entry.describe(),
                      entry.modified.value_or(WallTime()).nanoseconds, entry.hole_bytes.value_or(0),
                      first_names.try_emplace(entry.inode, name).first->second);
      if (!entry.is_directory()) continue;
      CO_TRY(use, co_await client_.use(path));
      found[name] += fmt::format(", quota {}", use.use.quota.entries.value_or(0));
    }
    co_return found;
  }

  ProgramCall compare(Reading promised, std::string copy) {
    CO_TRY(found, co_await read(copy));
    for (const auto& [name, text] : found) promised.try_emplace(name);
    for (const auto& [name, text] : promised)
      if (found[name] != text)
        program_.report(Oracle::kBackup, fmt::format("{:?} was saved as {:?}, and {} has {:?}",
                                                     name, text, copy, found[name]));
    ++program_.tally["backups_restored"];
    co_return Result<void>();
  }

  ProgramCall save() {
    CO_TRY_VOID(co_await client_.make_directory(top_, true, {}));
    CO_TRY(tree, co_await read(top_));
    CO_TRY(done, co_await site_.back_up(top_, static_cast<uint32_t>(random_.between(2, 4))));
    saved_[done.manifest.number] = std::move(tree);
    co_return Result<void>();
  }

  ProgramCall mirror(uint64_t number, std::string to) {
    CO_TRY_VOID(co_await site_.restore(number, {.to = to, .mirror = true}));
    CO_TRY_VOID(co_await compare(saved_.at(number), to));
    CO_TRY(left, co_await site_.restore(number, {.to = to, .mirror = true, .dry_run = true}));
    if (left.files + left.removed > 0)
      program_.report(Oracle::kBackup,
                      fmt::format("a second mirror to {} would write {} files and remove {}", to,
                                  left.files, left.removed));
    co_return Result<void>();
  }

  // A hard link in a removed directory counts until the leader has taken that directory apart.
  // Until then a mirror must give the remaining name bytes of its own.
  Task<bool> has_link_outside(Reading tree) {
    std::map<InodeId, int64_t> unseen_names;
    for (const auto& [name, text] : tree)
      if (name.starts_with('/'))
        if (const auto found = co_await client_.attributes(top_ + name))
          --unseen_names.try_emplace(found->id, found->more_names + 1).first->second;
    co_return std::ranges::any_of(unseen_names, [](const auto& file) { return file.second > 0; });
  }

  // The standby's backup returns onto the bucket. They are equal, so no data may move.
  ProgramCall go_there_and_back() {
    CO_TRY_VOID(co_await save());
    co_await site_.check_store();
    const auto [number, tree] = *saved_.rbegin();
    CO_TRY(again, co_await site_.back_up(top_));
    if (again.data_sent > 0)
      program_.report(Oracle::kBackup, "a backup of the unchanged " + top_ + " has sent data");
    if (const uint64_t oldest = saved_.begin()->first; oldest != number && is_stored(oldest))
      CO_TRY_VOID(co_await mirror(oldest, standby_));
    CO_TRY_VOID(co_await mirror(number, standby_));
    for (int waits = 0; waits < 30 && co_await has_link_outside(tree); ++waits)
      co_await program_.env.sleep(1s);
    CO_TRY(saved, co_await site_.back_up(standby_));
    CO_TRY(done, co_await site_.restore(saved.manifest.number,
                                        {.to = top_, .mirror = true, .force = true}));
    if (done.bytes > 0)
      program_.report(Oracle::kBackup, "the way back to the unchanged " + top_ + " moves data");
    co_return co_await compare(tree, top_);
  }

  // A snapshot brings back all that a backup does, versions included.
  ProgramCall clone() {
    if (program_.cluster_version < metadata::kNeededDataVersion) co_return Result<void>();
    const std::string to = new_path();
    CO_TRY(tree, co_await read(top_));
    CO_TRY(made, co_await nodes::create_tree_snapshot(client_, {top_, to.substr(1)}));
    CO_TRY_VOID(co_await restore_snapshot(client_, {made.number, to.substr(1), top_},
                                          {{.from = top_, .to = to, .settings = true}}));
    co_return co_await compare(std::move(tree), to);
  }

  ProgramCall mirror_over_legal_hold() {
    if (!has_versions_) co_return Result<void>();
    const std::string held = top_ + "/held";
    nodes::MemorySource source(std::string("evidence"));
    CO_TRY_VOID(co_await client_.put(held, source, {}));
    CO_TRY_VOID(co_await set_label(held, metadata::kLegalHoldLabel, "ON"));
    const auto mirrored = co_await ignore_answer(
        site_.restore(saved_.rbegin()->first, {.mirror = true, .force = true}));
    CO_TRY_VOID(co_await set_label(held, metadata::kLegalHoldLabel, "OFF"));  // fails if it is gone
    co_return mirrored;
  }

  // A rename makes the deepest path longer than the limit.
  ProgramCall mirror_deep_tree() {
    const std::string deep = new_path(), copy = new_path();
    std::string chain;
    while (chain.size() < limits::kPathBytesMax * 5 / 8) chain += '/' + std::string(250, 'd');
    const std::string file = "/lower" + chain + "/file";
    CO_TRY_VOID(co_await client_.make_directory(deep + chain, true, {}));
    CO_TRY_VOID(co_await client_.make_directory(deep + "/lower" + chain, true, {}));
    nodes::MemorySource source(deep);
    CO_TRY_VOID(co_await client_.put(deep + file, source, {}));
    CO_TRY_VOID(co_await client_.rename(deep + "/lower", deep + chain + "/lower", false));
    CO_TRY(saved, co_await site_.back_up(deep));
    CO_TRY_VOID(co_await site_.restore(saved.manifest.number, {.to = copy, .mirror = true}));
    CO_TRY_VOID(co_await client_.rename(copy + chain + "/lower", copy + "/lower", false));
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await client_.get(copy + file, sink, {}));
    if (sink.bytes != deep)
      program_.report(Oracle::kBackup, "a file beyond the path limits returns with other bytes");
    co_return Result<void>();
  }

  // The run's last checks of space expect nothing left.
  ProgramCall remove_all() {
    CO_TRY(snapshots, co_await nodes::list_tree_snapshots(client_));
    for (const metadata::TreeSnapshot& snapshot : snapshots)
      if (snapshot.path.starts_with(top_))
        CO_TRY_VOID(co_await nodes::delete_tree_snapshot(client_, snapshot.number, true));
    CO_TRY(root, co_await client_.list("/", "backed-up-", limits::kListPageMax));
    for (const metadata::ListEntry& entry : root.listing.entries)
      if (entry.name.starts_with(name_))
        (void)co_await client_.remove('/' + entry.name, true, true);
    co_return Result<void>();
  }

  Program& program_;
  nodes::Client& client_ = program_.client;
  Random& random_ = program_.random;
  BackupSite& site_ = *program_.backups;
  const std::string name_ = "backed-up-bucket";
  const std::string top_ = '/' + name_;
  const std::string standby_ = top_ + "-standby";
  const bool has_versions_ = random_.chance(3, 4);
  std::map<uint64_t, Reading> saved_;  // by the backup's number
};

}  // namespace

std::unique_ptr<StepFamily> bucket_steps(Program& program, uint64_t weight) {
  return std::make_unique<BucketSteps>(program, weight);
}

}  // namespace dogfs::sim
