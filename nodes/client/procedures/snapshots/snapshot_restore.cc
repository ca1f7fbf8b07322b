#include "nodes/client/procedures/snapshots/snapshot_restore.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/mutation.h"
#include "core/env/env.h"
#include "core/env/run_concurrently.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/posix/acl.h"
#include "core/namespace/api/reserved_names.h"
#include "nodes/client/byte_copy.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/restoring/deep_paths.h"
#include "nodes/client/procedures/restoring/name_pairs.h"
#include "nodes/client/procedures/restoring/public_buckets.h"
#include "nodes/client/procedures/restoring/restore_target.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {
namespace {

constexpr size_t kSnapshotCopiesAtOnce = 16;
constexpr uint64_t kSnapshotCopyMemory = 128 * limits::kMiB;  // for copies that cannot share blocks
constexpr size_t kSnapshotNamesAtOnce = 1000;

// The attributes of a copy: without the lock and the version id.
metadata::InodeAttributes attributes_of_new_version(metadata::InodeAttributes attributes) {
  erase_label(attributes.labels, metadata::LabelKind::kXattr, metadata::kVersionLabel);
  return nodes::attributes_to_copy({.from = "/", .to = "/"}, std::move(attributes));
}

class SnapshotRestorer {
 public:
  SnapshotRestorer(Env& env, nodes::Client& client, SnapshotRestore request)
      : env_(env),
        now_(client),
        then_(client.at_snapshot(request.snapshot.number)),
        request_(std::move(request)) {}

  Task<Result<SnapshotRestored>> run() {
    CO_TRY(top, co_await find_top());
    CO_TRY(saved_parents, co_await parents_in_snapshot());
    CO_TRY(parents,
           co_await plan_parents(now_, rules_, request_.report, saved_parents, top.saved->image));
    inline_bytes_ = (co_await now_.put_parts().session.inline_bytes()).value_or(0);
    if (top.present && request_.saves_target && !request_.dry_run) {
      const std::string directory = top.has_directory() ? top.path : parent_path(top.path);
      CO_TRY(saved, co_await save_target(now_, directory));
      request_.report.saved(done_.saved.emplace(std::move(saved)));
      // Read the target again: the snapshot has sealed its appends, which changes its length.
      CO_TRY(sealed, co_await live_entry_if_any(now_, top.path));
      top.present = std::move(sealed);
    }
    for (const auto& [path, image, is_missing] : parents) {
      if (!is_missing) continue;
      request_.report.compare(path, {nullptr, &image, &image});
      CO_TRY_VOID(co_await write({.path = path, .image = image}));
    }
    may_inherit_acls_ = top.saves_file();
    co_await restore_all({std::move(top)});
    const bool is_idle = done_.files + done_.directories + done_.removed == 0 && !stopped_;
    if (done_.saved && is_idle && co_await nodes::delete_tree_snapshot(now_, done_.saved->number))
      done_.saved.reset();
    co_return std::move(done_);
  }

 private:
  using Found = std::optional<metadata::ImageFound>;
  using Pair = NamePair<metadata::ImageFound>;
  using Work = Task<Result<void>> (SnapshotRestorer::*)(Pair&);
  using Change = Task<Result<void>> (SnapshotRestorer::*)(Pair&, std::string);
  struct FirstName {
    std::string path;
    metadata::FileHandle kept;  // the existing file at this name, if it was not replaced
  };

  static bool has_links(const Found& file) { return file && file->more_names > 0; }

  bool is_left_alone(std::string_view path) const {
    if (holds_users(path)) return !request_.users || path == "/.users/root";
    return metadata::is_bookkeeping(path);
  }

  Result<void> check_request() const {
    if (request_.users &&
        (!rules_.in_place() || request_.snapshot.origin != metadata::SnapshotOrigin::kRestore))
      return fail(Code::kInvalid,
                  "--users only undoes a restore: give a snapshot before-restore-* or "
                  "before-mirror-*, and no --to");
    for (std::string path : {request_.path, request_.to}) {
      TRY_VOID(metadata::parse_path(path));
      for (; path != "/"; path = parent_path(path))
        if (is_left_alone(path))
          return fail(Code::kInvalid, "{} holds the cluster's own records, which are not restored",
                      metadata::shown(path));
    }
    if (metadata::is_at_or_below(request_.path, request_.snapshot.path) &&
        !(request_.to != request_.path && MUTANT("M7700", "a restore to another path is refused")))
      return {};
    return fail(Code::kInvalid, "snapshot {} has only {}; name a path in that directory",
                request_.snapshot.name, metadata::shown(request_.snapshot.path));
  }

