#include "nodes/client/procedures/restoring/cluster_restore.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/base/digest.h"
#include "core/base/outcome.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/restoring/enclosing_directory.h"
#include "nodes/client/procedures/restoring/entry_writer.h"
#include "nodes/client/procedures/restoring/public_buckets.h"
#include "nodes/client/procedures/restoring/restore_room.h"
#include "nodes/client/procedures/restoring/restore_target.h"
#include "nodes/client/put/put_parts.h"

namespace dogfs::procedures {
namespace {

using metadata::RestoreMode;

// Each pass walks source and target together. A mirror removes in kFinish, so that a file that was
// renamed still has its bytes in the cluster, and in kFree only if it does not fit otherwise. A
// snapshot has all its bytes there, so its restore removes in kFree.
enum class RestorePass : uint8_t { kCompare, kFree, kWrite, kFinish };

bool is_marker(const metadata::EntryImage& image) {
  return has_label(image.attributes.labels, metadata::kMarkerLabel);
}

uint64_t key_of_version(const std::string& path, const metadata::EntryImage& image) {
  return Digest().add(path).add(version_id_of(image)).value();
}

std::optional<std::string> unfinished_mirror_of(const metadata::ImageFound& top) {
  return find_label(top.image.attributes.labels, metadata::LabelKind::kXattr,
                    kUnfinishedMirrorLabel);
}

class ClusterRestore {
 public:
  ClusterRestore(nodes::Client& client, RestoreSource& source, WantedImages wanted,
                 const RestoreOptions& options)
      : client_(client), source_(source), options_(options), wanted_(std::move(wanted)) {
    wanted_.now = env_.wall_now();
    wanted_.note = [this](const std::string& text) { note_once(text); };
  }

  Task<Result<RestoreSummary>> run() {
    CO_TRY_VOID(co_await pool_.with_retries([this] { return inspect_target(); }));
    if (options_.dry_run) CO_TRY_VOID(co_await make_parents());
    CO_TRY_VOID(co_await walk(RestorePass::kCompare));
    CO_TRY_VOID(co_await pool_.with_retries([this] { return check_room(); }));
    if (options_.dry_run) co_return result(plan_);
    CO_TRY_VOID(co_await pool_.with_retries([this] { return take_undo_snapshot(); }));
    options_.observer.expects(plan_.bytes);
    const auto changed = co_await change_target();
    RestoreSummary done = result(writer_.counts);
    const uint64_t seen =
        plan_.unchanged + (changed && done.failed == 0 ? plan_.files : done.files);
    done.unchanged = seen - std::min(seen, done.files);
    if (changed) co_return done;
    options_.observer.fails(changed.error());
    ++done.failed;
    done.first_failure = changed.error().code;
    co_return done;
  }

 private:
  Task<Result<void>> change_target() {
    CO_TRY_VOID(co_await make_parents());
    CO_TRY_VOID(co_await lift_overrides());
    may_remove_ = pool_.failures() == 0;
    if (has_changes_ && (options_.removes || removes_first_))
      CO_TRY_VOID(co_await walk(RestorePass::kFree));
    CO_TRY_VOID(co_await walk(RestorePass::kWrite));
    if (has_postponed_) {
      is_repeating_ = true;
      writer_.forget_links();
      CO_TRY_VOID(co_await walk(RestorePass::kWrite));
      is_repeating_ = false;
    }
    may_remove_ = pool_.failures() == 0;
    co_return co_await walk(RestorePass::kFinish);
  }

  RestoreSummary result(RestoreSummary counts) const {
    counts.locked = locked_;
    counts.failed = pool_.failures();
    counts.first_failure = pool_.first_failure();
    return counts;
  }

  // Makes a later pass list the directories above the entry. A mirror lists all directories,
  // because its writes leave versions to remove.
  void mark(RestorePass pass, std::string path) {
    while (!is_mirror_ && path.size() > to_.size() &&
           due_.emplace(pass, Digest().add(path = parent_path(path)).value()).second) {
    }
  }

  // Marks an entry that the pass changes, and its directory, whose times then change.
  void mark_change(RestorePass pass, const std::string& path) {
    mark(pass, path);
    mark(RestorePass::kFinish, parent_path(path));
  }

  bool is_due(const std::string& directory) const {
    return pass_ == RestorePass::kCompare || is_mirror_ ||
           due_.contains({pass_, Digest().add(directory).value()});
  }

