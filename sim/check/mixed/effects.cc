// The rules for a single step, checked against the inventories before and after it.

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "sim/check/mixed/oracles.h"

namespace dogfs::sim::mixed {
namespace {

// Shorter than any mount's lease, and than the time that the trash keeps a file.
constexpr Duration kBriefly = 1s;

// The isolated step that made each version, by its path and id.
using VersionAuthors = std::map<std::pair<std::string, std::string>, const JournalStep*>;

bool replaces_file(const JournalStep& step) {
  return step.action >= Action::kPut && step.action <= Action::kCopy;
}

class StepEffect {
 public:
  StepEffect(const Journal& journal, const JournalStep& step, Tally& judged, Violations& violations)
      : journal_(journal),
        step_(step),
        judged_(judged),
        violations_(violations),
        old_(subject_in(*step.before)),
        new_(subject_in(*step.after)),
        source_(find_source()),
        path_(old_ == nullptr ? step.path : old_->path) {}

  void check(const SharedRunFacts& surroundings, VersionAuthors& authors) {
    if (step_.ending == StepOutcome::kOverQuota) check_quota_refusal();
    if (step_.ending == StepOutcome::kRefused) check_refusal();
    if (!step_.is_done()) return;
    if (step_.action == Action::kRemove) check_trash(surroundings.trash);
    if (stores() || step_.action == Action::kRemove || step_.action == Action::kRename)
      check_versions(authors);
    if (new_ == nullptr) return;
    if (step_.action == Action::kStat) check_stat();
    if (step_.changes()) check_owner();
    if (moves() && source_ != nullptr) check_boundaries();
    if (!stores()) return;
    check_storage();
    check_time(surroundings);
  }

 private:
  // The file that an earlier step opened, wherever it is now. Null if it has no name, or is
  // unknown.
  const InventoryItem* opened_by(size_t number, const Inventory& inventory) const {
    const JournalStep& opening = journal_.steps[number];
    const InventoryItem* opened =
        opening.is_isolated() ? opening.after->current(opening.path) : nullptr;
    return opened == nullptr ? nullptr : inventory.current(opened->file);
  }
  const InventoryItem* subject_in(const Inventory& inventory) const {
    return step_.handle ? opened_by(*step_.handle, inventory) : inventory.current(step_.path);
  }
  const InventoryItem* find_source() const {
    if (step_.action != Action::kRestore)
      return step_.origin ? opened_by(*step_.origin, *step_.before)
                          : step_.before->current(step_.source);
    const auto found = std::ranges::find(step_.before->trash, step_.source, &InventoryItem::path);
    return found == step_.before->trash.end() ? nullptr : &*found;
  }

  bool moves() const { return step_.action >= Action::kRename && step_.action <= Action::kRestore; }
  bool stores() const {
    if (step_.action == Action::kCopyRange) return step_.count > 0;
    if (step_.action == Action::kTruncate)
      return old_ != nullptr && !old_->appending &&
             old_->length != step_.count * journal_.record_bytes;
    return step_.action >= Action::kPut && step_.action <= Action::kWrite;
  }
  Timeline::Bounds setting(Setting which, const std::string& directory) const {
    return journal_.during(which, directory, {step_.began, step_.ended});
  }

  void demand(std::string_view rule, bool holds, std::string_view otherwise) {
    ++judged_[fmt::format("mixed_judged.{}", rule)];
    if (!holds)
      violations_.add({.oracle = Oracle::kFileRules, .when = step_.ended}, "{}: {} {}", rule,
                      describe(step_), otherwise);
  }

  // Checks the file's redundancy and encryption. Skips hard links, whose directories may disagree.
  void check_storage() {
    if (new_->linked) return;
    const InventoryItem* kept = replaces_file(step_) ? nullptr : old_;
    const uint64_t least = std::min<uint64_t>(setting(Setting::kLosses, directory_of(path_)).least,
                                              kept == nullptr ? kAnyLosses : kept->losses);
    const bool from_weaker = source_ != nullptr && source_->losses < least;
    demand(from_weaker ? "policy_of_copy" : "policy", new_->losses >= least,
           fmt::format("left blocks that survive {} losses instead of {}", new_->losses, least));
    if (setting(Setting::kEncryption, directory_of(path_)).least == 0) return;
    if (kept != nullptr && kept->appending) return;
    const uint64_t had = kept == nullptr ? 0 : kept->plain_bytes;
    demand("encryption",
           !step_.is_native_append() && (new_->plain_bytes <= had || (had > 0 && fills_holes())),
           "stored plain bytes in an encrypted directory");
  }

