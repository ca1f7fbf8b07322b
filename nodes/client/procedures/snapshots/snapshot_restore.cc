#include "nodes/client/procedures/snapshots/snapshot_restore.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "core/base/mutation.h"
#include "core/env/env.h"
#include "core/env/perform_all.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/posix/acl.h"
#include "core/namespace/api/reserved_names.h"
#include "core/namespace/api/schedules/dated_name.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/snapshots/name_pairs.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {
namespace {

constexpr size_t kSnapshotCopiesAtOnce = 16;
constexpr uint64_t kSnapshotCopyMemory = 128 * limits::kMiB;  // a copy may have to move its bytes
constexpr int kDatedNameAttempts = 100;

Result<void> check_restorable_path(std::string path) {
  TRY_VOID(metadata::parse_path(path));
  for (; path != "/"; path = parent_path(path))
    if (metadata::is_bookkeeping(path))
      return fail(Code::kInvalid, "{} holds the cluster's own records, which are not restored",
                  metadata::shown(path));
  return {};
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
    inline_bytes_ = (co_await now_.put_parts().session.inline_bytes()).value_or(0);
    if (top.now && request_.saves_target && !request_.dry_run) {
      const std::string path = is_tree(top.now) ? request_.to : parent_path(request_.to);
      CO_TRY(saved,
             co_await create_dated_snapshot(
                 env_, now_, {path, "before-restore", {}, metadata::SnapshotOrigin::kRestore}));
      done_.saved = std::move(saved);
      CO_TRY(sealed, co_await image_if_any(now_, request_.to));  // appended records count now
      top.now = std::move(sealed);
    }
    if (!top.now && !request_.dry_run) CO_TRY_VOID(co_await make_parent(parent_path(request_.to)));
    may_inherit_acls_ = !is_tree(top.then);
    co_await restore_all({std::move(top)});
    const bool is_idle = done_.files + done_.directories + done_.removed == 0 && !stopped_;
    if (done_.saved && is_idle && co_await nodes::delete_tree_snapshot(now_, done_.saved->number))
      done_.saved.reset();
    co_return std::move(done_);
  }

 private:
  using Found = std::optional<metadata::ImageFound>;
  using Work = Task<Result<void>> (SnapshotRestorer::*)(NamePair&);
  struct FirstName {
    std::string path;
    metadata::FileHandle kept;  // its file, if that was not replaced
  };

  static bool is_tree(const Found& found) { return found && found->image.is_directory; }
  static bool has_links(const Found& file) {
    return file && (file->partial || file->more_names > 0);
  }

  Task<Result<NamePair>> find_top() {
    CO_TRY_VOID(check_restorable_path(request_.path));
    CO_TRY_VOID(check_restorable_path(request_.to));
    if (!metadata::is_at_or_below(request_.path, request_.snapshot.path))
      co_return fail(Code::kInvalid, "snapshot {} has only {}; name a path in that directory",
                     request_.snapshot.name, metadata::shown(request_.snapshot.path));
    auto then = co_await image_at_path(*then_, request_.path);
    if (!then) co_return fail(then.error().in("snapshot " + request_.snapshot.name));
    CO_TRY(now, co_await image_if_any(now_, request_.to));
    if (request_.path != request_.to && is_tree(now) && !then->image.is_directory)
      co_return fail(Code::kExists, "{} is a directory; give the whole path of the restored file",
                     metadata::shown(request_.to));
    co_return NamePair{{request_.path, request_.to}, *std::move(then), std::move(now)};
  }

  // In the old place the directories get their old modes, which may be all that protects a file.
  Task<Result<void>> make_parent(std::string path) {
    CO_TRY(found, co_await image_if_any(now_, path));
    if (found) co_return Result<void>();
    if (request_.path != request_.to) {
      CO_TRY_VOID(co_await now_.make_directory(path, true, std::nullopt));
      co_return Result<void>();
    }
    CO_TRY_VOID(co_await make_parent(parent_path(path)));
    CO_TRY(then, co_await image_at_path(*then_, path));
    co_return co_await write({.path = path, .image = std::move(then.image)});
  }

  Task<Result<void>> write(metadata::RestoreEntry entry) {
    if (!request_.dry_run) CO_TRY_VOID(co_await now_.put_parts().session.execute(std::move(entry)));
    co_return Result<void>();
  }

