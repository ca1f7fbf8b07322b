#include "nodes/backup/restore/cluster_restore.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "core/base/mutation.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/users_directory.h"
#include "core/placement/placement.h"
#include "nodes/backup/entries.h"
#include "nodes/backup/restore/entry_writer.h"
#include "nodes/backup/restore/wanted_images.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::backup {
namespace {

using metadata::RestoreMode;

// Each pass walks backup and target together. Nothing is removed before all is written, so a file
// that was renamed still has its bytes in the cluster.
enum class RestorePass : uint8_t { kCompare, kWrite, kFinish };

// What a directory of the target means for the entries in it.
struct Surroundings {
  std::string path;
  placement::Policy policy;
  RestoreMode mode = RestoreMode::kAsPut;
  bool keeps_versions = false;
  std::string dormant_path;  // of the highest dormant directory on the way; empty: there is none
  bool is_leaving = false;   // the backup has no such directory
  bool keeps_own_object = false;
};

// One name, of which the backup or the target may have nothing.
struct Pairing {
  std::string path;
  std::optional<Record> saved;
  std::optional<metadata::ImageFound> present;

  bool saves_directory() const { return saved && saved->image.is_directory; }
  bool has_directory() const { return present && present->image.is_directory; }
};

bool is_versioned(const metadata::EntryImage& image) {
  return image.is_directory && has_label(image.attributes.labels, metadata::kVersioningLabel);
}

bool is_bucket_path(std::string_view path) {
  return path.size() > 1 && path.rfind('/') == 0 && metadata::may_be_bucket(path.substr(1));
}

bool holds_users(std::string_view path) {
  const std::string_view top = path.substr(0, path.find('/', 1));
  return top == metadata::kUsersDirectory || top == metadata::kDisabledUsersFile;
}

class ClusterRestore {
 public:
  ClusterRestore(Repository& repository, nodes::Client& client, const Selection& selection,
                 const RestoreOptions& options)
      : repository_(repository),
        client_(client),
        selection_(selection),
        options_(options),
        to_(options.to.empty() ? selection.path : options.to),
        crew_(repository.env(), options.observer),
        writer_(repository, client, crew_, options.observer) {}

  Task<Result<Restored>> run() {
    CO_TRY(status, co_await client_.cluster_status());
    if (status.settings.cluster_version < metadata::kSnapshotsVersion)
      co_return fail(Code::kUnsupported,
                     "a restore needs cluster version {}; run: dogfs admin upgrade",
                     metadata::kSnapshotsVersion);
    if (options_.mirror && !selection_.manifest.is_complete())
      co_return fail(Code::kPrecondition,
                     "backup {} is incomplete, and a mirror would remove the files that it lacks",
                     selection_.manifest.number);
    status_ = std::move(status);
    CO_TRY_VOID(co_await walk(RestorePass::kCompare));
    if (options_.dry_run) co_return with_failures(plan_);
    options_.observer.expects(plan_.bytes);
    CO_TRY_VOID(co_await walk(RestorePass::kWrite));
    may_remove_ = crew_.failures() == 0;
    CO_TRY_VOID(co_await walk(RestorePass::kFinish));
    co_return with_failures(writer_.counts);
  }

 private:
  Restored with_failures(Restored counts) const {
    counts.failed = crew_.failures();
    counts.first_failure = crew_.first_failure();
    return counts;
  }

  void tell_once(const std::string& text) {
    if (told_.insert(text).second) repository_.options().notice(text);
  }

  // Other files would meet a lost or full cluster, too.
  void judge(const std::string& path, const Result<void>& outcome) {
    if (outcome) return;
    const Error& error = outcome.error();
    if (is_transient(error) || error.is(Code::kNoSpace) || error.is(Code::kUnsupported) ||
        (pass_ == RestorePass::kCompare && !is_damage(error)))
      crew_.stop(error.in(fmt::format("{:?}", path)));
    else
      crew_.note_failure(path, error);
  }

  Task<Result<void>> look_up(Pairing& pairing) {
    auto found = co_await live_entry(client_, pairing.path);
    if (!found && !found.error().is(Code::kNotFound)) co_return fail(found.error());
    pairing.present = found ? std::optional(*std::move(found)) : std::nullopt;
    co_return Result<void>();
  }