  void note_once(const std::string& text) {
    if (notes_.insert(text).second) options_.report.note(text);
  }

  // Stops at an error that other files would meet, too, such as a lost or full cluster.
  void handle(const std::string& path, const Result<void>& outcome) {
    if (outcome) return;
    const Error& error = outcome.error();
    // A file that exceeds a quota gets a second turn, after other files have shrunk.
    if (error.is(ErrorReason::kQuota) && pass_ == RestorePass::kWrite && !is_repeating_)
      has_postponed_ = true;
    else if (is_transient(error) || error.is(Code::kNoSpace) || error.is(Code::kUnsupported) ||
             error.is(ErrorReason::kNoSnapshot) ||
             (pass_ == RestorePass::kCompare && !is_damage(error)))
      pool_.stop(error.in(fmt::format("{:?}", path)));
    else
      pool_.note_failure(path, error);
  }

  // Whether a part of a backup is unreadable, so that the restore can go on with the rest.
  bool is_damage(const Error& error) const {
    return !wanted_.is_snapshot && (error.is(Code::kCorrupt) || error.is(Code::kNotFound));
  }

  Task<Result<void>> inspect_target() {
    CO_TRY(status, co_await client_.cluster_status());
    if (status.settings.cluster_version < metadata::kSnapshotsVersion)
      co_return fail(Code::kUnsupported,
                     "a restore needs cluster version {}; run: dogfs admin upgrade",
                     metadata::kSnapshotsVersion);
    wanted_.cluster = std::move(status);
    CO_TRY(way, co_await source_.open(wanted_));
    top_ = std::move(way.back());
    std::vector<metadata::EntryImage> above;
    way.pop_back();
    above.reserve(way.size());
    for (SavedEntry& parent : way) above.push_back(std::move(parent.image));
    CO_TRY(parents,
           co_await plan_parents(client_, wanted_.rules, options_.report, above, top_.image));
    parents_ = std::move(parents);
    for (const TargetParent& parent : parents_)
      if (!parent.is_missing) room_.add_quota(parent.path, parent.image.quota);
    co_return co_await room_.open();
  }

  Task<Result<void>> make_parents() {
    for (auto& [path, image, is_missing] : parents_) {
      if (!is_missing) continue;
      wanted_.fit_policy(image);
      if (!options_.dry_run)
        CO_TRY_VOID(co_await writer_.take_step({.path = path, .image = image}));
      options_.report.compare(path, {nullptr, &image, &image});
    }
    co_return Result<void>();
  }

  // Drops the settings that would refuse a file, or leave it less safe than its parent demands.
  static metadata::EntryImage without_overrides(metadata::EntryImage directory) {
    directory.quota = {};
    directory.layout.policy.reset();
    if (directory.layout.encryption_key == "") directory.layout.encryption_key.reset();
    return directory;
  }

  Task<Result<void>> lift_overrides() {
    for (const metadata::RestoreEntry& present : overriding_) {
      metadata::RestoreEntry lifted = present;
      lifted.image = without_overrides(present.image);
      CO_TRY_VOID(co_await writer_.take_step(lifted));
      options_.report.compare(present.path, {&present.image, &lifted.image, &lifted.image});
    }
    co_return Result<void>();
  }

  Task<Result<void>> check_room() {
    if (!has_changes_) co_return Result<void>();
    std::vector<metadata::TreeSnapshot> expiring;
    const bool saves = options_.saves_target && has_target_;
    if (saves && is_mirror_ && !discards_work_ && !unfinished_before_) {
      CO_TRY(old, co_await mirror_snapshots(client_, to_));
      expiring = std::move(old);
    }
    CO_TRY(removes_first, co_await room_.check(saves, std::move(expiring)));
    removes_first_ = removes_first;
    co_return Result<void>();
  }