  // Whether the step may only have filled holes of an inline file with zeros, which leaks nothing.
  bool fills_holes() const {
    if (new_->losses != kAnyLosses || new_->plain_bytes != new_->length) return false;
    if (step_.action != Action::kCopyRange) return step_.action == Action::kTruncate;
    return new_->plain_bytes - new_->plain_zeros <= old_->plain_bytes - old_->plain_zeros;
  }

  // Checks the modification time. Skips native appends, which set it only when a block is sealed.
  void check_time(const SharedRunFacts& surroundings) {
    if (step_.is_native_append()) return;
    const Instant modified(
        Duration(new_->modified.nanoseconds - surroundings.wall_start.nanoseconds));
    const Duration error = surroundings.clock_error + 1ms;
    const bool is_new = old_ == nullptr || old_->modified != new_->modified;
    demand("time", is_new && modified >= step_.began - error && modified <= step_.ended + error,
           fmt::format("left a modification time {} ms before its end",
                       to_ms(step_.ended - modified)));
  }

  void check_owner() {
    const InventoryItem* model = moves() ? source_ : old_;
    if (step_.action == Action::kChmod)
      return demand("owner",
                    new_->mode == step_.mode && (step_.owner.empty() || new_->owner == step_.owner),
                    "did not set the owner and the mode");
    if (model == nullptr || !model->mode) return;
    demand("owner", new_->mode == model->mode && new_->owner == model->owner,
           fmt::format("turned owner '{}' and mode {:o} into '{}' and {:o}", model->owner,
                       *model->mode, new_->owner, new_->mode.value_or(0)));
  }

  void check_stat() {
    if (old_ == nullptr || *old_ != *new_ || new_->appending) return;
    const bool is_fresh = !step_.handle || *journal_.steps[*step_.handle].before == *step_.after;
    if (is_fresh)
      demand("stat", step_.modified == new_->modified, "gave another modification time");
    if (!step_.losses || new_->losses == kAnyLosses) return;
    const bool is_weak = new_->losses < setting(Setting::kLosses, directory_of(path_)).least;
    demand(is_weak ? "stat_of_weak_file" : "stat", step_.losses == new_->losses,
           fmt::format("gave a policy for {} losses; the blocks survive {}", *step_.losses,
                       new_->losses));
  }

  void check_boundaries() {
    if (step_.action == Action::kRestore || (old_ != nullptr && old_->file == source_->file))
      return;
    const std::string to = directory_of(path_);
    const std::string from = directory_of(step_.source);
    // Skips a source that was moved after its open, since `from` is no longer its directory.
    if (!source_->linked && source_->path != step_.source) return;
    if (to != from && !source_->linked && setting(Setting::kEncryption, to).least == 1 &&
        setting(Setting::kEncryption, from).most == 0)
      demand("encryption", new_->plain_bytes == 0, "took a plain file into an encrypted directory");
    if (step_.action != Action::kLink) return;
    demand("link", setting(Setting::kVersioning, bucket_of(to)).least == kVersionsOff,
           "made a hard link where versions are kept");
    if (source_->linked || to == from) return;
    demand("link",
           bucket_of(to) == bucket_of(from) && setting(Setting::kQuota, to).most == kUnlimited,
           "made a hard link across the boundary of a bucket or a quota");
  }

  // Checks that the old version is kept, and that one open makes only one version. A version that
  // began while versioning was suspended keeps its null id.
  void check_versions(VersionAuthors& authors) {
    if (setting(Setting::kVersioning, bucket_of(path_)).least != kVersionsOn) return;
    if (new_ != nullptr) authors.try_emplace({path_, new_->version}, &step_);
    if (old_ == nullptr || (step_.is_native_append() && old_->version != kUnversioned)) return;
    if (moves() && source_ != nullptr && source_->file == old_->file) return;
    if (step_.is_native_append() && old_->appending) return;
    const InventoryItem* kept = step_.after->version(path_, old_->version);
    const auto found = authors.find({path_, old_->version});
    const JournalStep* author = found == authors.end() ? nullptr : found->second;
    if (!step_.handle || old_->retained || (author != nullptr && author->client != step_.client))
      return demand(
          "version_kept",
          kept != nullptr && kept->noncurrent && (old_->appending || kept->length == old_->length),
          fmt::format("did not keep version {}", old_->version));
    if (author != nullptr && author->handle == step_.handle && step_.number == author->number + 1 &&
        step_.ended < journal_.steps[*step_.handle].began + kBriefly)
      demand("one_version", kept == nullptr || (kept == new_ && kept->version == kUnversioned),
             "made a second version for one open");
  }

