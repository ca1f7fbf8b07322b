// The steps of a generated program that take, read, compare, restore and delete tree snapshots.

#include <algorithm>
#include <map>

#include "nodes/client/snapshots/tree_snapshots.h"
#include "sim/run/workloads/programs/restore_step.h"

namespace dogfs::sim {
namespace {

constexpr size_t kProgramSnapshotsMax = 4;
constexpr int64_t kKeptSlackSeconds = 300;

class SnapshotSteps final : public StepFamily, nodes::RowSink {
 public:
  explicit SnapshotSteps(Program& program) : program_(program) {
    program.early_deletions.emplace_back([this] { return remove_protected(); });
    program.add_step(7, [this] { return create(); }, Program::StepKind::kChange);
    for (const auto step :
         {&SnapshotSteps::restore, &SnapshotSteps::restore, &SnapshotSteps::read,
          &SnapshotSteps::diff, &SnapshotSteps::copy_out, &SnapshotSteps::copy_out})
      program.add_step(3, [this, step] {
        return kept_.empty() ? create() : (this->*step)(program_.any_of(kept_).first);
      });
    program.add_step(
        4, [this] { return kept_.empty() ? create() : remove(program_.any_of(kept_).first); },
        Program::StepKind::kChange);
    if (program.is_alone) program.add_step(2, [this] { return export_all(); });
  }

  Task<> finish() override {
    for (const auto& [number, kept] : kept_) {
      co_await read(number);
      co_await restore_whole(program_, source_of(number));
    }
    if (program_.is_alone) co_return;
    // A barrier: the leader takes snapshots serially, so no scheduled snapshot follows this one.
    co_await create();
    kept_.clear();
    co_await program_.insist([this] { return delete_others(true); });
  }

 private:
  using Number = metadata::SnapshotNumber;
  struct PromisedSnapshot {
    metadata::TreeSnapshot record;
    std::string path;  // the part of the program's tree that the snapshot covers
    ProgramTree tree;
  };

  Task<Result<void>> take(metadata::BeginImport, std::vector<metadata::ImportedRow>) override {
    co_return Result<void>();
  }

  // The SnapshotWatch demands that the blocks of an export stay.
  Task<> export_all() {
    const Prediction prediction{"export"};
    co_await program_.attempt(prediction, ignore_answer(client_.export_namespace(*this, "export")));
  }

  ProgramCall send_creation(metadata::CreateTreeSnapshot wanted) {
    const int64_t began = program_.now();
    CO_TRY(made, co_await nodes::create_tree_snapshot(client_, wanted));
    program_.check_date("snapshot " + wanted.name, made.created, began);
    const metadata::TreeSnapshot record{.number = made.number,
                                        .name = wanted.name,
                                        .path = wanted.path,
                                        .keep_until = wanted.keep_until};
    // Under faults a snapshot may lack the last records of a file, and says so.
    if (made.unsealed_files == 0 ||
        (program_.is_alone && program_.cluster.now() > program_.calm_at + 10s))
      kept_[made.number] = {record, std::max(wanted.path, program_.top), program_.saved_tree()};
    co_return Result<void>();
  }

  Task<> create() {
    if (kept_.size() >= kProgramSnapshotsMax) co_await remove(program_.any_of(kept_).first);
    metadata::CreateTreeSnapshot wanted{program_.any_directory(), fmt::format("p{}", ++names_)};
    if (random_.chance(1, 5)) wanted.path = program_.top;
    // With snapshots of small trees only, the space of all other files has to come back.
    for (int i = 0;
         i < 8 && prefers_small_trees_ &&
         2 * program_.tree.below(wanted.path).size() > program_.tree.below(program_.top).size();
         ++i)
      wanted.path = program_.any_directory();
    const bool exists = program_.tree.has_directory(wanted.path);
    if (covers_root_ && wanted.path == program_.top && random_.chance(1, 2)) wanted.path = "/";
    const bool reuses_name = !kept_.empty() && random_.chance(1, 4);
    if (reuses_name) wanted.name = program_.any_of(kept_).second.record.name;
    Prediction prediction{fmt::format("snapshot {} of {}", wanted.name, wanted.path)};
    prediction.fails_if(!exists, kPathConflicts);
    prediction.may_fail_if(reuses_name, Code::kExists);
    for (const auto& [number, kept] : kept_)
      prediction.fails_if(kept.record.name == wanted.name && kept.record.path == wanted.path,
                          Code::kExists);
    if (program_.is_alone && !program_.clocks_are_wrong && random_.chance(1, 4))
      wanted.keep_until =
          WallTime{Duration(1s * program_.now() + 20min * (1 << random_.below(13))).count()};
    co_await program_.attempt(prediction, send_creation(wanted));
  }

