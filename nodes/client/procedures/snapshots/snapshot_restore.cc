#include "nodes/client/procedures/snapshots/snapshot_restore.h"

#include <algorithm>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/reserved_names.h"
#include "nodes/client/procedures/file_holes.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/snapshot_hold.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {
namespace {

constexpr uint64_t kSharedCopiesAtOnce = 64;

SavedEntry as_saved(metadata::ImageFound found) {
  return {std::move(found.name),
          found.sequence,
          found.dormant,
          std::move(found.image),
          found.contents,
          found.more_names > 0 ? found.file.file.value : 0,
          {},
          found.file,
          found.has_holes,
          found.policy,
          std::move(found.fingerprint)};
}

class SnapshotListing final : public SavedListing {
 public:
  explicit SnapshotListing(std::optional<LiveEntries> entries) : entries_(std::move(entries)) {}

  Task<Result<const SavedEntry*>> peek() override {
    if (!next_ && entries_) {
      CO_TRY(found, co_await entries_->peek());
      if (found != nullptr) next_ = as_saved(entries_->take());
    }
    co_return next_ ? &*next_ : nullptr;
  }
  SavedEntry take() override { return *std::exchange(next_, {}); }

 private:
  std::optional<LiveEntries> entries_;
  std::optional<SavedEntry> next_;
};

class SnapshotSource final : public RestoreSource {
 public:
  SnapshotSource(nodes::Client& client, metadata::TreeSnapshot snapshot, RestoreRules rules,
                 bool users)
      : now_(client), snapshot_(std::move(snapshot)), rules_(std::move(rules)), users_(users) {}

  Task<Result<std::vector<SavedEntry>>> open(WantedImages& wanted) override {
    CO_TRY_VOID(check_request());
    inline_bytes_ = wanted.cluster.settings.inline_bytes;
    std::vector<SavedEntry> way;
    for (std::string path = rules_.from;; path = parent_path(path)) {
      auto found = co_await live_entry(*then_, path);
      if (!found) co_return fail(found.error().in("snapshot " + snapshot_.name));
      way.insert(way.begin(), as_saved(*std::move(found)));
      if (path == "/") co_return way;
    }
  }

  std::unique_ptr<SavedListing> list(const NamePair& directory) override {
    if (!directory.saves_directory()) return std::make_unique<SnapshotListing>(std::nullopt);
    return std::make_unique<SnapshotListing>(
        LiveEntries(*then_, {}, rules_.saved_path(directory.path), LiveEntries::From::kStart,
                    directory.saved->file.file));
  }

  bool leaves_alone(const std::string& path, bool) const override {
    return is_own_record(path) || is_own_record(rules_.saved_path(path));
  }

  // The ETag stands for the bytes: a restored file gets its source's ETag, and loses it by a write.
  Task<bool> has_saved_bytes(NamePair& file, bool) override {
    const auto etag = [](const metadata::EntryImage& image) {
      return find_label(image.attributes.labels, metadata::LabelKind::kHeader,
                        metadata::kEtagLabel);
    };
    if (etag(file.saved->image) != etag(file.present->image)) co_return false;
    // Two separate files of the snapshot must not stay hard links of one file.
    const uint64_t id = file.saved->file.file.value;
    co_return file.present->more_names == 0 ||
        kept_.try_emplace(file.present->file, id).first->second == id;
  }

  bool may_store(const SavedEntry& file, const metadata::Layout& layout) const override {
    return lacks_key(file, layout) || (file.policy && file.policy->is_weaker_than(*layout.policy));
  }

  // The blocks may have been converted since the snapshot.
  Task<uint64_t> bytes_to_store(NamePair& file, bool, metadata::Layout layout) override {
    if (!may_store(*file.saved, layout) || file.saved->image.length <= inline_bytes_) co_return 0;
    const auto location = co_await then_->locate(file.saved->file, 0);
    const auto is_weak = [&](const metadata::LocatedBlock& block) {
      return block.policy.is_weaker_than(*layout.policy);
    };
    metadata::EntryImage image = file.saved->image;
    if (!location || !co_await add_holes(*file.saved, image)) co_return 0;
    co_return lacks_key(*file.saved, layout) || std::ranges::any_of(location->blocks, is_weak)
        ? image.data_bytes()
        : 0;
  }

