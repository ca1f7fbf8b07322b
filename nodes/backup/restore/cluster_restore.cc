#include "nodes/backup/restore/cluster_restore.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/base/mutation.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/reserved_names.h"
#include "nodes/backup/entries.h"
#include "nodes/backup/restore/entry_writer.h"
#include "nodes/backup/restore/restored_users.h"
#include "nodes/backup/restore/wanted_images.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/restoring/public_buckets.h"
#include "nodes/client/procedures/restoring/restore_target.h"

namespace dogfs::backup {
namespace {

using metadata::RestoreMode;
using procedures::DeepPaths;
using procedures::holds_users;

// Each pass walks backup and target together. Nothing is removed before all is written, so a file
// that was renamed still has its bytes in the cluster.
enum class RestorePass : uint8_t { kCompare, kWrite, kFinish };

// The facts about a directory of the target that its entries depend on.
struct EnclosingDirectory {
  std::string path;
  placement::Policy policy;
  RestoreMode mode = RestoreMode::kAsPut;
  bool keeps_versions = false;
  std::string dormant_path;  // the highest parent that holds only noncurrent versions, or empty
  bool is_leaving = false;   // the backup has no such directory
  bool keeps_own_object = false;
};

bool is_versioned(const metadata::EntryImage& image) {
  return image.is_directory && has_label(image.attributes.labels, metadata::kVersioningLabel);
}

bool is_bucket_path(std::string_view path) {
  return path.size() > 1 && path.rfind('/') == 0 && metadata::may_be_bucket(path.substr(1));
}

class ClusterRestore {
 public:
  ClusterRestore(Repository& repository, nodes::Client& client, const RestoreSelection& selection,
                 const RestoreOptions& options)
      : repository_(repository), client_(client), selection_(selection), options_(options) {}

  Task<Result<RestoreSummary>> run() {
    CO_TRY_VOID(co_await crew_.with_retries([this] { return inspect_target(); }));
    if (options_.dry_run) CO_TRY_VOID(co_await make_parents());
    CO_TRY_VOID(co_await walk(RestorePass::kCompare));
    if (options_.dry_run) co_return result(plan_);
    CO_TRY_VOID(co_await crew_.with_retries([this] { return save_target(); }));
    options_.observer.expects(plan_.bytes);
    CO_TRY_VOID(co_await make_parents());
    CO_TRY_VOID(co_await lift_overrides());
    CO_TRY_VOID(co_await walk(RestorePass::kWrite));
    may_remove_ = crew_.failures() == 0;
    CO_TRY_VOID(co_await walk(RestorePass::kFinish));
    co_return result(writer_.counts);
  }

 private:
  RestoreSummary result(RestoreSummary counts) const {
    counts.locked = locked_;
    counts.unreadable_keys =
        keeps_all_users() || (is_same_cluster() && options_.root_key.secret.empty())
            ? 0
            : users_.unreadable_keys();
    counts.failed = crew_.failures();
    counts.first_failure = crew_.first_failure();
    return counts;
  }

  void note_once(const std::string& text) {
    if (notes_.insert(text).second) options_.report.note(text);
  }

  // Stops at an error that other files would meet, too, such as a lost or full cluster.
  void handle(const std::string& path, const Result<void>& outcome) {
    if (outcome) return;
    const Error& error = outcome.error();
    if (is_transient(error) || error.is(Code::kNoSpace) || error.is(Code::kUnsupported) ||
        (pass_ == RestorePass::kCompare && !is_damage(error)))
      crew_.stop(error.in(fmt::format("{:?}", path)));
    else
      crew_.note_failure(path, error);
  }

  bool is_same_cluster() const {
    return wanted_.cluster.settings.cluster == selection_.manifest.cluster;
  }

  // Whether the restore leaves users and keys alone. In the same cluster, it must not undo a
  // deliberate removal of a key or disabling of a user, unless settings are restored, too.
  bool keeps_all_users() const {
    return is_same_cluster() && to_ == "/" && !wanted_.rules.settings;
  }