  Task<> remove_protected() {
    std::vector<Number> numbers;
    for (const auto& [number, kept] : kept_)
      if (kept.record.keep_until.value_or(WallTime()).seconds() > program_.now())
        numbers.push_back(number);
    for (const Number number : numbers) co_await remove(number);
  }

  Task<> remove(Number number) {
    const metadata::TreeSnapshot record = kept_.at(number).record;
    const int64_t left = record.keep_until.value_or(WallTime()).seconds() - program_.now();
    Prediction prediction{"deletion of snapshot " + record.name};
    prediction.fails_if(left > kKeptSlackSeconds, Code::kDenied);
    prediction.may_fail_if(
        left > -kKeptSlackSeconds || (record.keep_until && program_.clocks_are_wrong),
        Code::kDenied);
    if (!prediction.must_fail) co_await read(number);
    const CallEnd end = co_await program_.attempt(
        prediction, program_.execute(metadata::DeleteTreeSnapshot{number, true}));
    if (end == CallEnd::kDone || (end == CallEnd::kInDoubt && !prediction.must_fail))
      kept_.erase(number);
    co_await program_.insist([this] { return delete_others(false); });
  }

  // Deletes the snapshots that restores and interrupted calls have left.
  ProgramCall delete_others(bool of_any_origin) {
    using enum metadata::SnapshotOrigin;
    CO_TRY(all, co_await nodes::list_tree_snapshots(client_));
    for (const metadata::TreeSnapshot& other : all)
      if (other.path.starts_with(program_.top) && !kept_.contains(other.number) &&
          !other.keep_until &&
          (of_any_origin || other.origin == kManual || other.origin == kRestore))
        if (auto gone = co_await program_.execute(metadata::DeleteTreeSnapshot{other.number, true});
            !gone && !gone.error().is(Code::kNotFound))
          co_return gone;
    co_return Result<void>();
  }

  Task<> read(Number number) {
    PromisedSnapshot& kept = kept_.at(number);
    co_await program_.compare("in snapshot " + kept.record.name, kept.tree, kept.path, number);
    co_await check_neighbours_read(program_, kept.tree, program_.any_of(kept.tree.below(kept.path)),
                                   number);
    const auto past = client_.at_snapshot(number);
    const PromisedUse promised = kept.tree.use(kept.path);
    if (const auto counted = co_await past->use(kept.path);
        counted && (counted->use.use.entries != promised.entries ||
                    counted->use.use.bytes != promised.bytes_max))
      program_.report(Oracle::kTreeSnapshot, "the usage in " + kept.record.name + " is wrong");
    const auto found = co_await program_.run.errors.watch(
        "the search for a snapshot",
        nodes::find_tree_snapshot(client_, kept.record.path, kept.record.name));
    if (found && (found->number != number || found->keep_until != kept.record.keep_until))
      program_.report(Oracle::kTreeSnapshot, kept.record.name + " names another snapshot");
  }

  using Changes = std::map<std::string, std::pair<metadata::NameKind, metadata::NameKind>>;
  static metadata::NameKind kind_of(const ProgramEntry* entry) {
    using enum metadata::NameKind;
    return entry == nullptr ? kAbsent : (entry->is_directory() ? kDirectory : kFile);
  }
  static ProgramCall note_change(Changes& changes, metadata::SnapshotChange change) {
    changes[change.path] = {change.before, change.after};
    co_return Result<void>();
  }

