// The steps of a generated program in a bucket with object lock. Any call may be refused. But each
// version that was acknowledged under a COMPLIANCE default stays as it is, for its whole period by
// the true time, and can be deleted afterwards.

#include <algorithm>
#include <array>

#include "core/env/deadline.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/gateway.h"
#include "nodes/transport/appender.h"
#include "sim/run/workloads/backup/backup_site.h"
#include "sim/run/workloads/objects/object_client.h"
#include "sim/run/workloads/programs/program.h"
#include "sim/run/workloads/programs/program_mount.h"

namespace dogfs::sim {
namespace {

constexpr const char* kLockedBucket = "locked";
constexpr int64_t kRetentionSlackSeconds = 300;
constexpr int64_t kLifecycleDaySeconds = 40;  // so short that the gateway sweeps each second

class RetentionSteps final : public StepFamily {
 public:
  explicit RetentionSteps(Program& program) : program_(program) {
    constexpr auto kChange = Program::StepKind::kChange;
    program.add_step(3, [this] { return set_default(); }, kChange);
    program.add_step(8, [this] { return has_bucket_ ? write() : set_default(); }, kChange);
    program.add_step(10, [this] { return promised_.empty() ? set_default() : tamper(); }, kChange);
    program.add_step(4, [this] { return promised_.empty() ? set_default() : extend(); }, kChange);
    program.early_deletions.emplace_back([this] { return delete_protected(); });
    program.add_step(1, [this] { return promised_.empty() ? set_default() : expire(); });
    if (program.run.scenario.backup_every > 0s)
      program.add_step(3, [this] { return promised_.empty() ? set_default() : use_backup(); });
    program.favour(Drill::kClock, 50, [this] { return write_on_mount(); }, kChange);
    program.favour(Drill::kClock, 25, [this] { return begin_upload(); }, kChange);
    program.favour(Drill::kClock, 40, [this] { return has_bucket_ ? expire() : set_default(); });
    program.favour(Drill::kProtection, 70, [this] { return write_on_mount(); }, kChange);
    program.favour(Drill::kProtection, 25, [this] { return append_across_defaults(); }, kChange);
    program.favour(Drill::kProtection, 40, [this] {
      return program_.demand(Oracle::kTrustedTime, 10s, [this] { return find_misdated(); });
    });
  }

  Task<> finish() override {
    if (!has_bucket_) co_return;
    co_await program_.insist([this] { return check(); });
    co_await program_.demand(Oracle::kTrustedTime, 25s, [this] { return find_overdue(); });
  }

 private:
  struct PromisedVersion {
    metadata::ObjectVersion version;
    int64_t until = 0;
    bool is_by_default = false;  // a default has set the date, and no step has extended it
    bool has_true_date = false;  // the clocks were right when the retention began
  };

  int64_t now() const { return program_.now(); }
  static std::string path_of(const std::string& key) {
    return fmt::format("/{}/{}", kLockedBucket, key);
  }

  Task<> set_default() {
    const bool complies = random_.chance(3, 4);
    const auto days = static_cast<int64_t>(random_.below(4));  // 0 removes the default
    promised_seconds_ = complies ? days * 86'400 : 0;
    const metadata::MakeDirectory make{std::string("/") + kLockedBucket, true, {}};
    metadata::ChangeBucket change{{kLockedBucket}, {}};
    change.labels = {
        {metadata::LabelKind::kXattr, std::string(metadata::kVersioningLabel), "Enabled"},
        {metadata::LabelKind::kXattr, std::string(metadata::kLockConfigurationLabel),
         fmt::format("<Mode>{}</Mode><Days>{}</Days>", complies ? "COMPLIANCE" : "GOVERNANCE",
                     days)}};
    has_bucket_ = co_await program_.insist([&] { return program_.execute(make); });
    co_await program_.insist([&] { return program_.execute(change); });
  }

