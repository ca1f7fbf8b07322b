// Implements diff_tree_snapshots() of tree_snapshots.h. The metadata groups list the changed paths,
// so only directories that were added, removed or replaced are walked.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "nodes/client/directory_pages.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/snapshot_hold.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

// The entries of one snapshot's directory; none if the path names no directory there.
class DiffSide {
 public:
  DiffSide(Client& client, const std::string& path, metadata::NameKind kind)
      : pages_(client, path), is_directory_(kind == metadata::NameKind::kDirectory) {}

  Task<Result<void>> fill() {
    if (!is_directory_ || !entries_.empty() || pages_.at_end()) co_return Result<void>();
    CO_TRY(page, co_await pages_.next());
    entries_.assign(std::make_move_iterator(page.begin()), std::make_move_iterator(page.end()));
    co_return Result<void>();
  }
  // After the last entry, returns a text that sorts after all names.
  std::string next_name() const { return entries_.empty() ? kEnd : entries_.front().name; }
  std::optional<metadata::Attributes> take(const std::string& name) {
    if (next_name() != name) return std::nullopt;
    metadata::Attributes found = std::move(entries_.front().attributes);
    entries_.pop_front();
    return found;
  }
  static constexpr const char* kEnd = "\xff";

 private:
  DirectoryPages pages_;
  const bool is_directory_;
  std::deque<metadata::ListEntry> entries_;
};

class SnapshotDiff {
 public:
  SnapshotDiff(Client& client, metadata::SnapshotNumber from, metadata::SnapshotNumber to,
               ChangeFound found)
      : earlier_(client.at_snapshot(std::min(from, to))),
        later_(client.at_snapshot(std::max(from, to))),
        is_backwards_(from > to),
        found_(std::move(found)) {}

  Task<Result<void>> run(std::string path) {
    const auto before = co_await earlier_->attributes(path);
    const auto after = co_await later_->attributes(path);
    for (const auto* side : {&before, &after})
      if (!*side && ((!before && !after) || !is_missing(side->error())))
        co_return fail(side->error());
    if (before && after && before->id == after->id && before->kind != metadata::EntryKind::kFile) {
      const auto asked = co_await ask_groups(path);
      for (auto at = changes_.begin(); asked && at != changes_.end(); at = changes_.erase(at))
        CO_TRY_VOID(co_await (at->second.in_place ? tell(at->second) : walk(at->second)));
      // Ordinary users may not query the changes, so fall back to comparing directory listings.
      if (asked || !asked.error().is(Code::kDenied)) co_return asked;
    }
    co_return co_await compare(std::move(path), before ? Found(*before) : Found(),
                               after ? Found(*after) : Found());
  }

 private:
  using Found = std::optional<metadata::Attributes>;
  using Kind = metadata::NameKind;

  static bool is_missing(const Error& error) {
    return error.is(ErrorReason::kNotDirectory) ||
           (error.is(Code::kNotFound) && !error.is(ErrorReason::kNoSnapshot));
  }

  static Kind kind_of(const Found& found) {
    if (!found) return Kind::kAbsent;
    return found->kind == metadata::EntryKind::kFile ? Kind::kFile : Kind::kDirectory;
  }

  Task<Result<void>> ask_groups(std::string path) {
    CO_TRY_VOID(co_await ask_pages({std::move(path), later_->snapshot()}));
    for (auto& [directory, files] : std::exchange(unnamed_, {})) {
      while (!files.empty()) {
        metadata::SnapshotChangesQuery names{directory, later_->snapshot()};
        while (!files.empty() && names.files.size() < metadata::kChangedFilesPerQuery)
          names.files.push_back(files.extract(files.begin()).value());
        CO_TRY_VOID(co_await ask_pages(std::move(names)));
      }
    }
    co_return Result<void>();
  }

  // Collects all pages of changes. If a path's file was both modified and replaced, the latter
  // wins.
  Task<Result<void>> ask_pages(metadata::SnapshotChangesQuery query) {
    for (Session& session = earlier_->put_parts().session;;) {
      CO_TRY(page, co_await session.query_for<metadata::SnapshotChanges>(query));
      for (const metadata::SnapshotChange& change : page.value.changes) {
        if (change.unnamed)
          unnamed_[change.path].insert(change.unnamed.value);
        else if (!change.in_place || !changes_.contains(change.path))
          changes_[change.path] = change;
      }
      if (!page.value.next) co_return Result<void>();
      query.position = *std::move(page.value.next);
    }
  }

  Task<Result<void>> tell(metadata::SnapshotChange change) {
    if (is_backwards_) std::swap(change.before, change.after);
    return found_(std::move(change));
  }

  Task<Result<void>> compare(std::string path, Found before, Found after) {
    const bool is_same = before && after && before->id == after->id;
    metadata::SnapshotChange change{std::move(path), kind_of(before), kind_of(after), is_same};
    if (is_same && change.before == Kind::kFile && before->changes == after->changes &&
        before->length == after->length && before->modified == after->modified &&
        before->inode == after->inode)
      co_return Result<void>();
    co_return co_await walk(std::move(change));
  }

  Task<Result<void>> walk(metadata::SnapshotChange change) {
    bool differs = true;
    if (change.before == Kind::kDirectory && change.after == Kind::kDirectory) {
      CO_TRY(before, co_await earlier_->attributes(change.path));
      CO_TRY(after, co_await later_->attributes(change.path));
      differs = before.inode != after.inode;
    }
    if (differs) CO_TRY_VOID(co_await tell(change));
    DiffSide before(*earlier_, change.path, change.before);
    DiffSide after(*later_, change.path, change.after);
    for (;;) {
      CO_TRY_VOID(co_await before.fill());
      CO_TRY_VOID(co_await after.fill());
      const std::string name = std::min(before.next_name(), after.next_name());
      if (name == DiffSide::kEnd) co_return Result<void>();
      CO_TRY_VOID(
          co_await compare(fmt::format("{}/{}", change.path == "/" ? "" : change.path, name),
                           before.take(name), after.take(name)));
    }
  }

  const std::unique_ptr<Client> earlier_;
  const std::unique_ptr<Client> later_;
  const bool is_backwards_;
  const ChangeFound found_;
  std::map<std::string, metadata::SnapshotChange> changes_;
  // Ids of changed files without a known name, by directory.
  std::map<std::string, std::set<uint64_t>> unnamed_;
};

}  // namespace

Task<Result<void>> diff_tree_snapshots(Client& client, std::string path,
                                       metadata::SnapshotNumber from, metadata::SnapshotNumber to,
                                       ChangeFound found) {
  if (from == 0 || to == 0) co_return fail(Code::kInvalid, "a diff needs two snapshots");
  SnapshotDiff diff(client, from, to, std::move(found));
  Env& env = client.put_parts().env;
  const std::string reader = "diff of " + path;
  co_return co_await while_holding_snapshot(env, client, from, reader, [&] {
    return while_holding_snapshot(env, client, to, reader, [&] { return diff.run(path); });
  });
}

}  // namespace dogfs::nodes