  Task<Result<void>> take_undo_snapshot() {
    if (!has_changes_) co_return Result<void>();
    CO_TRY(found, co_await live_entry_if_any(client_, to_));
    const auto unfinished = found ? unfinished_mirror_of(*found) : std::nullopt;
    metadata::TreeSnapshot saved;
    if (found && options_.saves_target) {
      const std::string directory = found->image.is_directory ? to_ : parent_path(to_);
      CO_TRY(taken, co_await save_target(client_, directory, is_mirror_ && !discards_work_,
                                         is_mirror_ ? unfinished : std::nullopt, options_.report));
      saved = taken;
      options_.report.saved(saved);
    }
    if (!is_mirror_ || !top_.image.is_directory) co_return Result<void>();
    wanted_.unfinished_mirror = saved.name.empty() ? unfinished.value_or("") : saved.name;
    if (!found || !found->image.is_directory) co_return Result<void>();
    set_label(found->image.attributes.labels, metadata::LabelKind::kXattr, kUnfinishedMirrorLabel,
              *wanted_.unfinished_mirror);
    co_return co_await writer_.take_step(
        {.path = to_, .mode = RestoreMode::kMirror, .image = found->image});
  }

  Task<Result<void>> read_present(NamePair& pair, std::string path) {
    CO_TRY(found, co_await live_entry_if_any(client_, path));
    pair.present = std::move(found);
    co_return Result<void>();
  }

  Task<Result<void>> look_up(NamePair& pair) {
    return deep_.reach({pair.path}, [this, &pair](const DeepPaths::Paths& paths) {
      return pool_.with_retries([&] { return read_present(pair, paths[0]); });
    });
  }

  Task<Result<void>> walk(RestorePass pass) {
    pass_ = pass;
    EnclosingDirectory around{.layout = {.policy = wanted_.cluster.settings.policy}};
    for (const TargetParent& parent : parents_)
      around = inside(around, {parent.path, SavedEntry{.image = parent.image}}, parent.image);
    if (is_mirror_) around.mode = RestoreMode::kMirror;
    NamePair top{to_, top_};
    CO_TRY_VOID(co_await look_up(top));
    has_target_ = top.present.has_value();
    unfinished_before_ = top.present && unfinished_mirror_of(*top.present);
    if (top.has_directory() && top.saves_file() &&
        !(wanted_.is_snapshot && wanted_.rules.in_place()))
      co_return fail(Code::kExists,
                     "{:?} is a directory; end --to with a slash, or give it the path of the file",
                     to_);
    CO_TRY_VOID(co_await pool_.run_with_jobs(
        [&](Nursery& children) { return dispatch(children, around, top); }));
    if (pass == RestorePass::kCompare && is_mirror_ && has_changes_ && top.present &&
        wanted_.is_same_cluster && wanted_.rules.in_place())
      demand_force(to_, "is the source of this backup");
    co_return pool_.state();
  }

  bool is_left_alone(const EnclosingDirectory& around, const std::string& path) const {
    return path == "/.users/root" || source_.leaves_alone(path, around.is_leaving) ||
           (around.keeps_own_object && path == path_below(around.path, metadata::kOwnObject));
  }

  // A real restore reports a change in the pass that makes it, so a refused restore reports none.
  bool reports(const NamePair& pair) const {
    if (options_.dry_run || pair.saved)
      return options_.dry_run || (pass_ == RestorePass::kWrite && !is_repeating_);
    return pass_ == RestorePass::kFree || pass_ == RestorePass::kFinish;
  }

  void report(const NamePair& pair, const metadata::EntryImage* wanted) const {
    if (reports(pair))
      options_.report.compare(pair.path, {pair.present_image(), wanted, pair.saved_image()});
  }