  Task<Result<metadata::ObjectVersion>> find_version(std::string key, std::string id = "") {
    const metadata::ObjectQuery query{{{kLockedBucket}, key, id}};
    CO_TRY(found, co_await client_.ask_objects<metadata::ObjectFound>(query));
    if (!found.object) co_return fail(Code::kNotFound, "the version of {} is missing", key);
    co_return *std::move(found.object);
  }

  ProgramCall send_version(std::string key, bool appends) {
    int64_t until = now() + promised_seconds_;
    bool is_by_default = true;
    if (appends) {
      CO_TRY(file, co_await client_.open_append(path_of(key), {}));
      CO_TRY_VOID(co_await file->append(Buffer::copy("paid")));
    } else {
      nodes::MemorySource source(key);
      nodes::PutOptions options;
      if (random_.chance(1, 6)) {
        until = INT64_MAX;
        options.attributes.labels = {
            {.name = std::string(metadata::kLegalHoldLabel), .value = "ON"}};
      } else if (!program_.clocks_are_wrong && random_.chance(1, 4)) {
        until = now() + (900 << random_.below(9));
        // A clock that is behind would rightly get a longer retention.
        const int64_t asked_at = std::max(now(), program_.env.wall_now().seconds());
        options.attributes.labels = {
            metadata::RetentionRequest{metadata::RetentionMode::kCompliance, until, asked_at}
                .label()};
      }
      is_by_default = options.attributes.labels.empty();
      CO_TRY_VOID(co_await client_.put(path_of(key), source, options));
    }
    CO_TRY(version, co_await find_version(key));
    promised_.push_back({version, until, is_by_default, !appends && !program_.clocks_are_wrong});
    co_return Result<void>();
  }

  Task<> write() {
    const bool appends = random_.chance(1, 3);
    const std::string key = std::to_string(appends ? ++keys_ : random_.below(keys_ + 1));
    const Prediction prediction{"write of " + path_of(key)};
    co_await program_.attempt(prediction, send_version(key, appends));
    if (!promised_.empty() && random_.chance(1, 3)) co_await extend();
  }

  // The version's writer is still at work, and the default has changed. Others try to delete the
  // version, and may end it by replacing or removing its name.
  ProgramCall disturb(metadata::ObjectVersion open) {
    const metadata::DeleteObject deletion{.name = {{kLockedBucket}, open.key, open.version},
                                          .bypass_governance = true};
    if (co_await client_.remove(std::string("/") + kLockedBucket, true, true) ||
        (co_await program_.execute(deletion) && !co_await find_version(open.key, open.version)))
      program_.report(Oracle::kFileRules, "the unfinished " + path_of(open.key) + " is deleted");
    if (random_.chance(1, 3)) co_return co_await send_version(open.key, false);
    if (random_.chance(1, 2)) CO_TRY_VOID(co_await client_.remove(path_of(open.key), false));
    co_return Result<void>();
  }

  Task<> append_across_defaults() {
    if (promised_seconds_ == 0) co_return co_await set_default();
    const std::string key = std::to_string(++keys_);
    if (co_await program_.attempt({"append to " + path_of(key)}, send_version(key, true)) !=
        CallEnd::kDone)
      co_return;
    const metadata::ObjectVersion open = promised_.back().version;
    co_await set_default();
    co_await program_.attempt({"disturbance of " + path_of(key), Code::kUnavailable},
                              disturb(open));
    co_await delete_protected();
  }

  // The new date of a locked file goes into a new version.
  ProgramCall backdate(posix::Kernel& kernel, posix::Node file, std::string key) {
    const WallTime date{static_cast<int64_t>(random_.below(uint64_t{1} << 60))};
    if (random_.chance(1, 2))
      CO_TRY_VOID(co_await as_result(kernel.set_stat(file, {.modified = date})));
    else
      CO_TRY_VOID(co_await client_.set_attributes({.path = path_of(key), .modified = date}));
    CO_TRY(current, co_await find_version(key));
    if (current.modified != date)
      program_.report(Oracle::kFileRules, path_of(key) + " did not get its new date");
    promised_.push_back({current, now() + promised_seconds_, true, !program_.clocks_are_wrong});
    co_return co_await check();
  }

