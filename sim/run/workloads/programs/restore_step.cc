#include "sim/run/workloads/programs/restore_step.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include "nodes/client/procedures/snapshots/snapshot_restore.h"
#include "nodes/client/snapshots/tree_snapshots.h"

namespace dogfs::sim {
namespace {

constexpr size_t kProgramEntriesMax = 30;
constexpr int kProgramRestoreAttemptsMax = 8;

class RestoreCheck {
 public:
  RestoreCheck(Program& program, const RestoreSource& source, DrawnRestore request)
      : program_(program), source_(source), request_(std::move(request)) {
    request_.report.saved = [this](const metadata::TreeSnapshot& saved) {
      undos_.push_back(saved);
    };
    request_.report.change = [this](const procedures::SettingChange& change) {
      if (!change.kept) reported_.insert(fmt::format("{} {}", change.path, change.setting));
    };
    prediction_.text =
        fmt::format("restore of {} from {} to {} (removes {}, settings {})", request_.from,
                    source.name, request_.to, request_.removes, request_.settings);
    predict();
  }

  size_t entries_after() const { return after_.below(program_.top).size(); }

  // A restore gives a new directory its quota last, and a mirror lifts the quotas below its top.
  bool may_exceed_quota() const {
    const auto binds = [this](const auto& named) {
      const auto& [path, entry] = named;
      const PromisedUse old = before_.use(path), use = after_.use(path);
      return (metadata::is_at_or_below(path, request_.to) || request_.to.starts_with(path + '/')) &&
             !(source_.is_backup && request_.removes && path > request_.to) &&
             (before_.has_directory(path) || path < request_.to) &&
             (old.entries + use.entries > entry.settings.quota.entries.value_or(UINT64_MAX) ||
              old.bytes_max + use.bytes_max > entry.settings.quota.bytes.value_or(UINT64_MAX));
    };
    return std::ranges::any_of(before_.entries, binds) ||
           std::ranges::any_of(after_.entries, binds);
  }

  // Whether the model knows if the restore fits. Hard links and open append blocks are charged
  // late, saved settings replace quotas, and a name that is in the way fails its whole tree.
  bool knows_quotas() const {
    const auto is_exact = [](const auto& named) {
      return !named.second.was_linked && named.second.unsealed_bytes == 0;
    };
    return program_.is_alone && !request_.settings && !prediction_.must_fail &&
           before_.has_directory(directory_above(request_.to)) &&
           std::ranges::all_of(before_.entries, is_exact) &&
           std::ranges::all_of(source_.tree.entries, is_exact);
  }

  Task<> run() {
    prediction_.may_fail_if(ends_above_quota(), Code::kNoSpace);
    const auto older = co_await nodes::list_tree_snapshots(program_.client);
    std::optional<std::set<std::string>> announced;
    if (request_.dry_run && !prediction_.must_fail) {
      if (co_await program_.attempt(prediction_, source_.restore(request_)) == CallEnd::kDone)
        announced = reported_;
      co_await program_.compare("after a dry run", program_.tree, program_.top);
    }
    reported_.clear();
    request_.dry_run = false;
    int attempts = 1;
    const bool is_denied =
        request_.loses_store || (source_.is_backup && program_.random.chance(1, 5));
    int denials = is_denied ? program_.any_of(std::array{1, 2}) : 0;
    for (; !program_.has_ended(); ++attempts) {
      prediction_.is_long = attempts == 1;
      request_.loses_store = denials-- > 0;
      Prediction prediction = prediction_;
      prediction.may_fail_if(request_.loses_store, Code::kDenied);
      const CallEnd end = co_await program_.attempt(prediction, send());
      request_.loses_store = false;
      if (std::exchange(was_denied_, false)) continue;
      if (end == CallEnd::kDone || end == CallEnd::kRefused) break;
      co_await program_.await_calm();
      co_await program_.env.sleep(1s);
      if (attempts == kProgramRestoreAttemptsMax)
        program_.report(Oracle::kErrors, "the " + prediction_.text + " keeps failing");
    }
    if (lacks_room_ && ends_above_quota()) {
      ++program_.tally["restores_without_room"];
      co_await program_.compare("after the refused " + prediction_.text, program_.tree,
                                program_.top);
      co_return;
    }
    if (!co_await check_tree()) co_return;
    if (const auto left = co_await nodes::list_tree_snapshots(program_.client); older && left)
      check_older_snapshots(*older, *left);
    ++program_.tally[source_.is_backup ? "backups_restored" : "restores_judged"];
    program_.tally["restores_cut_off"] += attempts > 1 ? 1 : 0;
    if (!prediction_.must_fail) co_await check_undo();
    if (attempts > 1 || prediction_.must_fail) co_return;
    std::vector<std::string> differing;
    std::ranges::set_symmetric_difference(announced.value_or(reported_), reported_,
                                          std::back_inserter(differing));
    if (!differing.empty()) complain("disagrees with its dry run about " + differing[0]);
    check_reports();
    // A second restore finds no difference, unless encryption has separated hard links.
    if (program_.has_encryption || !program_.is_alone || program_.random.chance(4, 5)) co_return;
    request_.saves_target = false;
    co_await program_.insist([this] { return source_.restore(request_); });
    co_await program_.compare("after the second " + prediction_.text, program_.tree, request_.to);
  }