  // A missing directory above the target gets its saved settings, if the backup has them.
  Task<Result<Surroundings>> surroundings_of_target() {
    CO_TRY(names, metadata::parse_path(to_));
    Surroundings around{.path = "/", .policy = status_.settings.policy};
    for (size_t i = 0; i + 1 < names.size(); ++i) {
      Pairing above{procedures::path_below(around.path, names[i]), {}, {}};
      CO_TRY_VOID(co_await crew_.patiently([&] { return look_up(above); }));
      if (above.present && !above.has_directory())
        co_return fail(Code::kPrecondition, "{:?} is not a directory", above.path);
      if (!above.present) {
        const size_t height = names.size() - i;
        above.saved = {.image = {.is_directory = true, .modified = selection_.manifest.taken}};
        if (to_ == selection_.path && height <= selection_.way.size())
          above.saved = selection_.way[selection_.way.size() - height];
        adapt(around, above);
        if (pass_ == RestorePass::kWrite)
          CO_TRY_VOID(
              co_await writer_.take_step({.path = above.path, .image = above.saved->image}));
      }
      around = inside(around, above);
    }
    around.is_leaving = false;
    if (options_.mirror) around.mode = RestoreMode::kMirror;
    co_return around;
  }

  Task<Result<void>> walk(RestorePass pass) {
    pass_ = pass;
    CO_TRY(around, co_await surroundings_of_target());
    Pairing top{to_, selection_.way.back(), {}};
    CO_TRY_VOID(co_await crew_.patiently([&] { return look_up(top); }));
    if (top.has_directory() && !top.saves_directory())
      co_return fail(Code::kExists, "{:?} is a directory; give --to the path of the file", to_);
    co_return co_await crew_.together(
        [&](Nursery& children) { return dispatch(children, around, top); });
  }

  static Surroundings inside(Surroundings around, const Pairing& directory) {
    around.path = directory.path;
    const metadata::EntryImage& image =
        directory.saves_directory() ? directory.saved->image : directory.present->image;
    around.policy = image.layout.policy.value_or(around.policy);
    around.is_leaving = !directory.saves_directory();
    around.keeps_own_object = around.is_leaving && directory.saved;
    if (is_bucket_path(around.path))
      around.keeps_versions =
          is_versioned(image) || (directory.present && is_versioned(directory.present->image));
    if (around.dormant_path.empty() &&
        (directory.saved ? directory.saved->dormant : directory.present->dormant))
      around.dormant_path = around.path;
    return around;
  }

  // Turns the saved image into the image that the target should have.
  void adapt(const Surroundings& around, Pairing& pairing) {
    metadata::EntryImage& image = pairing.saved->image;
    auto& policy = image.layout.policy;
    if (policy && !image.is_directory && !around.policy.is_weaker_than(*policy)) policy.reset();
    if (policy && !placement::check_fits(status_.map, *policy)) {
      tell_once(
          fmt::format("this cluster is too small for the storage policy {}; such entries get "
                      "the policy of the directory above",
                      policy->text()));
      policy.reset();
    }
    // An exemption from encryption was not meant for another place.
    if (to_ != selection_.path && !options_.mirror && image.layout.encryption_key == "")
      image.layout.encryption_key.reset();
    if (!image.is_directory) {
      if (!around.keeps_versions) drop_version(image);
      if (around.path == "/.users/keys") options_.adapt_key(*pairing.saved);
    } else if (pairing.has_directory() && !options_.mirror) {
      image = added_to(pairing.present->image, std::move(image));
    } else if (pairing.has_directory() && pairing.path == to_) {
      image = with_settings_of(pairing.present->image, std::move(image));
    }
  }

  bool is_left_alone(const Surroundings& around, const std::string& path) const {
    if (around.is_leaving)
      return around.keeps_own_object &&
             path == procedures::path_below(around.path, metadata::kOwnObject);
    if (stays_with_cluster(path)) return true;
    if (to_ == selection_.path) return !options_.users && holds_users(path);
    return holds_users(path) || (selection_.path == "/" && holds_users(path.substr(to_.size())));
  }

  Task<Result<void>> dispatch(Nursery& children, Surroundings around, Pairing pairing) {
    if (!pairing.saved && (!options_.mirror || pass_ == RestorePass::kWrite))
      co_return Result<void>();
    if (!options_.mirror && is_bucket_path(pairing.path) && is_versioned(pairing.saved->image))
      around.mode = RestoreMode::kAdd;
    const bool lifts_quota =
        pairing.saved && (pairing.path != to_ || pairing.saved->image.quota != metadata::Quota());
    if (pairing.saved) adapt(around, pairing);
    const bool saves_file = pairing.saved && !pairing.saves_directory();
    const bool is_same = saves_file && is_as_saved(pairing);
    if (pass_ == RestorePass::kCompare) compare(pairing, is_same);
    if (pass_ == RestorePass::kWrite && saves_file)
      co_await start_writing(children, around, std::move(pairing), is_same);
    else if (pairing.saves_directory() || (pairing.has_directory() && options_.mirror))
      co_await crew_.start_directory(children,
                                     visit(std::move(around), std::move(pairing), lifts_quota));
    else if (pass_ == RestorePass::kFinish && !pairing.saved)
      co_await crew_.start_file(children, 0, remove(std::move(pairing)));
    co_return Result<void>();
  }