  Task<Result<void>> dispatch(Nursery& children, EnclosingDirectory around, NamePair pair) {
    const bool is_in_the_way = pair.present && pair.present_image() == nullptr;
    if (options_.removes && (is_in_the_way || !pair.saved) && pass_ <= RestorePass::kFree) {
      if (!pair.saved) {
        // A bucket may start jobs of its own, so it must not occupy a job's memory.
        Task<> job = give_way(around, pair);
        if (is_bucket_path(pair.path) && pair.has_directory())
          co_await std::move(job);
        else
          co_await start(children, pair.path, std::move(job));
        co_return Result<void>();
      }
      co_await give_way(around, {pair.path, {}, std::exchange(pair.present, {})}, true);
    } else if (!is_mirror_ && is_in_the_way) {
      mark(RestorePass::kWrite, pair.path);
      const char* kind = pair.has_file() ? "file" : "directory";
      if (reports(pair))
        pool_.note_failure(
            pair.path,
            {Code::kExists, fmt::format("it is a {0}, and a {1} was saved; move the {0} away", kind,
                                        pair.has_file() ? "directory" : "file")});
      co_return Result<void>();
    }
    const std::string path = pair.path;
    if (pair.saves_directory() ||
        (pair.has_directory() && is_mirror_ && pass_ != RestorePass::kWrite)) {
      if (pass_ == RestorePass::kCompare && (pair.saves_file() || pair.has_file()))
        co_await count_difference(around, pair, false);
      Task<> job = visit_directory(std::move(around), std::move(pair));
      if (DeepPaths::is_below_anchor(path))
        co_await std::move(job);
      else
        co_await pool_.start_directory(children, std::move(job));
    } else if (pass_ == RestorePass::kCompare || pass_ == RestorePass::kWrite || !pair.saved) {
      const bool may_store = pair.saves_file() && source_.may_store(*pair.saved, around.layout);
      const uint64_t bytes = may_store ? pair.saved->image.data_bytes() : 0;
      // The comparison of a file that shares its bytes sends no request.
      const bool is_quick = pass_ == RestorePass::kCompare && pair.saves_file() && !may_store;
      Task<> job = visit_file(std::move(around), std::move(pair));
      if (is_quick)
        co_await std::move(job);
      else
        co_await start(children, path, std::move(job), bytes);
    }
    co_return Result<void>();
  }

  Task<> start(Nursery& children, std::string path, Task<> job, uint64_t bytes = 0) {
    return DeepPaths::is_below_anchor(path) ? std::move(job)
                                            : pool_.start_file(children, bytes, std::move(job));
  }

  // Removes a file or a tree that the snapshot lacks, as a user does: to the trash, or by delete
  // markers. A bucket would take its versions along, so it is only emptied.
  Task<> give_way(EnclosingDirectory around, NamePair pair, bool is_replaced = false) {
    if (is_bucket_path(pair.path) && is_versioned(pair.present->image)) {
      LiveEntries entries(client_, pool_.retry(), pair.path);
      const auto first = co_await entries.peek();
      if (!first) co_return handle(pair.path, fail(first.error()));
      if (*first != nullptr && is_replaced)
        co_return pool_.stop(
            {Code::kExists, fmt::format("{:?} is a bucket with versions, and the snapshot has a "
                                        "file of this name; move the bucket away",
                                        pair.path)});
      if (*first != nullptr) {
        note_once(fmt::format("the bucket {:?} stays with its versions, under delete markers",
                              pair.path));
        co_return handle(pair.path,
                         co_await visit_entries(inside(around, pair, pair.present->image), pair));
      }
    }
    Result<void> done;
    if (pass_ == RestorePass::kCompare) {
      has_changes_ = true;
      mark_change(RestorePass::kFree, pair.path);
      if (around.keeps_versions) displaced_.insert(key_of_version(pair.path, pair.present->image));
      if (room_.has_quotas() && !around.keeps_versions && !exceeds_path_limits(pair.path))
        done = co_await pool_.with_retries([&] { return room_.credit(pair); });
    } else {
      done = co_await deep_.reach({pair.path}, [&](const DeepPaths::Paths& paths) {
        return pool_.with_retries([&] { return remove_as_user(paths[0], pair.has_directory()); });
      });
    }
    handle(pair.path, done);
    if (!done || !reports(pair)) co_return;
    ++counts().removed;
    report(pair, nullptr);
    options_.report.step(pair.path, true);
  }

  Task<Result<void>> remove_as_user(std::string path, bool is_directory) {
    const auto removed = co_await client_.remove(path, is_directory, holds_users(path));
    if (!removed && !removed.error().is(Code::kNotFound)) co_return fail(removed.error());
    co_return Result<void>();
  }

  RestoreSummary& counts() { return pass_ == RestorePass::kCompare ? plan_ : writer_.counts; }