  // A mount's clock may make a file younger, but never older.
  ProgramCall send_through_mount(posix::Kernel& kernel) {
    const std::string key = std::to_string(++keys_);
    const int64_t began = now(), seconds = promised_seconds_;
    const uint64_t size = random_.between(1, 9000);
    CO_TRY(file, co_await create_and_sync(kernel, key, size));
    const bool is_disturbed = seconds > 0 && random_.chance(1, 2);
    if (is_disturbed) co_await set_default();
    if (random_.chance(1, 2)) CO_TRY_VOID(co_await write_and_sync(kernel, file, size, size));
    CO_TRY(open, co_await find_version(key));
    if (is_disturbed) CO_TRY_VOID(co_await disturb(open));
    CO_TRY_VOID(co_await as_result(kernel.close(file)));
    CO_TRY(version, co_await find_version(key, open.version));
    promised_.push_back({version, began + seconds, true, !program_.clocks_are_wrong});
    if (!program_.clocks_are_wrong && version.modified.seconds() < began - 3)
      program_.report(Oracle::kTrustedTime, path_of(key) + " is dated by a clock that is behind");
    if (is_disturbed) co_await delete_protected();
    if (is_disturbed || seconds == 0) co_return Result<void>();
    co_return co_await backdate(kernel, file.node, key);
  }

  Task<> write_on_mount() {
    if (!has_bucket_) return set_default();
    return with_mount(program_, std::string("/") + kLockedBucket,
                      [this](posix::Kernel& kernel) { return send_through_mount(kernel); });
  }

  Task<> begin_upload() {
    if (!has_bucket_) co_return;
    const metadata::BeginMultipart begin{{{kLockedBucket}, "upload"}, {}, random_.next()};
    has_uploads_ = co_await program_.insist([&] { return program_.execute(begin); });
  }

  ProgramCall send_retention(PromisedVersion& promise, int64_t until) {
    const metadata::Label lock =
        metadata::RetentionRequest{metadata::RetentionMode::kCompliance, until, now(), true}
            .label();
    const metadata::ChangeObject change{
        {{kLockedBucket}, promise.version.key, promise.version.version},
        {{lock.kind, lock.name, lock.value}}};
    CO_TRY_VOID(co_await program_.execute(change));
    const metadata::ObjectQuery query{change.name};
    CO_TRY(found, co_await client_.ask_objects<metadata::ObjectFound>(query));
    if (found.object &&
        retention_of(found.object->labels).value_or(metadata::RetentionLabel()).until == until)
      promise = {*found.object, std::max(promise.until, until)};
    co_return Result<void>();
  }

  // Gives a recent version a retention of up to twelve days, whatever lock it had before.
  Task<> extend() {
    PromisedVersion& promise =
        promised_[promised_.size() - 1 - random_.below(std::min<size_t>(promised_.size(), 3))];
    if (program_.clocks_are_wrong || promise.version.appending) co_return;
    promise.is_by_default = false;
    Prediction prediction{"new retention of " + path_of(promise.version.key), kPathConflicts};
    prediction.refusals.add(Code::kDenied);
    const auto hours = static_cast<int64_t>(random_.between(1, 288));
    co_await program_.attempt(prediction, send_retention(promise, now() + hours * 3600));
  }

  Task<> delete_protected() {
    for (const PromisedVersion& promise : promised_) {
      const metadata::ObjectVersion& version = promise.version;
      const metadata::DeleteObject deletion{.name = {{kLockedBucket}, version.key, version.version},
                                            .bypass_governance = true};
      if (now() < promise.until) (void)co_await program_.execute(deletion);
    }
    if (has_bucket_) co_await program_.insist([this] { return check(); });
  }