  Task<Result<Pair>> find_top() {
    CO_TRY_VOID(check_request());
    auto saved = co_await live_entry(*then_, request_.path);
    if (!saved) co_return fail(saved.error().in("snapshot " + request_.snapshot.name));
    CO_TRY(present, co_await live_entry_if_any(now_, request_.to));
    Pair top{request_.to, *std::move(saved), std::move(present)};
    if (!rules_.in_place() && top.has_directory() && top.saves_file())
      co_return fail(Code::kExists, "{} is a directory; give the whole path of the restored file",
                     metadata::shown(request_.to));
    co_return top;
  }

  Task<Result<std::vector<metadata::EntryImage>>> parents_in_snapshot() {
    std::vector<metadata::EntryImage> images;
    for (std::string path = request_.path; path != "/";) {
      path = parent_path(path);
      CO_TRY(parent, co_await live_entry(*then_, path));
      images.push_back(std::move(parent.image));
    }
    std::ranges::reverse(images);
    co_return images;
  }

  Task<Result<void>> write(metadata::RestoreEntry entry) {
    if (!request_.dry_run) CO_TRY_VOID(co_await now_.put_parts().session.execute(std::move(entry)));
    co_return Result<void>();
  }

  // Calls `change` with the entry's path, temporarily shortened if it exceeds the path limits.
  Task<Result<void>> apply(Change change, Pair& pair) {
    if (request_.dry_run) co_return Result<void>();
    co_return co_await deep_.reach(
        {pair.path}, [&](const auto& paths) { return (this->*change)(pair, paths[0]); });
  }

  // Runs one step for an entry and records its failure. Later steps skip an entry that has failed.
  Task<> attempt(Work work, Pair& pair) {
    if (stopped_) co_return;
    const auto outcome = co_await (this->*work)(pair);
    if (outcome) co_return;
    pair.saved.reset();
    const Error error = outcome.error().in(metadata::shown(pair.path));
    if (MUTANT("M4603", "a restore skips a failed name silently")) co_return;
    if (done_.failures++ == 0) done_.failure = error;
    request_.on_failure(error);
    // One unreadable file must not keep the other files from being restored.
    if (error.is(Code::kUnknown) || error.is(ErrorReason::kNoSnapshot) ||
        (error.is(Code::kUnavailable) && !co_await live_entry_if_any(now_, pair.path)))
      stopped_ = true;
  }

  // Removals come first, since they free space under a quota.
  Task<> restore_all(std::vector<Pair> pairs) {
    const bool is_deep = !pairs.empty() && DeepPaths::is_below_anchor(pairs.front().path);
    co_await run_concurrently(
        env_, is_deep ? 1 : kSnapshotCopiesAtOnce, pairs.size(),
        [&](size_t i) { return attempt(&SnapshotRestorer::clear, pairs[i]); });
    std::vector<Pair*> files;
    for (Pair& pair : pairs) {
      if (!pair.saved) continue;
      if (pair.saves_directory())
        co_await attempt(&SnapshotRestorer::restore_directory, pair);
      else if (has_links(pair.saved) || has_links(pair.present))
        co_await attempt(&SnapshotRestorer::restore_link, pair);
      else if (is_deep || is_unchanged(pair) || crosses_groups(pair))
        co_await attempt(&SnapshotRestorer::restore_file, pair);
      else
        files.push_back(&pair);
    }
    // Finish each batch before the next, so that new copies cannot starve one that hit a conflict.
    for (size_t first = 0; first < files.size(); first += kSnapshotCopiesAtOnce)
      co_await run_concurrently(
          env_, kSnapshotCopiesAtOnce, std::min(kSnapshotCopiesAtOnce, files.size() - first),
          [&](size_t i) { return attempt(&SnapshotRestorer::restore_file, *files[first + i]); });
  }

  // Guesses whether the copy needs a transaction across metadata groups. Such copies run one at a
  // time, because in one directory they would keep aborting each other.
  bool crosses_groups(const Pair& pair) const {
    const nodes::Routes& routes = now_.put_parts().session.calls().routes();
    return pair.saved->image.length > inline_bytes_ &&
           routes.group_of(slot_of(pair.saved->file.file)) != now_.group_of(pair.path);
  }