  bool is_original(const Pairing& file) const {
    return status_.settings.cluster == selection_.manifest.cluster && file.saved &&
           file.saved->has_bytes_of(*file.present);
  }

  bool is_as_saved(const Pairing& file) {
    if (pass_ == RestorePass::kFinish || !file.present || file.has_directory()) return false;
    const auto id_of = [](const metadata::EntryImage& image) {
      return find_label(image.attributes.labels, metadata::LabelKind::kXattr,
                        metadata::kVersionLabel);
    };
    if (!options_.mirror && file.saved->sequence != 0)
      return id_of(file.saved->image) == id_of(file.present->image);
    return (is_original(file) ||
            file.present->fingerprint == writer_.fingerprint_of(*file.saved)) &&
           look_alike(file.saved->image, file.present->image);
  }

  void compare(const Pairing& pairing, bool is_same) {
    if (is_same) {
      ++plan_.unchanged;
      return;
    }
    if (pairing.saved && !pairing.saves_directory()) {
      ++plan_.files;
      plan_.bytes += pairing.saved->image.data_bytes();
    }
    needs_room_ = needs_room_ || plan_.files > 0 || !pairing.has_directory();
    if (!pairing.present || pairing.has_directory()) return;
    if (!pairing.saved) ++plan_.removed;
    writer_.offer(*pairing.present);
    // The lifecycle rules of a standby add delete markers.
    if (options_.mirror && !options_.force && pairing.present->fingerprint.empty() &&
        !is_original(pairing) &&
        !has_label(pairing.present->image.attributes.labels, metadata::kMarkerLabel))
      crew_.stop({Code::kPrecondition,
                  fmt::format("{:?} was not written by a restore, so this place may be in use, and "
                              "nothing was changed; --force replaces and removes such files",
                              pairing.path)});
  }

  // A file waits inside a directory that has its name, until that directory is removed.
  Task<> start_writing(Nursery& children, Surroundings around, Pairing pairing, bool is_same) {
    if (is_same && pairing.saved->link_group == 0) {
      ++writer_.counts.unchanged;
      co_return;
    }
    if (pairing.has_directory() && options_.mirror)
      pairing.path = procedures::path_below(pairing.path, metadata::kOwnObject);
    FileToWrite file{pairing.path, around.dormant_path.empty() ? pairing.path : around.dormant_path,
                     *std::move(pairing.saved), around.mode};
    if (is_same) file.present = pairing.present->file;
    file.separates = file.record.link_group == 0 && file.record.sequence == 0 && pairing.present &&
                     pairing.present->more_names > 0;
    const uint64_t bytes = file.record.image.data_bytes();
    co_await crew_.start_file(children, bytes, write(std::move(file)));
  }

  Task<> write(FileToWrite file) {
    const std::string path = file.path;
    judge(path, co_await writer_.write_file(std::move(file)));
  }

  Task<> remove(Pairing pairing) {
    // Mutant M4707: a standby keeps the versions that have expired in the source.
    if (!may_remove_ || (pairing.present->sequence != 0 && MUTANT("M4707"))) co_return;
    const auto removed =
        co_await writer_.take_step({.path = pairing.path,
                                    .sequence = pairing.present->sequence,
                                    .step = metadata::RestoreStep::kRemove,
                                    .image = {.is_directory = pairing.has_directory()}});
    if (removed && !pairing.has_directory()) ++writer_.counts.removed;
    // The users' directory keeps this cluster's list of root keys.
    if (pairing.path != metadata::kUsersDirectory) judge(pairing.path, removed);
  }

  Task<> visit(Surroundings around, Pairing directory, bool lifts_quota) {
    const Surroundings within = inside(std::move(around), directory);
    const bool is_live = within.dormant_path.empty();
    Result<void> done;
    if (pass_ == RestorePass::kWrite && is_live)
      done = co_await open(within, directory, lifts_quota);
    if (done) done = co_await visit_entries(within, directory);
    if (done && pass_ == RestorePass::kFinish && is_live && directory.has_directory()) {
      if (within.is_leaving)
        co_await remove(directory);
      else
        done = co_await close(within, directory);
    }
    judge(directory.path, done);
  }