  Task<> tamper() {
    const metadata::ObjectVersion version = program_.any_of(promised_).version;
    const std::string path = path_of(version.key);
    // To clocks that are behind, a true date would ask for a long retention of an expired version.
    const Duration error =
        program_.clocks_are_wrong ? program_.cluster.metadata()[0]->wall_offset() : Duration();
    const int64_t asked_at = now() + (std::min(error, Duration()) / 1s);
    const metadata::Label shorter =
        metadata::RetentionRequest{static_cast<metadata::RetentionMode>(random_.below(3)),
                                   asked_at + 60, asked_at, true}
            .label();
    const metadata::DeleteObject deletion{.name = {{kLockedBucket}, version.key, version.version},
                                          .bypass_governance = random_.chance(2, 3)};
    const auto operation = program_.any_of(std::array<metadata::Operation, 7>{
        deletion, deletion, metadata::Remove{path, false, true}, metadata::Truncate{path, 0},
        metadata::Rename{path, path_of("0")},
        metadata::SetAttributes{.path = path, .modified = WallTime{1}},
        metadata::SetAttributes{.path = path,
                                .labels = {{shorter.kind, shorter.name, shorter.value}}}});
    Prediction prediction{fmt::format("{} of {}", operation_name(operation), path), kPathConflicts};
    prediction.refusals.add(Code::kDenied);
    prediction.may_fail_if(version.appending, Code::kUnavailable);
    co_await program_.attempt(prediction, program_.execute(operation));
    co_await program_.insist([this] { return check(); });
  }

  Task<Result<metadata::KeyListing>> list_versions(std::string bucket = kLockedBucket) {
    return client_.ask_objects<metadata::KeyListing>(
        metadata::ObjectsQuery{.bucket = {std::move(bucket)}, .versions = true});
  }

  // Lists each multipart upload like a current version.
  Task<Result<metadata::KeyListing>> list_expiring() {
    CO_TRY(listing, co_await list_versions());
    if (!has_uploads_) co_return listing;
    const metadata::UploadsQuery query{{kLockedBucket}, {}};
    CO_TRY(begun, co_await client_.ask_objects<metadata::KeyListing>(query));
    for (const metadata::BegunUpload& upload : begun.uploads)
      listing.objects.push_back(
          {.key = upload.key, .version = upload.id, .latest = true, .modified = upload.begun});
    co_return listing;
  }

  Task<> run_gateway() {
    nodes::GatewayOptions options;
    options.listen = program_.cluster.gateway_address("program");
    options.client = program_.cluster.client_options();
    options.s3.keys = {access_key_of(model::Requester::kRoot)};
    options.lifecycle_day_seconds = kLifecycleDaySeconds;
    nodes::Gateway gateway(program_.env, std::move(options));
    const auto served = co_await within(program_.env, 1700ms, gateway.run());
    if (!served && !served.error().is(Code::kDeadline))
      program_.report(Oracle::kErrors, served.error().message);
  }

  Task<Result<std::string>> find_unexpired(int64_t days) {
    CO_TRY(listing, co_await list_expiring());
    for (const metadata::ObjectVersion& version : listing.objects) {
      if (!version.latest || version.delete_marker ||
          now() - version.modified.seconds() < (days + 2) * kLifecycleDaySeconds)
        continue;
      co_await run_gateway();
      co_return path_of(version.key) + " does not expire";
    }
    co_return std::string();
  }