 private:
  void complain(const std::string& flaw) {
    program_.report(Oracle::kBackup, fmt::format("the {} {}", prediction_.text, flaw));
  }

  ProgramCall send() {
    const auto done = co_await source_.restore(request_);
    lacks_room_ = !done && done.error().is(Code::kNoSpace);
    was_denied_ = !done && done.error().is(Code::kDenied);
    if (was_denied_ && request_.removes) ++program_.tally["mirrors_failed"];
    co_return done;
  }

  bool ends_above_quota() const {
    return std::ranges::any_of(before_.entries, [this](const auto& named) {
      const metadata::Quota& quota = named.second.settings.quota;
      if (!after_.has_directory(named.first)) return false;
      const PromisedUse use = after_.use(named.first);
      return use.entries > quota.entries.value_or(UINT64_MAX) ||
             use.bytes_max > quota.bytes.value_or(UINT64_MAX);
    });
  }

  void predict() {
    const std::string& top = program_.top;
    const bool is_mirror = source_.is_backup && request_.removes;
    prediction_.fails_if(
        !before_.above(request_.to + (request_.to == top ? "/" : ""))[0]->is_directory(),
        kPathConflicts);
    prediction_.fails_if(before_.has_directory(request_.to) &&
                             !source_.tree.has_directory(request_.from) &&
                             (source_.is_backup || request_.from != request_.to),
                         Code::kExists);
    prediction_.fails_if(before_.find(top)->settings.is_public &&
                             !source_.tree.find(top)->settings.is_public && !is_mirror &&
                             !request_.allow_public && !(request_.settings && request_.to == top),
                         Code::kPrecondition);
    if (prediction_.must_fail) return;
    prediction_.fails_if(!after_.restore(source_.tree, request_), Code::kExists);
    const auto is_lost_work = [this](const std::string& path) {
      return before_.has_file(path) && !before_.find(path)->was_restored &&
             !after_.entries.contains(path);
    };
    discards_work_ = std::ranges::any_of(before_.below(request_.to), is_lost_work);
    if (!is_mirror || !discards_work_) request_.force = true;
    prediction_.fails_if(!request_.force, Code::kPrecondition);
    if (!request_.force) after_ = before_;
  }

  // A backup remembers a storage policy that was stronger than that of the file's directory.
  uint32_t own_losses(const std::string& path) const {
    if (!source_.is_backup || before_.entries.contains(request_.to) ||
        !path.starts_with(request_.to))
      return 0;
    const std::string saved = request_.from + path.substr(request_.to.size());
    const uint32_t losses = source_.tree.find(saved)->losses;
    return losses > source_.tree.inherited_policy(saved).parity_shards() ? losses : 0;
  }

  // A restore changes the settings of a directory before it removes the names in it. A conversion
  // can meet such a name in between, and then weakens the file as far as its other names allow.
  bool may_be_converted_meanwhile(const std::string& name) const {
    return request_.settings && before_.find(name)->was_linked && before_.is_converting(name);
  }

  uint32_t losses_demanded_for(InodeId inode) const {
    const ProgramTree& tree = program_.tree;
    uint32_t most = 0;
    for (const auto& [name, entry] : tree.entries)
      if (entry.inode == inode) most = std::max(most, tree.inherited_policy(name).parity_shards());
    return most;
  }