  // The saved quota comes last: the source may have exceeded it, and removals come after writes.
  Task<Result<void>> open(Surroundings within, Pairing directory, bool lifts_quota) {
    metadata::EntryImage image = directory.saved->image;
    image.quota = {};
    if (directory.has_directory()) {
      const metadata::EntryImage& present = directory.present->image;
      if (!options_.mirror || !lifts_quota || !needs_room_) image.quota = present.quota;
      if (image.attributes == present.attributes && image.layout == present.layout &&
          image.quota == present.quota)
        co_return Result<void>();
    }
    co_return co_await writer_.take_step(
        {.path = within.path, .mode = within.mode, .image = std::move(image)});
  }

  // Removals may have changed the directory's times since it was listed.
  Task<Result<void>> close(Surroundings within, Pairing& directory) {
    if (options_.mirror) CO_TRY_VOID(co_await crew_.patiently([&] { return look_up(directory); }));
    if (directory.present && look_alike(directory.saved->image, directory.present->image))
      co_return Result<void>();
    co_return co_await writer_.take_step(
        {.path = within.path, .mode = within.mode, .image = directory.saved->image});
  }

  // Current versions come first, because writing them changes the history. A directory that is
  // removed from a bucket leaves its history as a dormant directory, which is visited later.
  Task<Result<void>> visit_entries(Surroundings within, Pairing directory) {
    SavedEntries saved(repository_,
                       within.is_leaving ? std::vector<BlobId>() : directory.saved->blobs);
    const auto visit_part = [&](bool history) {
      return crew_.together([&, history](Nursery& children) {
        return pair_entries(children, within, saved, history);
      });
    };
    const bool is_live = within.dormant_path.empty();
    if (is_live) CO_TRY_VOID(co_await visit_part(false));
    if (pass_ == RestorePass::kFinish && within.is_leaving && is_live &&
        !is_bucket_path(within.path))
      co_return Result<void>();
    if (within.keeps_versions) co_return co_await visit_part(true);
    if (const auto left = co_await saved.peek(); left && *left != nullptr)
      tell_once(
          "noncurrent versions are left out, because the target is in no bucket that keeps "
          "versions");
    co_return Result<void>();
  }

  // Damaged records are named once, and the entries behind them are restored.
  Task<Result<const Record*>> next_saved(SavedEntries& saved, std::string path) {
    for (;;) {
      auto next = co_await saved.peek();
      if (next || !is_damage(next.error())) co_return next;
      if (pass_ == RestorePass::kCompare || crew_.failures() == 0)
        crew_.note_failure(path, next.error().in("a part of its listing"));
      may_remove_ = false;
    }
  }

  Task<Result<void>> pair_entries(Nursery& children, Surroundings within, SavedEntries& saved,
                                  bool history) {
    using From = LiveEntries::From;
    LiveEntries live(client_, crew_, within.path, history ? From::kHistory : From::kStart);
    for (bool exists = true; crew_.state();) {
      CO_TRY(record, co_await next_saved(saved, within.path));
      Result<const metadata::ImageFound*> listed = nullptr;
      if (exists) listed = co_await live.peek();
      if (!listed && !listed.error().is(Code::kNotFound)) co_return fail(listed.error());
      const metadata::ImageFound* entry = listed.value_or(nullptr);
      exists = entry != nullptr && is_history(*entry) == history;
      const bool is_saved = record != nullptr && is_history(*record) == history;
      if (!is_saved && !(exists && options_.mirror)) break;
      const bool takes_record = is_saved && (!exists || rank_of(*record) <= rank_of(*entry));
      const bool takes_entry = exists && (!is_saved || rank_of(*entry) <= rank_of(*record));
      Pairing pairing{
          procedures::path_below(within.path, takes_record ? record->name : entry->name), {}, {}};
      if (takes_record) pairing.saved = saved.take();
      if (takes_entry) pairing.present = live.take();
      if (pairing.path != "/.users/root" && !is_left_alone(within, pairing.path))
        CO_TRY_VOID(co_await dispatch(children, within, std::move(pairing)));
    }
    co_return Result<void>();
  }

  Repository& repository_;
  nodes::Client& client_;
  const Selection& selection_;
  const RestoreOptions& options_;
  const std::string to_;
  Crew crew_;
  EntryWriter writer_;
  nodes::ClusterStatus status_;
  RestorePass pass_ = RestorePass::kCompare;
  Restored plan_;
  bool needs_room_ = false;
  bool may_remove_ = false;
  std::set<std::string> told_;
};

}  // namespace

Task<Result<Restored>> restore(Repository& repository, nodes::Client& client, Selection selection,
                               RestoreOptions options) {
  ClusterRestore run(repository, client, selection, options);
  co_return co_await run.run();
}

}  // namespace dogfs::backup
