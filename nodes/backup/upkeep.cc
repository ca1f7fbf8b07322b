#include "nodes/backup/upkeep.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include <fmt/format.h>

#include "core/base/mutation.h"
#include "nodes/backup/store/sweep.h"
#include "nodes/backup/survey.h"

namespace dogfs::backup {
namespace {

constexpr size_t kPacksVerifiedAtOnce = 4;
// A run that has announced its manifest this long before a later backup will not store it.
constexpr int64_t kPendingSecondsMax = int64_t{7} * 86'400;

Task<Result<void>> verify_pack(Repository& repository, Pack& pack, Survey& survey,
                               Observer observer) {
  std::vector<size_t> unread(pack.end - pack.first);
  std::iota(unread.begin(), unread.end(), pack.first);
  bool has_table = false;
  for (int reads = 0; reads < kReadsBeforeDamage && (!has_table || !unread.empty()); ++reads) {
    const auto read = co_await repository.store().get(pack.name, {});
    if (!read && !is_damage(read.error())) co_return fail(read.error());
    const std::string_view bytes = read ? read->text() : "";
    has_table = has_table || repository.table_in(pack, bytes);
    std::erase_if(unread, [&](size_t number) {
      const PackedBlob& blob = repository.index()[number];
      return blob.offset < bytes.size() &&
             repository.sealer().open(blob.id, bytes.substr(blob.offset, blob.length));
    });
  }
  for (const size_t number : unread) survey.readable[number] = false;
  pack.damaged = pack.damaged || !has_table || !unread.empty();
  observer.advances(pack.bytes);
  co_return Result<void>();
}

// `children`: null unless the lock is held for a repair.
Task<Result<void>> verify_store(Repository& repository, VerifyOptions options, Sweep& sweep,
                                Nursery* children, Verified& out) {
  const auto report = [&](std::string_view object) {
    ++out.damaged_objects;
    options.observer.fails({Code::kCorrupt, fmt::format("the object {} is damaged", object)});
  };
  if (repository.id().empty()) report("format");
  CO_TRY(manifests, co_await repository.manifests());
  CO_TRY_VOID(co_await repository.load_index(Repository::Doomed::kRead));
  Survey survey(repository);
  auto& packs = repository.index().packs();
  if (!options.quick) {
    uint64_t bytes = 0;
    for (const Pack& pack : packs) bytes += pack.bytes;
    options.observer.expects(bytes);
    const auto read = [&](size_t i) {
      return verify_pack(repository, packs[i], survey, options.observer);
    };
    CO_TRY_VOID(co_await try_each(repository.env(), kPacksVerifiedAtOnce, packs.size(), read));
  }
  for (const Pack& pack : packs)
    if (pack.damaged) report(pack.name);
  out.backups = manifests.intact.size() + manifests.damaged.size();
  for (const Manifest& manifest : manifests.damaged) {
    report(manifest.object);
    out.damaged_backups.push_back(manifest.number);
  }
  for (const Manifest& manifest : manifests.intact) {
    CO_TRY(health, co_await survey.walk(manifest, options.observer));
    if (health != Survey::Health::kIntact) out.damaged_backups.push_back(manifest.number);
  }
  if (children == nullptr) co_return Result<void>();
  CO_TRY_VOID(co_await repository.create());
  sweep.plan(survey.readable);
  co_return co_await sweep.run(*children);
}

// An incomplete backup counts for no rule, and stays until a complete backup follows it.
std::set<uint64_t> expired_backups(const Manifests& manifests, const PruneOptions& options) {
  std::map<std::pair<ClusterId, std::string>, std::vector<const Manifest*>> series;
  for (const Manifest& manifest : manifests.intact)
    if (manifest.is_complete() && manifest.number != options.remove)
      series[{manifest.cluster, manifest.path}].push_back(&manifest);
  std::set<uint64_t> expired;
  if (options.remove) expired.insert(*options.remove);
  if (options.keep.empty()) return expired;
  for (const auto& [source, backups] : series) {
    std::vector<WallTime> taken;
    for (const Manifest* manifest : backups) taken.push_back(manifest->taken);
    for (const size_t i : metadata::unkept(options.keep, taken, taken.back()))
      expired.insert(backups[i]->number);
  }
  for (const Manifest& manifest : manifests.intact) {
    const auto& complete = series[{manifest.cluster, manifest.path}];
    if (!manifest.is_complete() && !complete.empty() && complete.back()->number > manifest.number)
      expired.insert(manifest.number);
  }
  return expired;
}

class Prune {
 public:
  Prune(Repository& repository, const PruneOptions& options)
      : repository_(repository), options_(options), lock_(repository), sweep_(repository, lock_) {}