  // A name that has failed is left alone from then on.
  Task<> attempt(Work work, NamePair& pair) {
    if (stopped_) co_return;
    const auto outcome = co_await (this->*work)(pair);
    if (outcome) co_return;
    pair.then.reset();
    const Error error = outcome.error().in(metadata::shown(pair.paths.to));
    // Mutant M4603: a name that fails is skipped without a word.
    if (MUTANT("M4603")) co_return;
    if (done_.failures++ == 0) done_.failure = error;
    request_.on_failure(error);
    // One unreadable file must not keep the other files from being restored.
    if (error.is(Code::kUnknown) || error.is(Reason::kNoSnapshot) ||
        (error.is(Code::kUnavailable) && !co_await image_if_any(now_, pair.paths.to)))
      stopped_ = true;
  }

  // Removals come first, since they make room under a quota.
  Task<> restore_all(std::vector<NamePair> pairs) {
    co_await perform_all(env_, kSnapshotCopiesAtOnce, pairs.size(),
                         [&](size_t i) { return attempt(&SnapshotRestorer::clear, pairs[i]); });
    std::vector<NamePair*> files;
    for (NamePair& pair : pairs) {
      if (!pair.then) continue;
      if (is_tree(pair.then))
        co_await attempt(&SnapshotRestorer::restore_directory, pair);
      else if (has_links(pair.then) || has_links(pair.now))
        co_await attempt(&SnapshotRestorer::restore_link, pair);
      else if (is_unchanged(pair) || crosses_groups(pair))
        co_await attempt(&SnapshotRestorer::restore_file, pair);
      else
        files.push_back(&pair);
    }
    // Each wave ends before the next begins, so that no copy loses its conflicts for ever.
    for (size_t first = 0; first < files.size(); first += kSnapshotCopiesAtOnce)
      co_await perform_all(
          env_, kSnapshotCopiesAtOnce, std::min(kSnapshotCopiesAtOnce, files.size() - first),
          [&](size_t i) { return attempt(&SnapshotRestorer::restore_file, *files[first + i]); });
  }

  // A guess that the copy is a transaction. Those of one directory would undo each other's rounds.
  bool crosses_groups(const NamePair& pair) const {
    const nodes::Routes& routes = now_.put_parts().session.calls().routes();
    return pair.then->image.length > inline_bytes_ &&
           routes.group_of(slot_of(pair.then->file.file)) != now_.group_of(pair.paths.to);
  }

  Task<Result<void>> clear(NamePair& pair) {
    const bool stays = pair.then ? is_tree(pair.then) == is_tree(pair.now) : !request_.removes;
    if (!pair.now || stays) co_return Result<void>();
    if (!request_.removes)
      co_return fail(Code::kExists, "the snapshot has a {} of this name; move the {} away",
                     is_tree(pair.then) ? "directory" : "file",
                     is_tree(pair.now) ? "directory" : "file");
    if (!request_.dry_run) {
      const auto removed = co_await now_.remove(pair.paths.to, is_tree(pair.now));
      if (!removed && !removed.error().is(Code::kNotFound)) co_return fail(removed.error());
    }
    pair.now.reset();
    ++done_.removed;
    request_.on_step(SnapshotRestore::Step::kRemoved, pair.paths.to);
    co_return Result<void>();
  }

  // The rights come before the files, and the times after them.
  Task<Result<void>> restore_directory(NamePair& pair) {
    CO_TRY_VOID(co_await complete(*then_, pair.paths.from, pair.then));
    const metadata::EntryImage* now = pair.now ? &pair.now->image : nullptr;
    auto wanted = directory_to_restore(pair.paths, pair.then->image, now);
    if (!wanted.attributes.protection.default_acl.empty()) may_inherit_acls_ = true;
    if (now == nullptr || now->attributes != wanted.attributes) {
      CO_TRY_VOID(co_await write_directory(pair));
      note_restored(pair, done_.directories);
    }
    for (NamePairs names(*then_, now_, pair); !stopped_;) {
      CO_TRY(page, co_await names.next());
      if (page.empty()) co_return co_await write_directory(pair);
      co_await restore_all(std::move(page));
    }
    co_return Result<void>();
  }

  // Reads the directory again, because its settings may have changed during a long restore.
  Task<Result<void>> write_directory(NamePair& pair) {
    if (request_.dry_run) co_return Result<void>();
    CO_TRY(found, co_await image_if_any(now_, pair.paths.to));
    const metadata::EntryImage* now = found ? &found->image : nullptr;
    auto wanted = directory_to_restore(pair.paths, pair.then->image, now);
    const auto shown_time = [](const metadata::EntryImage& image) {
      return image.names_modified.value_or(image.modified);
    };
    if (now != nullptr && now->attributes == wanted.attributes &&
        now->modified == wanted.modified && shown_time(*now) == shown_time(wanted))
      co_return Result<void>();
    if (now != nullptr && now->changed) wanted.changed = env_.wall_now();
    co_return co_await write({.path = pair.paths.to, .image = std::move(wanted)});
  }