  Task<Result<bool>> share(FileToWrite& file, bool) override {
    const metadata::RestoreEntry& step = file.step;
    const metadata::Labels& labels = step.image.attributes.labels;
    nodes::SnapshotCopy copy{.file = file.pair.saved->file, .to = step.path};
    // Below cluster version 20, shared blocks make only a current file without a lock.
    if (has_label(labels, metadata::kMarkerLabel) ||
        (!step.from_snapshot && (step.sequence != 0 || counts_as_locked(labels))))
      co_return false;
    if (step.from_snapshot)
      copy.restored = {step};
    else
      copy.attributes = step.image.attributes;
    // A copy that probably crosses metadata groups runs alone, because such transactions in one
    // directory would keep aborting each other.
    const nodes::Routes& routes = now_.put_parts().session.calls().routes();
    const bool crosses = step.image.length > inline_bytes_ &&
                         routes.group_of(slot_of(copy.file->file)) != now_.group_of(step.path);
    const uint64_t weight = crosses ? kSharedCopiesAtOnce : 1;
    co_await copies_.take(weight);
    const auto shared = co_await nodes::share_from_snapshot(now_, *then_, std::move(copy));
    copies_.give_back(weight);
    CO_TRY_VOID(shared);
    co_return shared->has_value();
  }

  Task<Result<void>> read(FileToWrite& file, Consumer consume, JobPool&) override {
    CO_TRY_VOID(co_await add_holes(*file.pair.saved, file.step.image));
    StoredBytes data(*then_, file.pair.saved->file, file.step.image);
    co_return co_await consume(data);
  }

 private:
  static bool lacks_key(const SavedEntry& file, const metadata::Layout& layout) {
    return !layout.encryption_key.value_or("").empty() && !file.image.layout.encryption_key &&
           file.image.customer_segments.empty();
  }

  Task<Result<void>> add_holes(SavedEntry& file, metadata::EntryImage& image) {
    CO_TRY(holes, co_await holes_of(
                      *then_, {.image = image, .file = file.file, .has_holes = file.has_holes}));
    image.holes = std::move(holes);
    co_return Result<void>();
  }

  bool is_own_record(std::string_view path) const {
    return holds_users(path) ? !users_ : metadata::is_bookkeeping(path);
  }

  Result<void> check_request() const {
    if (users_ && (!rules_.in_place() || snapshot_.origin != metadata::SnapshotOrigin::kRestore))
      return fail(Code::kInvalid,
                  "--users only undoes a restore: give a snapshot before-restore-* or "
                  "before-mirror-*, and no --to");
    for (std::string path : {rules_.from, rules_.to}) {
      TRY_VOID(metadata::parse_path(path));
      for (; path != "/"; path = parent_path(path))
        if (is_own_record(path) || path == "/.users/root")
          return fail(Code::kInvalid, "{} holds the cluster's own records, which are not restored",
                      metadata::shown(path));
    }
    if (metadata::is_at_or_below(rules_.from, snapshot_.path)) return {};
    return fail(Code::kInvalid, "snapshot {} has only {}; name a path in that directory",
                snapshot_.name, metadata::shown(snapshot_.path));
  }

  nodes::Client& now_;
  const metadata::TreeSnapshot snapshot_;
  const RestoreRules rules_;
  const bool users_;
  const std::unique_ptr<nodes::Client> then_ = now_.at_snapshot(snapshot_.number);
  ByteBudget copies_{now_.put_parts().env, kSharedCopiesAtOnce};
  std::map<metadata::FileHandle, uint64_t> kept_;  // the saved file that a linked file stands for
  uint32_t inline_bytes_ = 0;
};

}  // namespace

Task<Result<RestoreSummary>> restore_tree_snapshot(nodes::Client& client,
                                                   metadata::TreeSnapshot snapshot,
                                                   std::string path, RestoreOptions options) {
  const std::string to = options.to.empty() ? path : options.to;
  const RestoreRules rules{
      path, to, options.removes, options.settings, options.settings, options.allow_public};
  SnapshotSource source(client, snapshot, rules, options.users.value_or(false));
  if (snapshot.unsealed_files > 0) options.report.note(nodes::missing_records_warning(snapshot));
  RestoreSummary done;
  CO_TRY_VOID(co_await nodes::while_holding_snapshot(
      client.put_parts().env, client, snapshot.number, "restore of " + path, [&] {
        return restore_from(client, source, {.rules = rules, .is_snapshot = true}, options, done);
      }));
  co_return done;
}

}  // namespace dogfs::procedures