  Task<> visit_file(EnclosingDirectory around, NamePair pair) {
    if (pass_ == RestorePass::kFree && (holds_users(pair.path) || is_locked(*pair.present) ||
                                        room_.is_needed(pair.present->image)))
      co_return;
    if (holds_users(pair.path)) {
      mark(RestorePass::kWrite, pair.path);
      const auto verdict = source_.adapt_user(pair);
      if (verdict == RestoreSource::UserRecord::kKept) co_return report(pair, pair.present_image());
      if (verdict == RestoreSource::UserRecord::kEditedSinceRestore &&
          pass_ == RestorePass::kCompare)
        demand_force(pair.path, "was changed since the last restore");
    }
    if (!pair.saved && is_locked(*pair.present)) co_return keep_locked(pair);
    if (!pair.saved && pass_ != RestorePass::kCompare) co_return co_await remove(std::move(pair));
    if (pair.saved) wanted_.adapt_file(pair, *around.layout.policy, around.keeps_versions);
    const bool has_bytes = pair.saved && pair.has_file() &&
                           co_await source_.has_saved_bytes(pair, around.keeps_versions);
    const bool is_same = is_as_saved(pair, has_bytes);
    if (!is_same && (!pair.saved || pair.saved->sequence == 0 || has_bytes))
      report(pair, pair.saved_image());
    if (pass_ == RestorePass::kWrite)
      co_return co_await write(plan_write(around, std::move(pair), has_bytes));
    if (pair.saved && pair.saved->sequence != 0 &&
        displaced_.contains(key_of_version(pair.path, pair.saved->image))) {
      mark_change(RestorePass::kWrite, pair.path);
      ++plan_.unchanged;
      co_return;
    }
    const bool is_link = pair.saved && pair.saved->link_group != 0 && !around.keeps_versions;
    if (pair.saved && pair.saved->link_group != 0) mark_change(RestorePass::kWrite, pair.path);
    const auto kept = is_same ? pair.present->file : metadata::FileHandle();
    const auto [first, is_first] = is_link ? kept_links_.try_emplace(pair.saved->link_group, kept)
                                           : std::pair(kept_links_.end(), true);
    if (is_same && (is_first || first->second == kept))
      ++plan_.unchanged;
    else
      co_await count_difference(around, pair, has_bytes, !is_first);
  }

  Task<> write(FileToWrite file) {
    const std::string path = file.pair.path;
    const auto written = co_await writer_.write_file(std::move(file));
    // One unreadable file of a snapshot must not keep the other files from being restored.
    if (!written && wanted_.is_snapshot && is_transient_refusal(written.error()) &&
        co_await live_entry(client_, "/"))
      co_return pool_.note_failure(path, written.error());
    handle(path, written);
  }

  bool is_as_saved(const NamePair& file, bool has_bytes) const {
    if (!is_mirror_ && file.present && file.saved->sequence != 0)
      return version_id_of(file.saved->image) == version_id_of(file.present->image) &&
             is_marker(file.saved->image) >= is_marker(file.present->image) &&
             !(has_bytes && wanted_.sends_from_snapshot() &&
               !wanted_.match(file.saved->image, file.present->image));
    return has_bytes && wanted_.match(file.saved->image, file.present->image);
  }

  // Adds a differing name to the restore's plan. It is a file in the source, the target, or both.
  Task<> count_difference(EnclosingDirectory& around, NamePair& pair, bool has_bytes,
                          bool is_further_link = false) {
    has_changes_ = needs_space_ = true;
    mark_change(RestorePass::kWrite, pair.path);
    if (options_.dry_run) options_.report.step(pair.path, !pair.saves_file());
    if (pair.saves_file()) {
      const metadata::EntryImage& image = pair.saved->image;
      ++plan_.files;
      if (!is_further_link && (!has_bytes || wanted_.is_snapshot))
        plan_.bytes += image.data_bytes();
      if (!is_further_link && around.layout.content_mode != metadata::ContentMode::kDedup)
        room_.add_stored(image, co_await source_.bytes_to_store(pair, has_bytes, around.layout),
                         image.layout.policy.value_or(*around.layout.policy));
    }
    // A version that is still there only gets its attributes back.
    const bool drops =
        pair.has_file() &&
        (is_mirror_ || !around.keeps_versions ||
         (has_bytes && version_id_of(pair.saved->image) == version_id_of(pair.present->image)));
    if (pair.has_file() && !drops && pair.present->sequence == 0)
      displaced_.insert(key_of_version(pair.path, pair.present->image));
    room_.charge({pair.path, pair.saves_file() ? pair.saved : std::nullopt, pair.present}, drops);
    if (!pair.has_file()) co_return;
    if (!pair.saved) ++plan_.removed;
    const metadata::ImageFound& present = *pair.present;
    const bool is_offered = offer(pair, around.keeps_versions);
    if (drops) room_.add_dropped(pair, is_offered);
    // A mirror needs --force to discard a file that no restore wrote. Delete markers are exempt,
    // because the standby's own lifecycle rules add them.
    if (is_mirror_ && !has_bytes && present.fingerprint.empty() && !is_marker(present.image) &&
        !(present.sequence != 0 && is_locked(present)))
      demand_force(pair.path, "was not written by a restore");
  }