  static Task<Result<void>> complete(nodes::Client& client, std::string path, Found& found) {
    if (!found || !found->partial) co_return Result<void>();
    CO_TRY(whole, co_await image_at_path(client, std::move(path)));
    found = std::move(whole);
    co_return Result<void>();
  }

  Task<Result<void>> restore_link(NamePair& pair) {
    CO_TRY_VOID(co_await complete(*then_, pair.paths.from, pair.then));
    CO_TRY_VOID(co_await complete(now_, pair.paths.to, pair.now));
    const auto first = first_names_.find(pair.then->file);
    // Mutant M4604: each name of a file becomes a file of its own.
    if (first == first_names_.end() || MUTANT("M4604")) {
      // Two files of the snapshot must not stay one file.
      if (!is_unchanged(pair) || !kept_.insert(pair.now->file).second) pair.now.reset();
      CO_TRY_VOID(co_await restore_file(pair));
      first_names_[pair.then->file] = {pair.paths.to,
                                       pair.now ? pair.now->file : metadata::FileHandle()};
      co_return Result<void>();
    }
    if (pair.now && pair.now->file == first->second.kept) {
      ++done_.unchanged;
      co_return Result<void>();
    }
    auto linked = co_await write({.path = pair.paths.to,
                                  .step = metadata::RestoreStep::kLink,
                                  .linked_path = first->second.path});
    if (linked) note_restored(pair, done_.files);
    if (linked || !linked.error().is(Code::kPrecondition)) co_return linked;
    ++done_.separated_links;
    co_return co_await restore_file(pair);
  }

  static bool is_unchanged(const NamePair& pair) {
    return pair.now && is_restored(pair.paths, pair.then->image, pair.now->image);
  }

  Task<Result<void>> restore_file(NamePair& pair) {
    const metadata::EntryImage& image = pair.then->image;
    if (is_unchanged(pair)) {
      ++done_.unchanged;
      co_return Result<void>();
    }
    if (!request_.dry_run) {
      co_await memory_.take(image.length);
      const auto copied = co_await nodes::copy_from_snapshot(
          now_, {.snapshot = request_.snapshot.number,
                 .from = pair.paths.from,
                 .to = pair.paths.to,
                 .attributes = attributes_to_restore(pair.paths, image.attributes)});
      memory_.give_back(image.length);
      CO_TRY_VOID(copied);
      CO_TRY_VOID(co_await correct_protection(pair));
    }
    done_.bytes += image.length;
    note_restored(pair, done_.files);
    co_return Result<void>();
  }

  // A copy that had to move its bytes is a put, which inherits ACLs and drops a capability.
  Task<Result<void>> correct_protection(NamePair& pair) {
    const metadata::InodeAttributes& wanted = pair.then->image.attributes;
    if (!may_inherit_acls_ && wanted.protection.empty()) co_return Result<void>();
    CO_TRY(found, co_await now_.attributes(pair.paths.to));
    if (found.inode.protection == wanted.protection || found.modified != pair.then->image.modified)
      co_return Result<void>();
    metadata::SetAttributes change{.path = pair.paths.to,
                                   .version = found.version(),
                                   .group = wanted.group,
                                   .mode = wanted.mode,
                                   .protection = same_protection(wanted)};
    if (!change.protection.acl) change.protection.acl.emplace();
    CO_TRY_VOID(co_await now_.set_attributes(std::move(change)));
    co_return Result<void>();
  }

  void note_restored(const NamePair& pair, uint64_t& count) const {
    ++count;
    request_.on_step(SnapshotRestore::Step::kRestored, pair.paths.to);
  }

  Env& env_;
  nodes::Client& now_;
  const std::unique_ptr<nodes::Client> then_;
  const SnapshotRestore request_;
  Budget memory_{env_, kSnapshotCopyMemory};
  std::map<metadata::FileHandle, FirstName> first_names_;  // by the files of the snapshot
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

Task<Result<metadata::TreeSnapshot>> create_dated_snapshot(Env& env, nodes::Client& client,
                                                           metadata::CreateTreeSnapshot wanted) {
  const std::string stem = metadata::dated_name(wanted.name, env.wall_now());
  for (int attempt = 1;; ++attempt) {
    wanted.name = attempt == 1 ? stem : fmt::format("{}-{}", stem, attempt);
    const auto made = co_await nodes::create_tree_snapshot(client, wanted);
    if (made) co_return metadata::TreeSnapshot{made->number, wanted.name, wanted.path};
    if (!made.error().is(Code::kExists) || attempt == kDatedNameAttempts)
      co_return fail(made.error().in("a snapshot of the present state has failed"));
  }
}

}  // namespace dogfs::procedures
