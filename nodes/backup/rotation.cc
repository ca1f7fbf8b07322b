#include "nodes/backup/rotation.h"

#include <array>
#include <utility>

#include <fmt/format.h>

#include "core/base/words.h"

namespace dogfs::backup {
namespace {

// Some stores free the space of deleted objects a moment later.
constexpr std::array<Duration, 3> kPausesForFreedSpace{0s, 2s, 15s};

// Each step reads the store through a Repository of its own, because the steps before have changed
// it.
class Rotation {
 public:
  Rotation(Repository& repository, nodes::Client& client, const RotationOptions& options)
      : repository_(repository), client_(client), options_(options) {}

  Task<Result<void>> run() {
    auto saved = co_await save();
    if (!saved && saved.error().is(Code::kNoSpace) && options_.keep)
      saved = co_await prune_and_save(saved.error());
    if (!saved) co_return fail(saved.error());
    options_.on_backup(*saved);
    const Manifest& manifest = saved->manifest;
    if (!manifest.is_complete())
      co_return fail(saved->first_failure,
                     "backup {} is incomplete: {} could not be read; see: dogfs fsck",
                     manifest.number, counted(manifest.unreadable, "file"));
    if (!options_.keep) co_return Result<void>();
    const auto pruned = co_await prune_series(manifest.cluster);
    if (pruned) co_return Result<void>();
    co_return fail(pruned.error().in(
        fmt::format("backup {} is complete, but its prune failed", manifest.number)));
  }

 private:
  Task<Result<BackupSummary>> save() {
    Repository fresh(repository_.env(), repository_.store(), repository_.options());
    co_return co_await back_up(fresh, client_, options_.backup);
  }

  Task<Result<void>> prune_series(ClusterId cluster) {
    Repository fresh(repository_.env(), repository_.store(), repository_.options());
    PruneOptions rules{.keep = *options_.keep, .observer = options_.backup.observer};
    rules.series = Series{cluster, options_.backup.path};
    CO_TRY(pruned, co_await prune(fresh, std::move(rules)));
    may_gain_space_ = may_gain_space_ || !pruned.removed.empty();
    options_.on_prune(pruned);
    co_return Result<void>();
  }

  Task<Result<BackupSummary>> prune_and_save(Error full) {
    const auto& notice = repository_.options().notice;
    notice(full.message + "; the prune runs first, and then the backup again");
    CO_TRY(status, co_await client_.cluster_status());
    Result<void> pruned = fail(full);
    for (const Duration pause : kPausesForFreedSpace) {
      if (pause > 0s) co_await repository_.env().sleep(pause);
      if (!pruned) pruned = co_await prune_series(status.settings.cluster);
      if (!pruned) notice("the prune failed: " + pruned.error().message);
      if (!pruned && pruned.error().is(Code::kNoSpace)) may_gain_space_ = true;
      // Retry the backup even if the prune failed halfway: it may have freed enough space.
      auto saved = co_await save();
      if (saved || !saved.error().is(Code::kNoSpace)) co_return saved;
      full = saved.error();
      if (!may_gain_space_) break;
    }
    full.message +=
        "; a store must hold the kept backups and one more, so enlarge it or lower --keep";
    co_return fail(full);
  }

  Repository& repository_;
  nodes::Client& client_;
  const RotationOptions& options_;
  bool may_gain_space_ = false;  // a prune has deleted backups, or the store's reserve
};

}  // namespace

Task<Result<void>> back_up_and_prune(Repository& repository, nodes::Client& client,
                                     RotationOptions options) {
  Rotation rotation(repository, client, options);
  co_return co_await rotation.run();
}

}  // namespace dogfs::backup