  Task<> diff(Number number) {
    const PromisedSnapshot& from = kept_.at(number);
    const PromisedSnapshot& to = kept_.at(program_.any_of(kept_).first);
    const std::string top = std::max(from.path, to.path);
    if (!metadata::is_at_or_below(top, std::min(from.path, to.path)) ||
        !from.tree.has_directory(top) || !to.tree.has_directory(top))
      co_return;
    Changes named;
    co_await program_.insist([&] {
      return nodes::diff_tree_snapshots(client_, top, number, to.record.number,
                                        std::bind_front(note_change, std::ref(named)));
    });
    ProgramTree both = from.tree;
    both.entries.insert(to.tree.entries.begin(), to.tree.entries.end());
    for (const std::string& path : both.below(top)) {
      const ProgramEntry *old = from.tree.find(path), *entry = to.tree.find(path);
      const auto change = named.extract(path);
      if (change ? change.mapped() != std::pair(kind_of(old), kind_of(entry))
                 : old == nullptr || entry == nullptr || old->describe() != entry->describe() ||
                       (old->is_file() && old->modified && entry->modified &&
                        old->modified != entry->modified))
        named[path] = {};
    }
    if (!named.empty())
      program_.report(Oracle::kTreeSnapshot,
                      fmt::format("the diff of {} and {} is wrong about {}", from.record.name,
                                  to.record.name, named.begin()->first));
  }

  Task<> copy_out(Number number) {
    const PromisedSnapshot& kept = kept_.at(number);
    nodes::SnapshotCopy copy{.snapshot = number,
                             .from = program_.any_of(kept.tree.below(kept.path)),
                             .to = program_.any_target(),
                             .overwrite = random_.chance(2, 3)};
    if (!kept.tree.has_file(copy.from)) co_return;
    ProgramTree after = program_.tree;
    Prediction prediction{
        fmt::format("copy of {} in {} to {}", copy.from, kept.record.name, copy.to)};
    prediction.fails_if(!after.has_directory(directory_above(copy.to)) ||
                            after.has_directory(copy.to) ||
                            (!copy.overwrite && after.entries.contains(copy.to)),
                        kPathConflicts);
    ProgramEntry& file = after.entries[copy.to] = *kept.tree.find(copy.from);
    file.is_new = true;
    file.hole_bytes.reset();
    file.derives_rights = !file.attributes.protection.security.empty();
    if (random_.chance(1, 2)) {
      copy.attributes = file.attributes = program_.any_attributes(false);
      file.derives_rights = false;
    }
    file.losses = after.inherited_policy(copy.to).parity_shards();
    co_await program_.change(prediction, std::move(after), copy.to,
                             ignore_answer(nodes::copy_from_snapshot(client_, copy)));
  }

  ProgramCall send_restore(Number number, DrawnRestore drawn) {
    return restore_snapshot(client_, kept_.at(number).record, std::move(drawn));
  }

  RestoreSource source_of(Number number) {
    const PromisedSnapshot& kept = kept_.at(number);
    return {"snapshot " + kept.record.name, kept.path, kept.tree, false,
            [this, number](DrawnRestore drawn) { return send_restore(number, std::move(drawn)); }};
  }

  // Half of the restores follow changes that prefer the saved files.
  Task<> restore(Number number) {
    const auto saved = kept_.at(number).tree.below(kept_.at(number).path);
    program_.recent = {program_.any_of(saved), program_.any_of(saved), program_.any_of(saved)};
    if (random_.chance(1, 2)) co_await program_.make_changes();
    if (kept_.contains(number)) co_await restore_anywhere(program_, source_of(number));
  }

  Program& program_;
  nodes::Client& client_ = program_.client;
  Random& random_ = program_.random;
  std::map<Number, PromisedSnapshot> kept_;
  const bool covers_root_ = program_.is_alone && random_.chance(1, 5);
  const bool prefers_small_trees_ = program_.is_alone && random_.chance(1, 3);
  uint64_t names_ = 0;
};

}  // namespace

std::unique_ptr<StepFamily> snapshot_steps(Program& program) {
  return std::make_unique<SnapshotSteps>(program);
}

}  // namespace dogfs::sim