  void check_trash(const Timeline& trash) {
    if (old_ == nullptr || old_->linked || step_.ended > step_.began + kBriefly ||
        setting(Setting::kVersioning, bucket_of(path_)).most != kVersionsOff)
      return;
    const Timeline::Bounds on = trash.during({step_.began, step_.ended});
    if (on.least != on.most) return;
    demand("trash", (step_.after->in_trash(old_->file) != nullptr) == (on.least == 1),
           on.least == 1 ? "bypassed the trash" : "used a trash that is off");
  }

  // Checks that a quota refusal was justified. Upload parts and open append blocks may count, too.
  void check_quota_refusal() {
    if (step_.handle && (old_ == nullptr || old_->linked)) return;
    uint64_t records = step_.offset + step_.count + step_.records.size();
    for (const JournalStep& other : journal_.steps)
      if (other.is_native_append() || (other.action == Action::kMultipart && !other.is_done()))
        records += 2 * other.records.size();
    const uint64_t needed = records * journal_.record_bytes + (old_ == nullptr ? 0 : old_->length) +
                            (source_ == nullptr ? 0 : source_->length);
    const auto may_exceed = [&](const std::string& directory) {
      const Inventory& all = *step_.before;
      return all.bytes_below(directory, false) + all.bytes_below(directory, true) +
                 std::max(all.removed_open_bytes, step_.after->removed_open_bytes) + needed >=
             setting(Setting::kQuota, directory).least;
    };
    demand("quota_refusal",
           step_.action != Action::kRemove &&
               (may_exceed(directory_of(path_)) || may_exceed(bucket_of(path_))),
           "was refused although it fits every quota");
  }

  bool has_reason_to_refuse() const {
    const bool linked =
        (old_ != nullptr && old_->linked) || (source_ != nullptr && source_->linked);
    const bool encrypts = setting(Setting::kEncryption, directory_of(path_)).most == 1;
    const bool versions = setting(Setting::kVersioning, bucket_of(path_)).most != kVersionsOff;
    switch (step_.action) {
      case Action::kMultipart: return is_put_during_encryption_change(journal_, step_);
      case Action::kCopy: return linked || (encrypts && step_.via != ClientKind::kS3);
      case Action::kRename: return linked || encrypts;
      case Action::kRestore: return old_ != nullptr || encrypts;
      case Action::kLink:
        return old_ != nullptr || linked || versions || source_ == nullptr ||
               directory_of(source_->path) != directory_of(path_);
      case Action::kCopyRange: return true;  // after a refusal, the kernel copies the bytes itself
      case Action::kCreate: return linked && versions;
      case Action::kAppend:
      case Action::kWrite:
      case Action::kTruncate:
        return step_.is_native_append() || old_ == nullptr || (linked && versions);
      case Action::kDeleteVersion: {
        const InventoryItem* version = step_.after->version(step_.path, step_.version);
        return version != nullptr && version->retained;
      }
      case Action::kReadVersion: return step_.before->version(step_.path, step_.version) == nullptr;
      default: return false;
    }
  }
  void check_refusal() {
    demand("refusal", has_reason_to_refuse(), "was refused without a reason");
  }

  const Journal& journal_;
  const JournalStep& step_;
  Tally& judged_;
  Violations& violations_;
  const InventoryItem* const old_;
  const InventoryItem* const new_;
  const InventoryItem* const source_;
  const std::string path_;
};

}  // namespace

bool is_put_during_encryption_change(const Journal& journal, const JournalStep& step) {
  if (!replaces_file(step)) return false;
  const Timeline::Bounds encrypts =
      journal.during(Setting::kEncryption, directory_of(step.path), {step.began, step.ended});
  if (encrypts.least == encrypts.most) return false;
  const auto may_become = [&](uint64_t value) {
    return journal.settings.at({Setting::kEncryption, directory_of(step.path)})
        .may_become(value, {step.began, step.ended});
  };
  if (step.error.contains("came unencrypted") || step.error.contains("Encryption was turned on"))
    return may_become(1);
  return step.error.contains("its encryption changed") && may_become(0);
}

void check_effects(const Journal& journal, const SharedRunFacts& surroundings, Tally& judged,
                   Violations& violations) {
  VersionAuthors authors;
  for (const JournalStep& step : journal.steps) {
    if (step.is_isolated())
      StepEffect(journal, step, judged, violations).check(surroundings, authors);
    const bool must_work = (step.alone && step.began >= surroundings.calm_from) ||
                           (step.is_last_attempt && surroundings.durable);
    if (must_work && step.ended != kNever && step.ending >= StepOutcome::kFailed &&
        !is_put_during_encryption_change(journal, step))
      violations.add({.oracle = Oracle::kFileRules, .when = step.ended},
                     "service: {} failed in a healthy cluster", describe(step));
  }
}

}  // namespace dogfs::sim::mixed