  // Stops a mirror that would discard changes made in the target, unless --force is given.
  void demand_force(const std::string& path, std::string_view cause) {
    discards_work_ = true;
    if (options_.force) return;
    pool_.stop({Code::kPrecondition,
                fmt::format("{:?} {}, so this place may be in use, and nothing was changed; check "
                            "--cluster, or give --force to discard its changes",
                            path, cause)});
  }

  bool offer(const NamePair& pair, bool is_versioned) {
    return !holds_users(pair.path) && !DeepPaths::is_below_anchor(pair.path) &&
           source_.offer(pair, is_versioned);
  }

  FileToWrite plan_write(const EnclosingDirectory& around, NamePair pair, bool has_bytes) {
    FileToWrite file{.step = {.path = pair.path,
                              .sequence = pair.saved->sequence,
                              .mode = around.mode,
                              .image = pair.saved->image,
                              .fingerprint = pair.saved->fingerprint},
                     .keeps_versions = around.keeps_versions,
                     .is_same = is_as_saved(pair, has_bytes)};
    // If a directory has the file's name, store the file inside it until the mirror removes it.
    if (pair.has_directory() && is_mirror_)
      file.step.path = path_below(pair.path, metadata::kOwnObject);
    file.put_path = around.dormant_path.empty() ? file.step.path : around.dormant_path;
    file.adopts = has_bytes && is_mirror_ && source_.needs_adoption(pair, file.is_same);
    file.separates = pair.saved->sequence == 0 && pair.present && pair.present->more_names > 0 &&
                     (pair.saved->link_group == 0 || !has_bytes || would_change_links(pair));
    file.pair = std::move(pair);
    return file;
  }

  // Attributes that are restored in place also reach the hard links that the backup lacks. A locked
  // file cannot be replaced.
  bool would_change_links(const NamePair& file) const {
    const metadata::EntryImage& saved = file.saved->image;
    const metadata::EntryImage& present = file.present->image;
    return (saved.attributes != present.attributes || saved.modified != present.modified) &&
           !is_locked(*file.present);
  }

  bool is_locked(const metadata::ImageFound& file) const {
    const auto retention = retention_of(file.image.attributes.labels);
    return has_legal_hold(file.image.attributes.labels) ||
           (retention && retention->until > env_.wall_now().seconds());
  }

  // Reports a version that object lock keeps a mirror from removing. Its bytes are offered for
  // reuse, because the backup may have the same version in another place.
  void keep_locked(const NamePair& pair) {
    if (pass_ == RestorePass::kCompare) offer(pair, true);
    if (!reports(pair)) return;
    ++locked_;
    const std::string text = fmt::format(
        "version {:?} of {:?} is locked by a {}, so the mirror does not remove it",
        version_id_of(pair.present->image), pair.path,
        has_legal_hold(pair.present->image.attributes.labels) ? "legal hold" : "retention");
    options_.report.note(text);
  }

  Task<> remove(NamePair pair) {
    if (!may_remove_) co_return;
    const auto removed =
        co_await writer_.take_step({.path = pair.path,
                                    .sequence = pair.present->sequence,
                                    .step = metadata::RestoreStep::kRemove,
                                    .image = {.is_directory = pair.has_directory()}});
    if (removed) {
      writer_.counts.removed += pair.has_file() ? 1 : 0;
      report(pair, nullptr);
    } else if (removed.error().is(Code::kDenied) &&
               counts_as_locked(pair.present->image.attributes.labels)) {
      keep_locked(pair);  // by the cluster's clock, the retention has not ended
    } else if (locked_ == 0 || !removed.error().is(ErrorReason::kNotEmpty)) {
      handle(pair.path, removed);
    }
  }