  // A file that stays keeps its promise. A written file gets the promise of its directory.
  Task<bool> check_tree() {
    std::string path = request_.to;
    while (path != program_.top && !before_.entries.contains(directory_above(path)))
      path = directory_above(path);
    ProgramTree& tree = program_.tree = after_;
    if (!co_await program_.compare("after the " + prediction_.text, tree, path)) co_return false;
    std::map<InodeId, uint32_t> losses;
    for (const std::string& name : tree.below(path)) {
      const ProgramEntry& file = *tree.find(name);
      if (file.is_file() && !file.bytes.empty() && !file.was_linked && !tree.is_converting(name) &&
          file.stored.policy.parity_shards() < own_losses(name))
        complain(fmt::format("stores {} as {}; the saved file survived {} losses", name,
                             file.stored.policy.text(), own_losses(name)));
      uint32_t& least = losses.try_emplace(tree.find(name)->inode, UINT32_MAX).first->second;
      least =
          std::min(least, std::max(tree.inherited_policy(name).parity_shards(), own_losses(name)));
    }
    for (const auto& [name, entry] : before_.entries) losses[entry.inode] = entry.losses;
    for (const std::string& name : before_.below(request_.to))
      if (const ProgramEntry& old = *before_.find(name); may_be_converted_meanwhile(name))
        losses[old.inode] = std::min(old.losses, losses_demanded_for(old.inode));
    for (auto& [name, entry] : tree.entries) entry.losses = losses[entry.inode];
    tree.follow_conversions();
    if (const std::string flaw = tree.find_flaw(tree, path); !flaw.empty())
      complain("is too weak: " + flaw);
    co_return !program_.has_ended();
  }

  // A routine mirror replaces the snapshots that earlier mirrors took of its target, and no others.
  void check_older_snapshots(const std::vector<metadata::TreeSnapshot>& older,
                             const std::vector<metadata::TreeSnapshot>& left) {
    const auto is_routine = [this](const metadata::TreeSnapshot& snapshot) {
      return snapshot.name.starts_with("before-mirror") && snapshot.path == request_.to;
    };
    for (const metadata::TreeSnapshot& old : older) {
      if (old.origin != metadata::SnapshotOrigin::kRestore) continue;
      const bool stays = std::ranges::count(left, old.number, &metadata::TreeSnapshot::number) > 0;
      if (!stays && program_.is_alone &&
          (old.name.starts_with("before-restore") ||
           (old.path != request_.to && old.path != directory_above(request_.to))))
        complain("deletes the snapshot " + old.name);
      if (stays && is_routine(old) && before_.has_directory(request_.to) && !undos_.empty() &&
          is_routine(undos_[0]))
        complain("keeps the snapshot " + old.name);
    }
  }

  void check_reports() {
    for (const std::string& path : before_.below(request_.to))
      if (before_.has_directory(path) && after_.has_directory(path) &&
          before_.find(path)->attributes.mode != after_.find(path)->attributes.mode &&
          !reported_.contains(path + " mode"))
        complain("does not report the new mode of " + path);
  }

  // However often the restore was repeated, the oldest of its snapshots has the state before it.
  Task<> check_undo() {
    // The model leaves derived rights open, so this takes the tree that was found.
    const auto has_changed = [this](const std::string& path) {
      const ProgramEntry* found = program_.tree.find(path);
      return found == nullptr || found->describe() != before_.find(path)->describe();
    };
    const std::vector<std::string> paths = before_.below(request_.to);
    const auto changed = std::ranges::find_if(paths, has_changed);
    if (!request_.saves_target || changed == paths.end()) co_return;
    const auto left = co_await nodes::list_tree_snapshots(program_.client);
    if (!left) co_return;
    const auto number = &metadata::TreeSnapshot::number;
    const auto undo = std::ranges::find_first_of(undos_, *left, {}, number, number);
    if (undo == undos_.end()) co_return complain("changes " + *changed + ", and cannot be undone");
    if (discards_work_ && !undo->name.starts_with("before-restore"))
      complain("leaves its undo to the next mirror");
    co_await program_.compare("in the snapshot before the " + prediction_.text, undone_,
                              request_.to, undo->number);
  }