  Task<Result<void>> inspect_target() {
    CO_TRY(status, co_await client_.cluster_status());
    if (status.settings.cluster_version < metadata::kSnapshotsVersion)
      co_return fail(Code::kUnsupported,
                     "a restore needs cluster version {}; run: dogfs admin upgrade",
                     metadata::kSnapshotsVersion);
    if (options_.mirror && !selection_.manifest.is_complete())
      co_return fail(Code::kPrecondition,
                     "backup {} is incomplete, and a mirror would remove the files that it lacks",
                     selection_.manifest.number);
    wanted_.cluster = std::move(status);
    if (to_ == "/" || holds_users(to_)) CO_TRY_VOID(co_await users_.find_caller());
    wanted_.is_new_cluster = to_ == "/" && !is_same_cluster();
    for (procedures::LiveEntries root(client_, {}, "/"); wanted_.is_new_cluster;) {
      CO_TRY(entry, co_await root.peek());
      if (entry == nullptr) break;
      wanted_.is_new_cluster = metadata::is_bookkeeping('/' + root.take().name);
    }
    co_return co_await plan_parents();
  }

  // Plans the directories above the target. Older backups do not record them, so a parent that
  // still exists is assumed to be unchanged.
  Task<Result<void>> plan_parents() {
    bool is_private = selection_.lacks_parents() && (wanted_.rules.in_place() || !options_.mirror);
    if (is_private && wanted_.rules.in_place()) {
      const std::string parent = procedures::parent_path(selection_.manifest.path);
      CO_TRY(found, co_await procedures::live_entry_if_any(client_, parent));
      is_private = !found;
      wanted_.rules.allow_public = true;  // the backup does not say if its bucket was public
    }
    if (is_private) note_once(std::string(kUnknownParentsNote));
    CO_TRY(parents, co_await procedures::plan_parents(client_, wanted_.rules, options_.report,
                                                      selection_.parents(is_private), top_.image));
    parents_ = std::move(parents);
    co_return Result<void>();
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

  Task<Result<void>> save_target() {
    if (!options_.saves_target || !has_changes_ ||
        MUTANT("M6714", "a backup's restore takes no snapshot first"))
      co_return Result<void>();
    CO_TRY(found, co_await procedures::live_entry_if_any(client_, to_));
    if (!found) co_return Result<void>();
    const std::string directory = found->image.is_directory ? to_ : procedures::parent_path(to_);
    CO_TRY(saved, co_await procedures::save_target(client_, directory,
                                                   options_.mirror && !discards_work_));
    options_.report.saved(saved);
    co_return Result<void>();
  }

  Task<Result<void>> read_present(RecordPair& pair, std::string path) {
    CO_TRY(found, co_await procedures::live_entry_if_any(client_, path));
    pair.present = std::move(found);
    co_return Result<void>();
  }

  Task<Result<void>> look_up(RecordPair& pair) {
    return deep_.reach({pair.path}, [this, &pair](const DeepPaths::Paths& paths) {
      return crew_.with_retries([&] { return read_present(pair, paths[0]); });
    });
  }

  Task<Result<void>> walk(RestorePass pass) {
    pass_ = pass;
    EnclosingDirectory around{.policy = wanted_.cluster.settings.policy};
    for (const procedures::TargetParent& parent : parents_)
      around = inside(around, {parent.path, Record{.image = parent.image}}, parent.image);
    if (options_.mirror) around.mode = RestoreMode::kMirror;
    RecordPair top{to_, top_};
    CO_TRY_VOID(co_await look_up(top));
    if (top.has_directory() && top.saves_file())
      co_return fail(Code::kExists,
                     "{:?} is a directory; end --to with a slash, or give it the path of the file",
                     to_);
    CO_TRY_VOID(co_await crew_.run_with_jobs(
        [&](Nursery& children) { return dispatch(children, around, top); }));
    if (pass == RestorePass::kCompare && options_.mirror && has_changes_ && top.present &&
        is_same_cluster() && wanted_.rules.in_place())
      demand_force(to_, "is the source of this backup");
    co_return crew_.state();
  }

  static EnclosingDirectory inside(EnclosingDirectory around, const RecordPair& directory,
                                   const metadata::EntryImage& image) {
    around.path = directory.path;
    around.policy = image.layout.policy.value_or(around.policy);
    around.is_leaving = !directory.saves_directory();
    around.keeps_own_object = around.is_leaving && directory.saved;
    if (is_bucket_path(around.path)) {
      around.keeps_versions =
          is_versioned(image) || (directory.present && is_versioned(directory.present->image));
    }
    if (around.dormant_path.empty() &&
        (directory.saved ? directory.saved->dormant : directory.present->dormant))
      around.dormant_path = around.path;
    return around;
  }

  bool is_left_alone(const EnclosingDirectory& around, const std::string& path) const {
    const std::string saved_path = wanted_.rules.saved_path(path);
    if (is_store_object(selection_.manifest.store_path, saved_path) || path == "/.users/root")
      return true;
    if (around.is_leaving)
      return around.keeps_own_object &&
             path == procedures::path_below(around.path, metadata::kOwnObject);
    if (stays_with_cluster(path)) return true;
    if (wanted_.rules.in_place()) return !options_.users && holds_users(path);
    return holds_users(path) || (selection_.path == "/" && holds_users(saved_path));
  }

  // Whether the path is a folder of the backup store itself, perhaps made after the backup.
  bool is_folder_of_store(const std::string& path) const {
    return wanted_.rules.in_place() &&
           procedures::parent_path(path) == selection_.manifest.store_path;
  }

  // A real restore reports a change in the pass that makes it, so a refused restore reports none.
  bool reports(const RecordPair& pair) const {
    return options_.dry_run || pass_ == (pair.saved ? RestorePass::kWrite : RestorePass::kFinish);
  }

  void report(const RecordPair& pair, const metadata::EntryImage* wanted) const {
    if (reports(pair))
      options_.report.compare(pair.path, {pair.present_image(), wanted, pair.saved_image()});
  }

  Task<Result<void>> dispatch(Nursery& children, EnclosingDirectory around, RecordPair pair) {
    if (!options_.mirror && pair.present && pair.present_image() == nullptr) {
      const char* kind = pair.has_file() ? "file" : "directory";
      if (reports(pair))
        crew_.note_failure(
            pair.path,
            {Code::kExists, fmt::format("it is a {0}, and the backup has a {1}; move the {0} away",
                                        kind, pair.has_file() ? "directory" : "file")});
      co_return Result<void>();
    }
    const bool is_serial = DeepPaths::is_below_anchor(pair.path);
    const bool empties_directory =
        pair.has_directory() && options_.mirror && pass_ != RestorePass::kWrite;
    if (pair.saves_directory() || empties_directory) {
      if (pass_ == RestorePass::kCompare && (pair.saves_file() || pair.has_file()))
        count_difference(around, pair, false);
      Task<> job = visit_directory(std::move(around), std::move(pair));
      if (is_serial)
        co_await std::move(job);
      else
        co_await crew_.start_directory(children, std::move(job));
    } else if (pass_ != RestorePass::kFinish || !pair.saved) {
      const uint64_t bytes = pair.saved ? pair.saved->image.data_bytes() : 0;
      Task<> job = visit_file(std::move(around), std::move(pair));
      if (is_serial)
        co_await std::move(job);
      else
        co_await crew_.start_file(children, bytes, std::move(job));
    }
    co_return Result<void>();
  }

  // Prepares the record of a user, key, group or policy. False: the present state stays.
  bool restores_user(RecordPair& pair) {
    if (keeps_all_users()) return false;
    users_.adapt_key(pair);
    if (!is_same_cluster()) RestoredUsers::add_digest(pair);
    if (users_.keeps(pair)) {
      if (pair.saved && pair.path.starts_with("/.users/users/") &&
          !RestoredUsers::has_same_subject(pair))
        note_once(
            fmt::format("this cluster has its own user {:?}, so the saved user of that name cannot "
                        "log in; as another user, remove this cluster's user and restore again",
                        pair.saved->name));
      return false;
    }
    if (pass_ == RestorePass::kCompare && options_.mirror && RestoredUsers::is_edited(pair))
      demand_force(pair.path, "was changed since the last restore");
    return true;
  }

  Task<> visit_file(EnclosingDirectory around, RecordPair pair) {
    if (holds_users(pair.path) && !restores_user(pair))
      co_return report(pair, pair.present_image());
    if (!pair.saved && is_locked(*pair.present)) co_return keep_locked(pair);
    if (pass_ == RestorePass::kFinish) co_return co_await remove(std::move(pair));
    if (pair.saved) wanted_.adapt_file(pair, around.policy, around.keeps_versions);
    const bool has_bytes = co_await has_saved_bytes(around, pair);
    const bool is_same = is_as_saved(pair, has_bytes);
    if (!is_same && (!pair.saved || pair.saved->sequence == 0 || has_bytes))
      report(pair, pair.saved_image());
    if (pass_ == RestorePass::kWrite) {
      const std::string path = pair.path;
      handle(path, co_await writer_.write_file(plan_write(around, std::move(pair), has_bytes)));
    } else if (is_same) {
      ++plan_.unchanged;
    } else {
      count_difference(around, pair, has_bytes);
    }
  }

  // Whether the present file is the very file that was saved.
  bool is_original(const RecordPair& file) const {
    return is_same_cluster() && file.saved->has_bytes_of(*file.present);
  }

  Task<bool> has_saved_bytes(EnclosingDirectory around, RecordPair& pair) {
    if (!pair.saved || !pair.has_file()) co_return false;
    const Record& record = *pair.saved;
    const PresentFile file(pair.path, *pair.present, around.keeps_versions);
    if (options_.mirror && version_id_of(record.image) != version_id_of(pair.present->image))
      co_return false;
    if (is_original(pair) || file.fingerprint == files_.fingerprint_of(record))
      co_return !file.has_links || files_.reserve(file, record);
    if (!options_.mirror || (holds_users(pair.path) && !RestoredUsers::has_same_subject(pair)))
      co_return false;
    co_return co_await files_.compare(file, record);
  }

  bool is_as_saved(const RecordPair& file, bool has_bytes) const {
    if (!options_.mirror && file.present && file.saved->sequence != 0)
      return version_id_of(file.saved->image) == version_id_of(file.present->image);
    return has_bytes && images_match(file.saved->image, file.present->image);
  }

  // Adds a differing name to the restore's plan. It is a file in the backup, the target, or both.
  void count_difference(const EnclosingDirectory& around, const RecordPair& pair, bool has_bytes) {
    has_changes_ = true;
    needs_space_ = true;
    if (pair.saves_file()) ++plan_.files;
    if (pair.saves_file() && !has_bytes) plan_.bytes += pair.saved->image.data_bytes();
    if (!pair.has_file()) return;
    if (!pair.saved) ++plan_.removed;
    const metadata::ImageFound& present = *pair.present;
    offer(pair, around.keeps_versions);
    // A mirror needs --force to discard a file that no restore wrote. Delete markers are exempt,
    // because the standby's own lifecycle rules add them.
    if (!options_.mirror || has_bytes || !present.fingerprint.empty() ||
        has_label(present.image.attributes.labels, metadata::kMarkerLabel) ||
        (present.sequence != 0 && is_locked(present)))
      return;
    demand_force(pair.path, "was not written by a restore");
  }

  // Stops a mirror that would discard changes made in the target, unless --force is given.
  void demand_force(const std::string& path, std::string_view cause) {
    discards_work_ = true;
    if (options_.force) return;
    crew_.stop({Code::kPrecondition,
                fmt::format("{:?} {}, so this place may be in use, and nothing was changed; check "
                            "--cluster, or give --force to discard its changes",
                            path, cause)});
  }

  void offer(const RecordPair& pair, bool is_versioned) {
    if (holds_users(pair.path) || DeepPaths::is_below_anchor(pair.path)) return;
    if (options_.mirror || !pair.present->fingerprint.empty())
      files_.offer({pair.path, *pair.present, is_versioned}, pair.present->image);
  }

  FileToWrite plan_write(const EnclosingDirectory& around, RecordPair pair, bool has_bytes) {
    const bool is_same = is_as_saved(pair, has_bytes);
    FileToWrite file{.path = pair.path, .mode = around.mode};
    // If a directory has the file's name, store the file inside it until the mirror removes it.
    if (pair.has_directory() && options_.mirror)
      file.path = procedures::path_below(pair.path, metadata::kOwnObject);
    file.put_path = around.dormant_path.empty() ? file.path : around.dormant_path;
    if (is_same) file.unchanged = pair.present->file;
    if (has_bytes && options_.mirror && !(is_same && is_original(pair)) &&
        pair.present->fingerprint != files_.fingerprint_of(*pair.saved))
      file.to_adopt.emplace(pair.path, *pair.present, around.keeps_versions);
    file.separates = pair.saved->sequence == 0 && pair.present && pair.present->more_names > 0 &&
                     (pair.saved->link_group == 0 || !has_bytes || would_change_links(pair));
    file.record = *std::move(pair.saved);
    return file;
  }

  // Attributes that are restored in place also reach the hard links that the backup lacks. A locked
  // file cannot be replaced.
  bool would_change_links(const RecordPair& file) const {
    const metadata::EntryImage& saved = file.saved->image;
    const metadata::EntryImage& present = file.present->image;
    return (saved.attributes != present.attributes || saved.modified != present.modified) &&
           !is_locked(*file.present);
  }

  bool is_locked(const metadata::ImageFound& file) const {
    const auto retention = retention_of(file.image.attributes.labels);
    return has_legal_hold(file.image.attributes.labels) ||
           (retention && retention->until > repository_.env().wall_now().seconds());
  }

  // Reports a version that object lock keeps a mirror from removing. Its bytes are offered for
  // reuse, because the backup may have the same version in another place.
  void keep_locked(const RecordPair& pair) {
    if (pass_ == RestorePass::kCompare) offer(pair, true);
    if (!reports(pair)) return;
    ++locked_;
    const std::string text = fmt::format(
        "version {:?} of {:?} is locked by a {}, so the mirror does not remove it",
        version_id_of(pair.present->image), pair.path,
        has_legal_hold(pair.present->image.attributes.labels) ? "legal hold" : "retention");
    options_.report.note(text);
    if (MUTANT("M6717", "a locked leftover fails every mirror"))
      crew_.note_failure(pair.path, {Code::kDenied, text});
  }

  Task<> remove(RecordPair pair) {
    if (!may_remove_ || (pair.present->sequence != 0 &&
                         MUTANT("M4707", "a mirror keeps versions that have expired")))
      co_return;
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

  Task<> visit_directory(EnclosingDirectory around, RecordPair directory) {
    const auto image =
        directory.saves_directory() ? wanted_.directory(directory) : directory.present->image;
    if (!options_.mirror && is_bucket_path(directory.path) && is_versioned(directory.saved->image))
      around.mode = RestoreMode::kAdd;
    const EnclosingDirectory within = inside(std::move(around), directory, image);
    // The users' directories stay, for this cluster's own users and its list of root keys.
    const bool is_restored =
        within.dormant_path.empty() &&
        !(within.is_leaving && (holds_users(within.path) || is_folder_of_store(within.path)));
    const uint64_t moves = deep_.moves();
    Result<void> done;
    if (is_restored && pass_ != RestorePass::kFinish)
      done = co_await open(within, directory, image);
    if (done)
      done = co_await deep_.visit(within.path, [&] { return visit_entries(within, directory); });
    if (done && is_restored && pass_ == RestorePass::kFinish && directory.has_directory()) {
      if (within.is_leaving)
        co_await remove(directory);
      else
        done = co_await close(within, directory, moves != deep_.moves());
    }
    handle(directory.path, done);
  }

  Task<Result<void>> open(EnclosingDirectory within, RecordPair& directory,
                          metadata::EntryImage image) {
    if (to_ == "/" && !within.is_leaving)
      CO_TRY_VOID(procedures::check_stays_private(wanted_.rules, within.path, image,
                                                  directory.saved->image));
    report(directory, within.is_leaving ? nullptr : &image);
    if (pass_ == RestorePass::kWrite) image = wanted_.unfinished_directory(directory, needs_space_);
    const metadata::EntryImage* present = directory.present_image();
    const bool differs = within.is_leaving || !procedures::has_settings(present, image);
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
    co_return co_await writer_.take_step(
        {.path = within.path, .mode = within.mode, .image = std::move(image)});
  }

  // Gives a restored directory its final attributes. Since it was listed, removals and moves may
  // have changed its times, and an administrator its settings.
  Task<Result<void>> close(EnclosingDirectory within, RecordPair& directory, bool has_moved) {
    const auto is_done = [&] {
      return directory.present &&
             images_match(wanted_.directory(directory), directory.present->image);
    };
    const bool may_be_stale =
        has_moved || (options_.mirror && !procedures::exceeds_path_limits(within.path));
    if (may_be_stale || !is_done()) CO_TRY_VOID(co_await look_up(directory));
    if (is_done()) co_return Result<void>();
    co_return co_await writer_.take_step(
        {.path = within.path, .mode = within.mode, .image = wanted_.directory(directory)});
  }

  // Current versions come first, because writing them changes the history. A directory that is
  // removed from a bucket leaves its history in a hidden directory, which is visited later.
  Task<Result<void>> visit_entries(EnclosingDirectory within, RecordPair& directory) {
    SavedEntries saved(repository_,
                       within.is_leaving ? std::vector<BlobId>() : directory.saved->blobs);
    const auto visit_part = [&](bool history) {
      return crew_.run_with_jobs([&, history](Nursery& children) {
        return dispatch_all(children, within, directory, saved, history);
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
    if (const auto left = co_await saved.peek(); left && *left != nullptr)
      note_once(
          "noncurrent versions are left out, because the target is in no bucket that keeps "
          "versions");
    co_return Result<void>();
  }

  Task<bool> has_visible_entries(std::string directory) {
    procedures::LiveEntries entries(client_, crew_.retry(), std::move(directory));
    const metadata::ImageFound* first = (co_await entries.peek()).value_or(nullptr);
    co_return first != nullptr && !is_history(*first) && first->name != metadata::kOwnObject;
  }

  Task<Result<void>> dispatch_all(Nursery& children, EnclosingDirectory within,
                                  RecordPair& directory, SavedEntries& saved, bool history) {
    procedures::NamePairs names(
        saved, client_, directory,
        {history, options_.mirror && pass_ != RestorePass::kWrite, crew_.retry()});
    while (crew_.state()) {
      auto pair = co_await names.next();
      if (!pair && !is_damage(pair.error())) co_return fail(pair.error());
      if (!pair) {
        // Report a damaged part of the saved listing in one pass only, and go on with the rest.
        if (pass_ == RestorePass::kCompare || crew_.failures() == 0)
          crew_.note_failure(within.path, pair.error().in("a part of its listing"));
        may_remove_ = false;
      } else if (!*pair) {
        break;
      } else if (!is_left_alone(within, (*pair)->path)) {
        CO_TRY_VOID(co_await dispatch(children, within, **std::move(pair)));
      }
    }
    co_return Result<void>();
  }

  Repository& repository_;
  nodes::Client& client_;
  const RestoreSelection& selection_;
  const RestoreOptions& options_;
  const std::string to_ = options_.to.empty() ? selection_.path : options_.to;
  Record top_ = selection_.way.back();
  WantedImages wanted_{.rules = {.from = selection_.path,
                                 .to = to_,
                                 .removes = options_.mirror,
                                 .settings = options_.mirror || options_.settings,
                                 .versions = true,
                                 .allow_public = options_.mirror || options_.allow_public},
                       .now = repository_.env().wall_now(),
                       .note = [this](const std::string& text) { note_once(text); }};
  JobPool crew_{repository_.env(), options_.observer};
  DeepPaths deep_{repository_.env(), client_, to_, options_.dry_run};
  PresentFiles files_{repository_, client_};
  RestoredUsers users_{repository_.env(), client_, options_};
  EntryWriter writer_{repository_, client_, crew_, options_.observer, files_, deep_};
  std::vector<procedures::TargetParent> parents_;
  // A directory that a mirror removes last may have to take the file or the versions of its name.
  std::vector<metadata::RestoreEntry> overriding_;
  RestorePass pass_ = RestorePass::kCompare;
  RestoreSummary plan_;
  uint64_t locked_ = 0;
  bool has_changes_ = false;
  bool needs_space_ = false;
  bool discards_work_ = false;
  bool may_remove_ = false;
  std::set<std::string> notes_;
};

}  // namespace

Task<Result<RestoreSummary>> restore(Repository& repository, nodes::Client& client,
                                     RestoreSelection selection, RestoreOptions options) {
  options.report.key_holder = [](std::string_view text) {
    return nodes::read_stored_key(text).user_name();
  };
  ClusterRestore run(repository, client, selection, options);
  co_return co_await run.run();
}

}  // namespace dogfs::backup