  Task<> visit_directory(EnclosingDirectory around, NamePair directory) {
    const auto image =
        directory.saves_directory() ? wanted_.directory(directory) : directory.present->image;
    if (!is_mirror_ && is_bucket_path(directory.path) && is_versioned(directory.saved->image))
      around.mode = RestoreMode::kAdd;
    const EnclosingDirectory within = inside(std::move(around), directory, image);
    const bool is_restored =
        within.dormant_path.empty() && !(within.is_leaving && source_.keeps_directory(within.path));
    const uint64_t moves = deep_.moves();
    Result<void> done;
    if (is_restored && (pass_ == RestorePass::kCompare || pass_ == RestorePass::kWrite))
      done = co_await open(within, directory, image);
    if (done && is_due(within.path))
      done = co_await deep_.visit(within.path, [&] { return visit_entries(within, directory); });
    if (moves != deep_.moves()) mark(RestorePass::kFinish, within.path);
    if (done && is_restored && pass_ == RestorePass::kFinish && directory.has_directory()) {
      if (within.is_leaving)
        co_await remove(directory);
      else
        done = co_await close(within, directory, moves != deep_.moves());
    }
    handle(directory.path, done);
  }

  void count_directory(const NamePair& directory, const metadata::EntryImage& wanted) {
    const metadata::EntryImage* present = directory.present_image();
    const bool differs = !has_settings(present, wanted);
    if (differs && reports(directory)) {
      ++counts().directories;
      options_.report.step(directory.path, false);
    }
    if (pass_ != RestorePass::kCompare) return;
    // The pass that writes also reports the saved settings that are not applied.
    if (differs || !has_settings(directory.saved_image(), wanted))
      mark(RestorePass::kWrite, directory.path);
    if (differs || !wanted_.match(wanted, *present)) mark(RestorePass::kFinish, directory.path);
    if (present == nullptr)
      room_.charge({directory.path, directory.saved}, false);
    else
      room_.add_quota(directory.path, wanted_.unfinished_directory(directory, true).quota);
  }

  Task<Result<void>> open(EnclosingDirectory within, NamePair& directory,
                          metadata::EntryImage image) {
    if (to_ == "/" && !within.is_leaving)
      CO_TRY_VOID(check_stays_private(wanted_.rules, within.path, image, directory.saved->image));
    report(directory, within.is_leaving ? nullptr : &image);
    const metadata::EntryImage* present = directory.present_image();
    if (!within.is_leaving)
      count_directory(directory, image);
    else if (pass_ == RestorePass::kCompare)
      room_.charge({directory.path, {}, directory.present}, true);
    if (pass_ == RestorePass::kWrite)
      image = wanted_.unfinished_directory(directory, needs_space_ && is_due(within.path));
    const bool differs = within.is_leaving || !has_settings(present, image);
    has_changes_ = has_changes_ || differs;
    needs_space_ = needs_space_ || present == nullptr;
    if (pass_ == RestorePass::kCompare && within.is_leaving && image != without_overrides(image)) {
      overriding_.push_back({.path = within.path, .mode = within.mode, .image = image});
      // report() passes over a directory that gives way to a file, but lift_overrides() does not.
      const metadata::EntryImage lifted = without_overrides(image);
      if (options_.dry_run && directory.saved)
        options_.report.compare(within.path, {&image, &lifted, &lifted});
    }
    if (!differs || pass_ == RestorePass::kCompare) co_return Result<void>();
    mark(RestorePass::kFinish, within.path);
    co_return co_await writer_.take_step(
        {.path = within.path, .mode = within.mode, .image = std::move(image)});
  }

  // Gives a restored directory its final attributes. Since it was listed, removals and moves may
  // have changed its times, and an administrator its settings.
  Task<Result<void>> close(EnclosingDirectory within, NamePair& directory, bool has_moved) {
    if (within.path == to_ && pool_.failures() == 0) wanted_.unfinished_mirror.reset();
    const auto is_done = [&] {
      return directory.present &&
             wanted_.match(wanted_.directory(directory), directory.present->image);
    };
    const bool may_be_stale = has_moved || (is_mirror_ && !exceeds_path_limits(within.path));
    if (may_be_stale || !is_done()) CO_TRY_VOID(co_await look_up(directory));
    if (is_done()) co_return Result<void>();
    co_return co_await writer_.take_step(
        {.path = within.path, .mode = within.mode, .image = wanted_.directory(directory)});
  }