  Task<Result<void>> clear(Pair& pair) {
    const bool stays =
        pair.saved ? pair.saves_directory() == pair.has_directory() : !request_.removes;
    if (!pair.present || stays) co_return Result<void>();
    if (!request_.removes)
      co_return fail(Code::kExists, "the snapshot has a {} of this name; move the {} away",
                     pair.saves_directory() ? "directory" : "file",
                     pair.has_directory() ? "directory" : "file");
    CO_TRY_VOID(co_await apply(&SnapshotRestorer::remove, pair));
    request_.report.compare(pair.path, {&pair.present->image, nullptr, nullptr});
    pair.present.reset();
    ++done_.removed;
    request_.on_step(SnapshotRestore::Step::kRemoved, pair.path);
    co_return Result<void>();
  }

  Task<Result<void>> remove(Pair& pair, std::string path) {
    const auto removed = co_await now_.remove(path, pair.has_directory(), holds_users(path));
    if (!removed && !removed.error().is(Code::kNotFound)) co_return fail(removed.error());
    co_return Result<void>();
  }

  // Sets a directory's permissions before restoring its files, and its times afterwards.
  Task<Result<void>> restore_directory(Pair& pair) {
    const auto wanted = rules_.directory(pair.path, pair.saved->image, pair.present_image());
    if (rules_.to == "/")
      CO_TRY_VOID(check_stays_private(rules_, pair.path, wanted, pair.saved->image));
    if (!wanted.attributes.protection.default_acl.empty()) may_inherit_acls_ = true;
    if (!has_settings(pair.present_image(), wanted)) {
      CO_TRY_VOID(co_await apply(&SnapshotRestorer::write_directory, pair));
      note_restored(pair, done_.directories);
    }
    request_.report.compare(pair.path, {pair.present_image(), &wanted, pair.saved_image()});
    CO_TRY_VOID(co_await deep_.visit(pair.path, [&] { return restore_entries(pair); }));
    if (!stopped_) CO_TRY_VOID(co_await apply(&SnapshotRestorer::write_directory, pair));
    co_return Result<void>();
  }

  Task<Result<void>> restore_entries(Pair& directory) {
    LiveEntries saved(*then_, {}, rules_.saved_path(directory.path), LiveEntries::From::kStart,
                      directory.saved->file.file);
    NamePairs names(saved, now_, directory, {.new_names = request_.removes});
    std::vector<Pair> page;
    for (bool more = true; more && !stopped_;) {
      CO_TRY(pair, co_await names.next());
      more = pair.has_value();
      if (more && !is_left_alone(pair->path) && !is_left_alone(rules_.saved_path(pair->path)))
        page.push_back(*std::move(pair));
      if (!more || page.size() == kSnapshotNamesAtOnce)
        co_await restore_all(std::exchange(page, {}));
    }
    co_return Result<void>();
  }

  // Reads the directory again, because its settings may have changed during a long restore.
  Task<Result<void>> write_directory(Pair& pair, std::string path) {
    CO_TRY(found, co_await live_entry_if_any(now_, path));
    const metadata::EntryImage* now = found ? &found->image : nullptr;
    auto wanted = rules_.directory(pair.path, pair.saved->image, now);
    const auto shown_time = [](const metadata::EntryImage& image) {
      return image.names_modified.value_or(image.modified);
    };
    if (has_settings(now, wanted) && now->modified == wanted.modified &&
        shown_time(*now) == shown_time(wanted))
      co_return Result<void>();
    if (now != nullptr && now->changed) wanted.changed = env_.wall_now();
    co_return co_await write({.path = path, .image = std::move(wanted)});
  }

  Task<Result<void>> restore_link(Pair& pair) {
    const auto first = first_names_.find(pair.saved->file);
    if (first == first_names_.end() || MUTANT("M4604", "a restore separates hard links")) {
      // If two separate files of the snapshot are now hard links of one file, rewrite the second.
      if (is_unchanged(pair) && !kept_.insert(pair.present->file).second) pair.present.reset();
      CO_TRY_VOID(co_await restore_file(pair));
      first_names_[pair.saved->file] = {
          pair.path, is_unchanged(pair) ? pair.present->file : metadata::FileHandle()};
      co_return Result<void>();
    }
    if (pair.present && pair.present->file == first->second.kept) {
      ++done_.unchanged;
      co_return Result<void>();
    }
    const auto link = [this](const DeepPaths::Paths& paths) {
      return write(
          {.path = paths[0], .step = metadata::RestoreStep::kLink, .linked_path = paths[1]});
    };
    Result<void> linked;
    if (!request_.dry_run) linked = co_await deep_.reach({pair.path, first->second.path}, link);
    if (linked) note_restored(pair, done_.files);
    if (linked || !linked.error().is(Code::kPrecondition)) co_return linked;
    ++done_.separated_links;
    co_return co_await restore_file(pair);
  }