  // A gateway on the program's machine applies a drawn lifecycle rule. Nothing may expire early.
  // Only a gateway whose clock is behind may be late.
  Task<> expire() {
    const int64_t days = 10 << random_.below(10), noncurrent_days = 10 << random_.below(10);
    const std::string of_uploads = fmt::format(
        "<AbortIncompleteMultipartUpload><DaysAfterInitiation>{}</DaysAfterInitiation>"
        "</AbortIncompleteMultipartUpload>",
        days);
    const metadata::ChangeBucket change{
        {kLockedBucket},
        {{.name = std::string(metadata::kLifecycleLabel),
          .value = fmt::format(
              "<LifecycleConfiguration><Rule><ID>all</ID><Status>Enabled</Status><Filter/"
              "><Expiration><Days>{}</Days></"
              "Expiration><NoncurrentVersionExpiration><NoncurrentDays>{}</NoncurrentDays></"
              "NoncurrentVersionExpiration>{}</Rule></LifecycleConfiguration>",
              days, noncurrent_days, has_uploads_ ? of_uploads : "")}}};
    co_await program_.insist([&] { return program_.execute(change); });
    const auto before = co_await list_expiring();
    co_await run_gateway();
    if (program_.drill == Drill::kClock && program_.env.wall_now().seconds() >= now() - 1)
      co_await program_.demand(Oracle::kTrustedTime, 10s, [&] { return find_unexpired(days); });
    const auto after = co_await list_expiring();
    if (!before || !after) co_return;
    for (const metadata::ObjectVersion& old : before->objects) {
      const auto stays = [&](const auto& found) {
        return found.key == old.key && found.version == old.version &&
               (found.latest || !old.latest);
      };
      if (old.delete_marker || std::ranges::any_of(after->objects, stays)) continue;
      ++program_.tally["program_expiries"];
      if (now() + 3 - old.noncurrent_since.value_or(old.modified).seconds() <
          (old.latest ? days : noncurrent_days) * kLifecycleDaySeconds)
        program_.report(Oracle::kTrustedTime, path_of(old.key) + " has expired early");
    }
    co_await program_.insist([this] { return check(); });
  }

  // Describes all versions of a bucket, with their running locks.
  Task<Result<std::string>> describe(std::string bucket, int64_t time) {
    CO_TRY(listing, co_await list_versions(bucket));
    std::string text;
    for (const metadata::ObjectVersion& version : listing.objects) {
      const metadata::ObjectQuery of_version{{{bucket}, version.key, version.version}};
      CO_TRY(found, co_await client_.ask_objects<metadata::ObjectFound>(of_version));
      const metadata::Labels labels = found.object.value_or(version).labels;
      auto lock = retention_of(labels).value_or(metadata::RetentionLabel());
      if (lock.until < time) lock = {};
      latest_saved_date_ = std::max(latest_saved_date_, lock.until);
      text += fmt::format("[{} {} {} since {}, {} {} {}]", version.key, version.version,
                          version.delete_marker ? "marker" : version.etag,
                          version.noncurrent_since.value_or(WallTime()).seconds(),
                          retention_mode_name(lock.mode), lock.until, has_legal_hold(labels));
    }
    co_return text;
  }

  // A new bucket gets the same versions and locks.
  ProgramCall copy_by_backup() {
    const int64_t time = now() + kRetentionSlackSeconds;
    const std::string copy = fmt::format("{}-{}", kLockedBucket, buckets_.size());
    CO_TRY(before, co_await describe(kLockedBucket, time));
    CO_TRY(saved, co_await program_.backups->back_up('/' + buckets_[0]));
    CO_TRY(after, co_await describe(kLockedBucket, time));
    backup_ = saved.manifest.number;
    buckets_.push_back(copy);
    CO_TRY_VOID(co_await program_.backups->restore(
        backup_, {.to = '/' + copy, .mirror = random_.chance(1, 2)}));
    CO_TRY(found, co_await describe(copy, time));
    if (before == after && found != after)
      program_.report(Oracle::kBackup, "the versions " + after + " are restored as " + found);
    co_return Result<void>();
  }