  // Current versions come first, because writing them changes the history. A directory that is
  // removed from a bucket leaves its history in a hidden directory, which is visited later.
  Task<Result<void>> visit_entries(EnclosingDirectory within, NamePair& directory) {
    const auto saved = source_.list(directory);
    const auto visit_part = [&](bool history) {
      return pool_.run_with_jobs([&, history](Nursery& children) {
        return dispatch_all(children, within, directory, *saved, history);
      });
    };
    const bool is_live = within.dormant_path.empty();
    const uint64_t locked = locked_;
    if (is_live) CO_TRY_VOID(co_await visit_part(false));
    if (pass_ == RestorePass::kFinish && within.is_leaving && is_live &&
        !is_bucket_path(within.path) &&
        (locked == locked_ || !co_await has_visible_entries(within.path)))
      co_return Result<void>();
    if (within.keeps_versions) co_return co_await visit_part(true);
    if (const auto left = co_await saved->peek(); left && *left != nullptr)
      note_once(
          "noncurrent versions are left out, because the target is in no bucket that keeps "
          "versions");
    co_return Result<void>();
  }

  Task<bool> has_visible_entries(std::string directory) {
    LiveEntries entries(client_, pool_.retry(), std::move(directory));
    const metadata::ImageFound* first = (co_await entries.peek()).value_or(nullptr);
    co_return first != nullptr && !is_history(*first) && first->name != metadata::kOwnObject;
  }

  Task<Result<void>> dispatch_all(Nursery& children, EnclosingDirectory within, NamePair& directory,
                                  SavedListing& saved, bool history) {
    const bool new_names = is_mirror_ ? pass_ != RestorePass::kWrite
                                      : options_.removes && !history && pass_ <= RestorePass::kFree;
    NamePairs names(saved, client_, directory, {history, new_names, pool_.retry()});
    while (pool_.state()) {
      auto pair = co_await names.next();
      if (!pair && !is_damage(pair.error())) co_return fail(pair.error());
      if (!pair) {
        // Report a damaged part of the saved listing in one pass only, and go on with the rest.
        if (pass_ == RestorePass::kCompare || pool_.failures() == 0)
          pool_.note_failure(within.path, pair.error().in("a part of its listing"));
        may_remove_ = false;
      } else if (!*pair) {
        break;
      } else if (!is_left_alone(within, (*pair)->path)) {
        CO_TRY_VOID(co_await dispatch(children, within, **std::move(pair)));
      }
    }
    co_return Result<void>();
  }

  nodes::Client& client_;
  Env& env_ = client_.put_parts().env;
  RestoreSource& source_;
  const RestoreOptions& options_;
  WantedImages wanted_;
  const std::string to_ = wanted_.rules.to;
  const bool is_mirror_ = wanted_.is_mirror;
  SavedEntry top_;
  JobPool pool_{env_, options_.observer};
  DeepPaths deep_{env_, client_, to_, options_.dry_run};
  RestoreRoom room_{client_, wanted_};
  EntryWriter writer_{client_, source_, wanted_, options_, pool_, deep_};
  std::vector<TargetParent> parents_;
  std::set<std::pair<RestorePass, uint64_t>> due_;  // with digests of the directories' paths
  // The file that stays at the first name of each group of hard links; empty if that is written.
  std::map<uint64_t, metadata::FileHandle> kept_links_;
  std::set<uint64_t> displaced_;  // current versions that will become noncurrent
  // A directory that a mirror removes last may have to take the file or the versions of its name.
  std::vector<metadata::RestoreEntry> overriding_;
  RestorePass pass_ = RestorePass::kCompare;
  RestoreSummary plan_;
  uint64_t locked_ = 0;
  bool has_changes_ = false;
  bool needs_space_ = false;
  bool discards_work_ = false;
  bool may_remove_ = false;
  bool has_target_ = false;
  bool unfinished_before_ = false;  // the last mirror onto the target has not succeeded
  bool removes_first_ = false;
  bool has_postponed_ = false;
  bool is_repeating_ = false;
  std::set<std::string> notes_;
};

}  // namespace

Task<Result<void>> restore_from(nodes::Client& client, RestoreSource& source, WantedImages wanted,
                                RestoreOptions options, RestoreSummary& done) {
  ClusterRestore run(client, source, std::move(wanted), options);
  CO_TRY(summary, co_await run.run());
  done = summary;
  co_return Result<void>();
}

}  // namespace dogfs::procedures