  metadata::InodeAttributes wanted_attributes(const Pair& file) const {
    return attributes_of_new_version(rules_.file(file.path, file.saved->image.attributes));
  }

  // The ETag stands for the bytes: a restored file gets its source's ETag, and loses it by a write.
  bool is_unchanged(const Pair& file) const {
    if (!file.present) return false;
    const auto wanted = wanted_attributes(file);
    auto found = attributes_of_new_version(file.present->image.attributes);
    found.accessed = wanted.accessed;
    if (MUTANT("M4602", "a restore compares only lengths and times")) found.labels = wanted.labels;
    const auto facts = [](const metadata::EntryImage& image) {
      return std::tie(image.type, image.device, image.target, image.length, image.modified);
    };
    return wanted == found && facts(file.saved->image) == facts(file.present->image);
  }

  Task<Result<void>> restore_file(Pair& pair) {
    if (is_unchanged(pair)) {
      ++done_.unchanged;
      co_return Result<void>();
    }
    CO_TRY_VOID(co_await apply(&SnapshotRestorer::copy, pair));
    done_.bytes += pair.saved->image.length;
    note_restored(pair, done_.files);
    co_return Result<void>();
  }

  Task<Result<void>> copy(Pair& pair, std::string path) {
    nodes::SnapshotCopy request{.snapshot = request_.snapshot.number,
                                .from = rules_.saved_path(pair.path),
                                .to = path,
                                .attributes = wanted_attributes(pair)};
    if (exceeds_path_limits(request.from)) {
      request.from.clear();
      request.file = pair.saved->file;
    }
    co_await memory_.take(pair.saved->image.length);
    const auto copied = co_await nodes::copy_from_snapshot(now_, std::move(request));
    memory_.give_back(pair.saved->image.length);
    CO_TRY_VOID(copied);
    co_return co_await correct_protection(pair, path);
  }

  // Corrects a file that was copied by a put, which inherits ACLs and drops file capabilities.
  Task<Result<void>> correct_protection(Pair& pair, std::string path) {
    const metadata::InodeAttributes& wanted = pair.saved->image.attributes;
    if (!may_inherit_acls_ && wanted.protection.empty()) co_return Result<void>();
    CO_TRY(found, co_await now_.attributes(path));
    if (found.inode.protection == wanted.protection || found.modified != pair.saved->image.modified)
      co_return Result<void>();
    metadata::SetAttributes change{.path = path,
                                   .version = found.version(),
                                   .group = wanted.group,
                                   .mode = wanted.mode,
                                   .protection = copy_protection_change(wanted)};
    if (!change.protection.acl) change.protection.acl.emplace();
    CO_TRY_VOID(co_await now_.set_attributes(std::move(change)));
    co_return Result<void>();
  }

  void note_restored(const Pair& pair, uint64_t& count) const {
    ++count;
    request_.on_step(SnapshotRestore::Step::kRestored, pair.path);
    if (pair.saves_directory()) return;
    const metadata::EntryImage wanted{.attributes = wanted_attributes(pair)};
    request_.report.compare(pair.path, {pair.present_image(), &wanted, &wanted});
  }

  Env& env_;
  nodes::Client& now_;
  const std::unique_ptr<nodes::Client> then_;
  const SnapshotRestore request_;
  const RestoreRules rules_{.from = request_.path,
                            .to = request_.to,
                            .removes = request_.removes,
                            .settings = request_.settings,
                            .allow_public = request_.allow_public};
  DeepPaths deep_{env_, now_, request_.to, request_.dry_run};
  ByteBudget memory_{env_, kSnapshotCopyMemory};
  // The first restored name of each hard-linked file, by the file's handle in the snapshot.
  std::map<metadata::FileHandle, FirstName> first_names_;
  std::set<metadata::FileHandle> kept_;
  SnapshotRestored done_;
  uint32_t inline_bytes_ = 0;
  bool stopped_ = false;
  bool may_inherit_acls_ = false;  // some directory of the target may have a default ACL
};

}  // namespace

Task<Result<SnapshotRestored>> restore_tree_snapshot(Env& env, nodes::Client& client,
                                                     SnapshotRestore request) {
  SnapshotRestorer restorer(env, client, std::move(request));
  co_return co_await restorer.run();
}

}  // namespace dogfs::procedures