  // No restore in place drops a locked version.
  Task<> use_backup() {
    if (!program_.backups->acknowledged().contains(backup_) || random_.chance(1, 3)) {
      if (buckets_.size() < 4) co_await program_.insist([this] { return copy_by_backup(); });
      co_return;
    }
    const backup::RestoreOptions options{
        .mirror = random_.chance(1, 2), .force = true, .saves_target = false};
    const Prediction prediction{
        fmt::format("restore of the locked bucket (mirror {})", options.mirror), Code::kDenied};
    if (options.mirror) promised_seconds_ = 0;  // the saved default returns
    co_await program_.attempt(prediction,
                              ignore_answer(program_.backups->restore(backup_, options)));
    co_await program_.insist([this] { return check(); });
  }

  ProgramCall check() {
    CO_TRY(listing, co_await list_versions());
    for (const PromisedVersion& promise : promised_) {
      const metadata::ObjectVersion& old = promise.version;
      const auto is_same = [&](const metadata::ObjectVersion& found) {
        return found.key == old.key && found.version == old.version && found.length == old.length &&
               (old.appending || found.modified == old.modified);
      };
      if (now() < promise.until - kRetentionSlackSeconds &&
          std::ranges::none_of(listing.objects, is_same))
        program_.report(Oracle::kFileRules,
                        fmt::format("a version of {} is changed or gone, {} s before its time",
                                    path_of(old.key), promise.until - now()));
    }
    co_return Result<void>();
  }

  // Once the clocks are right, a default retention shows its promised date. The leader does not
  // correct an error of 15 minutes, and looks at a retention once a minute.
  Task<Result<std::string>> find_misdated() {
    for (const PromisedVersion& promise : promised_) {
      if (!promise.is_by_default || now() >= promise.until - kRetentionSlackSeconds) continue;
      CO_TRY(found, co_await find_version(promise.version.key, promise.version.version));
      const auto lock = retention_of(found.labels).value_or(metadata::RetentionLabel());
      const int64_t earliest = promise.has_true_date ? promise.until - kRetentionSlackSeconds : 0;
      // The retention of an appended version begins only after a long pause.
      if ((promise.version.appending && lock.mode == metadata::RetentionMode::kNone) ||
          (lock.mode == metadata::RetentionMode::kCompliance && lock.until >= earliest &&
           lock.until <= now() + 3 * int64_t{86'400} + 1200))
        continue;
      const std::string flaw =
          fmt::format("{} has {} s of {}, and was promised {} s", path_of(found.key),
                      lock.until - now(), retention_mode_name(lock.mode), promise.until - now());
      co_await program_.skip_time(1min);
      co_return flaw;
    }
    co_return std::string();
  }

  Task<Result<std::string>> find_overdue() {
    // A restored retention keeps the date that its backup has read, even that of a wrong clock.
    co_await program_.skip_time(std::max<Duration>(80h, 1s * (latest_saved_date_ - now())));
    for (; !buckets_.empty(); buckets_.pop_back()) {
      CO_TRY(listing, co_await list_versions(buckets_.back()));
      for (const metadata::ObjectVersion& version : listing.objects) {
        const metadata::ChangeObject release{
            {{buckets_.back()}, version.key, version.version},
            {{.name = std::string(metadata::kLegalHoldLabel), .value = "OFF"}}};
        (void)co_await program_.execute(release);
      }
      const auto gone = co_await client_.remove('/' + buckets_.back(), true, true);
      if (!gone && !gone.error().is(Code::kNotFound))
        co_return "weeks after the last write, " + gone.error().message;
    }
    co_return std::string();
  }

  Program& program_;
  nodes::Client& client_ = program_.client;
  Random& random_ = program_.random;
  bool has_bucket_ = false;
  bool has_uploads_ = false;
  int64_t latest_saved_date_ = 0;  // of the retentions that backups have read
  int64_t promised_seconds_ = 0;
  uint64_t keys_ = 0;
  uint64_t backup_ = 0;
  std::vector<std::string> buckets_{kLockedBucket};  // the bucket and its copies
  std::vector<PromisedVersion> promised_;
};

}  // namespace

std::unique_ptr<StepFamily> retention_steps(Program& program) {
  return std::make_unique<RetentionSteps>(program);
}

}  // namespace dogfs::sim