  Task<Result<Pruned>> run() {
    CO_TRY_VOID(co_await repository_.open());
    const auto work = [this](Nursery& children) { return plan_and_delete(children); };
    CO_TRY_VOID(co_await (options_.dry_run ? plan() : lock_.hold("a prune", work)));
    co_return out_;
  }

 private:
  static Error unreadable(uint64_t number) {
    return {
        Code::kCorrupt,
        fmt::format("backup {0} is damaged, so nothing was deleted; heal it by dogfs backup verify "
                    "--repair and a new backup, or give it up by dogfs backup prune --remove {0}",
                    number)};
  }

  // Returns whether the backup goes.
  bool goes(const Manifest& manifest, const std::set<uint64_t>& expired) {
    if (!expired.contains(manifest.number)) return false;
    out_.removed.push_back(manifest.number);
    removed_objects_.push_back(manifest.object);
    return true;
  }

  Task<Result<void>> keep_pending(Manifests pending, Manifests stored, Survey& survey) {
    const Observer nobody;
    for (const Manifest& manifest : pending.damaged) removed_objects_.push_back(manifest.object);
    for (const Manifest& manifest : pending.intact) {
      const auto settles = [&](const Manifest& other) {
        return other.number == manifest.number ||
               (other.number > manifest.number && other.cluster == manifest.cluster &&
                other.taken.seconds() - manifest.taken.seconds() > kPendingSecondsMax);
      };
      if (std::ranges::any_of(stored.intact, settles))
        removed_objects_.push_back(manifest.object);
      else if (!MUTANT("M4706"))  // a prune overlooks a backup that is about to store its manifest
        CO_TRY_VOID(co_await survey.walk(manifest, nobody));
    }
    co_return Result<void>();
  }

  // A pending manifest goes after its backup has come, so the pending manifests are read first.
  Task<Result<void>> plan() {
    CO_TRY(pending, co_await repository_.manifests("pending"));
    CO_TRY(stored, co_await repository_.manifests());
    CO_TRY_VOID(co_await repository_.load_index(Repository::Doomed::kRead));
    Survey survey(repository_);
    CO_TRY_VOID(co_await keep_pending(pending, stored, survey));
    const std::set<uint64_t> expired = expired_backups(stored, options_);
    for (const Manifest& manifest : stored.damaged)
      if (!goes(manifest, expired)) damaged_ = manifest.number;
    for (const Manifest& manifest : stored.intact) {
      if (goes(manifest, expired)) continue;
      ++out_.kept;
      CO_TRY(health, co_await survey.walk(manifest, options_.observer));
      if (health != Survey::Health::kIntact) damaged_ = manifest.number;
    }
    if (options_.remove && std::ranges::count(out_.removed, *options_.remove) == 0)
      co_return fail(Code::kNotFound, "the store has no backup {}; see: dogfs backup list",
                     *options_.remove);
    // An older backup may be the last that is intact. Damaged backups can be removed one by one.
    if (damaged_ && (!options_.remove || !options_.keep.empty()))
      co_return fail(unreadable(*damaged_));
    if (!damaged_) out_.freed_bytes = sweep_.plan(survey.needed);
    co_return Result<void>();
  }

  Task<Result<void>> plan_and_delete(Nursery& children) {
    CO_TRY_VOID(co_await plan());
    CO_TRY_VOID(co_await lock_.confirm());
    for (const std::string& object : removed_objects_)
      CO_TRY_VOID(co_await repository_.store().remove(object));
    if (!damaged_) CO_TRY_VOID(co_await sweep_.run(children));
    co_return co_await lock_.remove_released();
  }

  Repository& repository_;
  const PruneOptions& options_;
  StoreLock lock_;
  Sweep sweep_;
  std::vector<std::string> removed_objects_;
  std::optional<uint64_t> damaged_;  // a backup that stays
  Pruned out_;
};

}  // namespace

Task<Result<Verified>> verify(Repository& repository, VerifyOptions options) {
  CO_TRY_VOID(co_await repository.open());
  StoreLock lock(repository);
  Sweep sweep(repository, lock);
  Verified out;
  const auto repair = [&](Nursery& children) {
    return verify_store(repository, options, sweep, &children, out);
  };
  CO_TRY_VOID(co_await (options.repair ? lock.hold("a repair", repair)
                                       : verify_store(repository, options, sweep, nullptr, out)));
  co_return out;
}

Task<Result<Pruned>> prune(Repository& repository, PruneOptions options) {
  Prune run(repository, options);
  co_return co_await run.run();
}

}  // namespace dogfs::backup