  Program& program_;
  const RestoreSource& source_;
  DrawnRestore request_;
  Prediction prediction_;
  const ProgramTree before_ = program_.tree;
  ProgramTree after_ = before_;
  ProgramTree undone_ = program_.saved_tree();
  std::vector<metadata::TreeSnapshot> undos_;
  bool lacks_room_ = false;
  bool was_denied_ = false;
  bool discards_work_ = false;
  std::set<std::string> reported_;
};

// The directory may inherit a mode and ACLs, which a restore then does not widen.
ProgramCall make_restore_target(Program& program, std::string path) {
  CO_TRY_VOID(co_await program.execute(metadata::MakeDirectory{path, true, {}}));
  CO_TRY(made, co_await program.client.attributes(path));
  ProgramEntry& entry = program.tree.entries[path] = {};
  entry.attributes.mode = made.inode.mode;
  entry.attributes.protection = made.inode.protection;
  co_return Result<void>();
}

// Gives the directory at or above the path a quota with little room.
Task<> tighten_quota(Program& program, std::string path) {
  if (!program.tree.has_directory(path)) path = directory_above(path);
  if (path == program.top || !program.tree.has_directory(path)) co_return;
  ProgramTree after = program.tree;
  const metadata::Quota quota{.entries = after.use(path).entries + program.random.below(2)};
  after.entries[path].settings.quota = quota;
  co_await program.change({"quota of " + path}, std::move(after), path,
                          program.execute(metadata::SetQuota{path, quota}));
}

Task<> remove_restored_copy(Program& program, std::string path) {
  const Prediction removal{"removal of " + path};
  const metadata::Remove remove{path, true, true};
  ProgramTree after = program.tree;
  after.remove(path);
  if (!program.has_ended())
    co_await program.change(removal, std::move(after), path, program.execute(remove));
}

}  // namespace

ProgramCall restore_snapshot(nodes::Client& client, metadata::TreeSnapshot snapshot,
                             DrawnRestore drawn) {
  Result<void> outcome;
  procedures::RestoreOptions options{.to = drawn.to,
                                     .removes = drawn.removes,
                                     .dry_run = drawn.dry_run,
                                     .settings = drawn.settings,
                                     .allow_public = drawn.allow_public,
                                     .saves_target = drawn.saves_target,
                                     .report = drawn.report};
  options.observer.fails = [&](const Error& error) {
    if (outcome || outcome.error().is(Code::kExists)) outcome = fail(error);
  };
  CO_TRY_VOID(co_await procedures::restore_tree_snapshot(client, snapshot, drawn.from, options));
  co_return outcome;
}

Task<> restore_anywhere(Program& program, RestoreSource source) {
  Random& random = program.random;
  DrawnRestore request;
  request.from = random.chance(1, 2) ? source.path : program.any_of(source.tree.below(source.path));
  request.to = random.chance(2, 3) ? request.from : program.any_target();
  request.of_backup = source.is_backup;
  for (bool* flag : {&request.removes, &request.allow_public, &request.saves_target})
    *flag = random.chance(1, 2);
  request.settings = random.chance(1, 4) || (source.is_backup && request.removes);
  request.dry_run = random.chance(1, 4);
  request.force = random.chance(3, 4);
  if (program.is_alone && random.chance(1, 6)) co_await tighten_quota(program, request.to);
  RestoreCheck check(program, source, request);
  if (check.entries_after() <= std::max(kProgramEntriesMax, program.tree.entries.size()) &&
      (!check.may_exceed_quota() || check.knows_quotas()))
    co_await check.run();
}

Task<> restore_whole(Program& program, RestoreSource source) {
  const std::string to = fmt::format("{}/copy-{:x}", program.top, program.random.next());
  const DrawnRestore request{{source.path, to, false, false, source.is_backup}};
  // As the manual advises, a tree above its quota goes into directories without that quota.
  for (const std::string& path : source.tree.below(source.path)) {
    if (!RestoreCheck(program, source, request).may_exceed_quota()) break;
    if (!source.tree.has_directory(path)) continue;
    const std::string target = to + path.substr(source.path.size());
    co_await program.insist([&] { return make_restore_target(program, target); });
  }
  RestoreCheck check(program, source, request);
  co_await check.run();
  co_await remove_restored_copy(program, to);
}

Task<> mirror_in_turn(Program& program, std::vector<RestoreSource> backups) {
  const std::string to = fmt::format("{}/standby-{:x}", program.top, program.random.next());
  for (const RestoreSource& source : backups) {
    DrawnRestore request{{source.path, to, true, true, true}};
    request.saves_target = request.loses_store = true;
    RestoreCheck check(program, source, request);
    if (!check.may_exceed_quota()) co_await check.run();
  }
  if (program.tree.has_directory(to)) co_await remove_restored_copy(program, to);
}

}  // namespace dogfs::sim
