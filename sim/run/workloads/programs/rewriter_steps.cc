// The steps of a generated program that start, cancel and hold up background work, and that wait
// until the space has come back.

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/env/hold_up.h"
#include "core/env/nursery.h"
#include "core/placement/growth_room.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/conversions.h"
#include "nodes/client/procedures/restore.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/held_work.h"
#include "sim/check/content.h"
#include "sim/check/programs/needed_space.h"
#include "sim/run/workloads/programs/program.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

constexpr uint64_t kHinderedFiles = 3;
// Neither inline nor small enough for the rewriter to pack.
constexpr uint64_t kHinderedFileBytes = limits::kInlineBytesMax + 1;

class RewriterSteps final : public StepFamily {
 public:
  explicit RewriterSteps(Program& program) : program_(program) {
    constexpr auto kChange = Program::StepKind::kChange;
    // Other workloads demand that all conversions end, so only a program that is alone pauses any.
    program.add_step(
        5,
        [this] {
          return convert(program_.any_directory(), program_.is_alone && random_.chance(1, 3));
        },
        kChange);
    program.add_step(2, [this] { return cancel(program_.any_directory()); }, kChange);
    program.add_step(3, [this] { return hold_up(); });
    if (!program.is_alone) return;
    program.add_step(2, [this] { return convert_any_directory(); });
    program.add_step(3, [this] { return change_under_conversion(); });
    program.add_step(1, [this] { return cancel_postponed(); });
    program.add_step(1, [this] { return std::exchange(has_audited_, true) ? hold_up() : audit(); });
  }

  Task<> finish() override {
    if (!program_.is_alone) co_return;
    co_await audit();
    co_await program_.insist([this] { return convert_new_sharers(); });
    if (random_.chance(1, 2)) co_await program_.insist([this] { return hinder_conversions(); });
  }

 private:
  using Conversion = ProgramEntry::Conversion;

  // Lets all background work end, converts the whole tree, and counts the space before and after.
  Task<> audit() {
    co_await end_conversions();
    co_await program_.skip_time(21min);
    co_await program_.insist([this] { return check_trash(); });
    co_await program_.insist([this] { return release_space(); });
    co_await program_.demand(Oracle::kSpace, 40s, [this] { return find_waste(false); });
    co_await convert_wholly(program_.top);
    co_await program_.demand(Oracle::kSpace, 40s, [this] { return find_waste(true); });
    co_await program_.compare("after all background work", tree_, program_.top);
  }

  Task<> convert(std::string path, bool is_paused) {
    Prediction prediction{fmt::format("conversion of {} (paused {})", path, is_paused)};
    prediction.fails_if(!tree_.has_directory(path), kPathConflicts);
    std::optional<uint64_t> rate;
    if (is_paused || random_.chance(1, 4)) rate = is_paused ? 0 : 50'000;
    const CallEnd end =
        co_await program_.attempt(prediction, procedures::convert_tree(client_, path, rate));
    if (prediction.must_fail) co_return;
    Conversion& state = tree_.entries[path].conversion;
    if (end == CallEnd::kDone || state != Conversion::kPaused)
      state = is_paused ? Conversion::kPaused : Conversion::kEnding;
    tree_.follow_conversions();
  }

  Task<> give_any_policy(std::string directory) {
    const metadata::SetLayout layout{directory, {.policy = program_.any_policy()}};
    program_.env.log().info("{} is converted to {}", directory, layout.layout.policy->text());
    tree_.entries[directory].settings.policy = layout.layout.policy;
    co_await program_.insist([&] { return program_.execute(layout); });
  }

  // The changes prefer files whose marks wait: for the conversion to resume, or for snapshots.
  Task<> change_under_conversion() {
    const std::string directory = directory_above(program_.any_file());
    if (!tree_.has_directory(directory)) co_return;
    co_await give_any_policy(directory);
    tree_.follow_conversions();
    co_await convert(directory, random_.chance(1, 2));
    co_await program_.env.sleep(1500ms);
    const std::vector<std::string> paths = tree_.below(directory);
    program_.recent = {program_.any_of(paths), program_.any_of(paths), program_.any_of(paths)};
    co_await program_.make_changes();
  }

  // Cancels until the path is not listed any more: a running conversion may postpone further marks.
  Task<Result<std::string>> find_postponed(std::string path) {
    co_await cancel(path);
    CO_TRY(listed, co_await procedures::list_conversions(client_));
    if (std::ranges::count(listed.postponed, path, &metadata::PostponedConversion::path) == 0)
      co_return std::string();
    co_return "the postponed conversion of " + path + " cannot be cancelled";
  }

  Task<> cancel_postponed() {
    const auto listed = co_await program_.run.errors.watch("the list of conversions",
                                                           procedures::list_conversions(client_));
    if (!listed || listed->postponed.empty()) co_return;
    const std::string path = program_.any_of(listed->postponed).path;
    ++program_.tally["postponed_conversions_cancelled"];
    co_await program_.demand(Oracle::kRedundancy, 30s, [&] { return find_postponed(path); });
  }

  // Gives the directory any storage policy, and waits until its files have their directories'
  // policies.
  Task<> convert_wholly(std::string directory) {
    co_await give_any_policy(directory);
    co_await program_.insist([&] { return procedures::convert_tree(client_, directory); });
    tree_.entries[directory].conversion = Conversion::kEnding;
    tree_.follow_conversions();
    co_await end_conversions();
    for (const std::string& path : tree_.below(directory)) {
      ProgramEntry& entry = tree_.entries[path];
      entry.losses = std::max(entry.losses, tree_.inherited_policy(path).parity_shards());
      if (entry.was_linked) tree_.update(entry);
    }
  }

  // Prefers a directory above a file whose blocks have other names or files, too. Those must not
  // suffer.
  Task<> convert_any_directory() {
    if (program_.tally["program_steps"] < 70 * (whole_conversions_ + 1)) co_return;
    ++whole_conversions_;
    co_await end_conversions();
    std::vector<std::string> directories(1, program_.top);
    std::set<BlockId> blocks;
    for (const std::string& path : tree_.below(program_.top))
      if (const ProgramEntry& file = *tree_.find(path); !file.stored.blocks.empty())
        if (!blocks.insert(file.stored.blocks[0].block).second || file.was_linked)
          directories.push_back(directory_above(path));
    co_await convert_wholly(program_.any_of(directories));
    co_await program_.compare("after a conversion", tree_, program_.top);
    co_await program_.insist([this] { return check_trash(); });
  }

  // Stores a file in a block, in a pack, in a few pieces or in spans. Returns its bytes.
  Task<Result<std::string>> put_in_any_form(std::string path) {
    std::string bytes(make_bytes(6000, random_.next()).text());
    nodes::MemorySource source(bytes);
    CO_TRY_VOID(co_await client_.put(path, source, {.pack = random_.chance(1, 4)}));
    CO_TRY(file, co_await client_.attributes(path));
    const uint64_t holes = program_.any_of(std::array<uint64_t, 4>{0, 2, 40, 40});
    for (uint64_t hole = 1; hole <= holes && program_.has_inodes; ++hole) {
      metadata::WriteInode write{.inode = {{file.home, file.id}, {}, {path}}};
      write.bytes.emplace().hole = {100 * hole, 5};
      bytes.replace(100 * hole, 5, 5, '\0');
      CO_TRY_VOID(co_await program_.execute(write));
    }
    co_return bytes;
  }

  // Snapshots keep most older blocks strong. So new files get copies in two directories, or go to
  // the trash, and then one directory is converted.
  ProgramCall convert_new_sharers() {
    const std::string top = fmt::format("/sharers-{}", random_.next());
    const std::array<std::string, 2> directories{top + "/converted", top + "/other"};
    placement::Policy before = program_.any_policy(), after = before;
    while (after.parity_shards() == before.parity_shards()) after = program_.any_policy();
    if (before.is_weaker_than(after) && random_.chance(1, 2)) std::swap(before, after);
    CO_TRY_VOID(co_await client_.set_trash(86'400));
    for (const std::string& path : directories)
      CO_TRY_VOID(co_await client_.make_directory(path, true, before));
    std::map<std::string, std::string> files;
    for (int i = 0; i < 6; ++i) {
      const std::string path =
          fmt::format("{}/{}", directories.at(random_.chance(3, 4) ? 0 : 1), i);
      CO_TRY(bytes, co_await put_in_any_form(path));
      files[path] = bytes;
      const uint64_t count = random_.below(3);
      for (uint64_t copies = count; copies > 0; --copies) {
        const std::string copy = fmt::format("{}/{}-{}", directories.at(copies % 2), i, copies);
        CO_TRY_VOID(co_await client_.copy(path, copy, false));
        files[copy] = bytes;
      }
      if (random_.chance(1, count == 0 ? 2 : 6))
        CO_TRY_VOID(co_await client_.remove(path, false, false));
    }
    CO_TRY_VOID(co_await client_.set_layout(directories[0], {.policy = after}, false));
    CO_TRY_VOID(co_await procedures::convert_tree(client_, directories[0]));
    co_await end_conversions();
    CO_TRY(trash, co_await procedures::removed_entries(client_));
    for (const auto& [path, bytes] : files) {
      std::string place = path;
      for (const metadata::ListEntry& entry : trash)
        if (entry.attributes.removed->path == path) place = "/.trash/" + entry.name;
      uint32_t losses = (path.starts_with(directories[0]) ? after : before).parity_shards();
      if (place != path) losses = std::max(losses, before.parity_shards());
      ProgramTree found;
      CO_TRY_VOID(co_await program_.read(place, 0, found));
      const auto is_weak = [&](const auto& block) {
        return !block.log && block.policy.parity_shards() < losses;
      };
      if (const ProgramEntry& file = found.entries[place];
          file.bytes != bytes || std::ranges::any_of(file.stored.blocks, is_weak))
        program_.report(Oracle::kDurability,
                        fmt::format("after a conversion from {} to {}, {} is changed or too weak",
                                    before.text(), after.text(), place));
    }
    co_return co_await ignore_answer(client_.remove(top, true, true));
  }

  struct Growth {
    std::string directory;
    placement::Policy from;
    placement::Policy to;  // takes more space

    std::string file(uint64_t number) const { return fmt::format("{}/{}", directory, number); }
  };

  ProgramCall add_file(Growth growth, uint64_t number) {
    nodes::MemorySource source(make_bytes(kHinderedFileBytes, random_.next()));
    const nodes::PutOptions options{.policy = growth.from, .pack = false};
    co_return co_await ignore_answer(client_.put(growth.file(number), source, options));
  }

  Task<> keep_replacing_files(Growth growth) {
    for (uint64_t i = 0;; ++i) {
      co_await program_.env.sleep(150ms);
      if (co_await add_file(growth, i + kHinderedFiles))
        (void)co_await client_.remove(growth.file(i), false, true);
    }
  }

  Task<Result<std::string>> find_running(std::string path) {
    CO_TRY(all, co_await procedures::list_conversions(client_));
    if (std::ranges::count(all.conversions, path, &metadata::ListedConversion::path) == 0)
      co_return std::string();
    co_return "the conversion of " + path + " does not end beside a paused conversion";
  }

  ProgramCall check_unconverted(Growth growth, uint64_t files, std::string occasion) {
    CO_TRY(plan, co_await procedures::plan_conversion(client_, growth.directory, growth.to));
    if (plan.raw_bytes_after != files * placement::bytes_on_disks(kHinderedFileBytes, growth.to))
      program_.report(Oracle::kSpace,
                      fmt::format("{}, {} files of {} should be unconverted; {} bytes on disks are",
                                  occasion, files, growth.directory, plan.raw_bytes_before));
    co_return Result<void>();
  }

  // Other programs fill the disks to just above SPACE_LOW. Growth is refused, and waits if forced.
  ProgramCall start_without_room(Growth growth) {
    for (Host* host : program_.cluster.chunk()) {
      DiskImage& disk = host->disk_image();
      disk.add_foreign_bytes(disk.space().free_bytes - disk.capacity() / 100 * 9);
    }
    co_await program_.env.sleep(4s);
    auto fits = co_await procedures::check_conversion_fits(client_, growth.directory, growth.to);
    if (fits) program_.report(Oracle::kSpace, "a conversion is accepted without room to grow");
    if (fits || !fits.error().is(Code::kNoSpace)) co_return fits;
    CO_TRY_VOID(co_await procedures::convert_tree(client_, growth.directory));
    co_await program_.env.sleep(4s);
    co_return co_await check_unconverted(growth, kHinderedFiles, "on nearly full disks");
  }

  // Two directories of new files grow. One conversion stays paused until it is cancelled, or goes
  // to the trash. The other must end, also after a lack of space and beside a busy writer.
  ProgramCall hinder_conversions() {
    placement::Policy from, to;
    while (!placement::takes_more_space(to, from) || to.is_weaker_than(from))
      std::tie(from, to) = std::pair{program_.any_policy(), program_.any_policy()};
    const Growth paused{"/hindered/paused", from, to}, running{"/hindered/running", from, to};
    (void)co_await client_.remove("/hindered", true, true);  // of a failed attempt
    CO_TRY_VOID(co_await client_.set_trash(86'400));
    for (const Growth& growth : {paused, running}) {
      CO_TRY_VOID(co_await client_.make_directory(growth.directory, true, to));
      for (uint64_t i = 0; i < kHinderedFiles; ++i) CO_TRY_VOID(co_await add_file(growth, i));
    }
    CO_TRY_VOID(co_await procedures::convert_tree(client_, paused.directory, 0));
    const auto started = co_await (!program_.cluster.partitioned() && random_.chance(1, 2)
                                       ? start_without_room(running)
                                       : procedures::convert_tree(client_, running.directory));
    for (Host* host : program_.cluster.chunk()) host->disk_image().remove_foreign_bytes();
    CO_TRY_VOID(started);
    const bool is_busy = random_.chance(1, 2), cancels = random_.chance(1, 2);
    co_await nursery(program_.env, [&](Nursery& beside) {
      if (is_busy) beside.spawn(keep_replacing_files(running));
      return program_.demand(Oracle::kRedundancy, 90s,
                             [&] { return find_running(running.directory); });
    });
    if (!is_busy) CO_TRY_VOID(co_await check_unconverted(running, 0, "after a conversion"));
    if (cancels) CO_TRY_VOID(co_await procedures::cancel_conversion(client_, paused.directory));
    if (!cancels) CO_TRY_VOID(co_await client_.remove(paused.directory, true, false));
    co_await end_conversions();
    if (cancels) CO_TRY_VOID(co_await check_unconverted(paused, kHinderedFiles, "once cancelled"));
    ++program_.tally["conversion_trials"];
    co_return co_await ignore_answer(client_.remove("/hindered", true, true));
  }

  // No rewrite changes or weakens a removed file. Its time in the trash may be over.
  ProgramCall check_trash() {
    for (const std::string& path : tree_.below("/.trash")) {
      const ProgramEntry& promised = *tree_.find(path);
      ProgramTree found;
      if (!promised.is_file() || promised.was_linked) continue;
      const auto read = co_await program_.read(path, 0, found);
      if (!read && !read.error().is(Code::kNotFound)) co_return read;
      if (!read || !found.has_file(path)) continue;
      if (const std::string flaw = tree_.find_flaw(found, path); !flaw.empty())
        program_.report(Oracle::kDurability, flaw);
    }
    co_return Result<void>();
  }

  Task<> cancel(std::string path) {
    const Prediction prediction{"cancellation of the conversion of " + path, kPathConflicts};
    const CallEnd end =
        co_await program_.attempt(prediction, procedures::cancel_conversion(client_, path));
    if (tree_.has_directory(path) && (end == CallEnd::kDone || end == CallEnd::kRefused))
      tree_.entries[path].conversion =
          std::min(tree_.entries[path].conversion, Conversion::kEnding);
  }

  Task<Result<std::string>> find_conversion() {
    for (const std::string& path : tree_.below(program_.top))
      if (tree_.find(path)->conversion == Conversion::kPaused)
        co_await (random_.chance(1, 2) ? cancel(path) : convert(path, false));
    CO_TRY(left, co_await procedures::list_conversions(client_));
    if (left.conversions.empty() && left.blocks == 0) co_return std::string();
    co_return fmt::format("{} conversions of {} blocks do not end", left.conversions.size(),
                          left.blocks);
  }

  // A conversion waits for the upload of an interrupted put, whose lease lasts a minute.
  Task<> end_conversions() {
    co_await program_.demand(Oracle::kRedundancy, 90s, [this] { return find_conversion(); });
    co_await program_.await_calm();
    for (auto& [path, entry] : tree_.entries) entry.conversion = Conversion::kNone;
  }

  // The first changes cause background work. The later changes prefer the same paths, and come
  // while that work waits to commit.
  Task<> hold_up() {
    Cluster& cluster = program_.cluster;
    const Instant end = cluster.now() + 3s;
    if (!program_.is_alone && end > Instant(program_.run.scenario.faults_until)) co_return;
    const std::string_view point = program_.any_of(std::array{
        nodes::kRewriteHeldUp, nodes::kRewriteHeldUp, nodes::kProposalHeldUp, kFreeingHeldUp});
    const auto& hosts = point == nodes::kRewriteHeldUp ? cluster.chunk() : cluster.metadata();
    const auto count_met = [&] {
      uint64_t sum = 0;
      for (const Host* host : hosts) sum += host->hold_ups_met(point);
      return sum;
    };
    const uint64_t before = count_met();
    for (Host* host : hosts) host->hold_up(point, end);
    program_.calm_at = std::max(program_.calm_at, end + kHoldUpStep);
    co_await program_.make_changes();
    while (count_met() == before && cluster.now() < end - 500ms) co_await program_.env.sleep(50ms);
    if (count_met() == before) co_return;
    ++program_.tally["program_hold_ups"];
    co_await program_.make_changes();
  }

  // Gives up the trash, and the snapshots of exports, backups and restores, which rightly keep dead
  // bytes.
  ProgramCall release_space() {
    const auto emptied = co_await client_.remove("/.trash", true, true);
    if (!emptied && !emptied.error().is(Code::kNotFound)) co_return fail(emptied.error());
    tree_.remove("/.trash");
    CO_TRY(all, co_await nodes::list_tree_snapshots(client_));
    for (const metadata::TreeSnapshot& snapshot : all) {
      using enum metadata::SnapshotOrigin;
      if (snapshot.origin == kManual || snapshot.origin == kSchedule) continue;
      const auto deleted = co_await nodes::delete_tree_snapshot(client_, snapshot.number, true);
      // The leader deletes the snapshots of old exports by itself.
      if (!deleted && !(snapshot.origin == kExport && deleted.error().is(ErrorReason::kNoSnapshot)))
        co_return fail(deleted.error());
    }
    co_return Result<void>();
  }

  // Tells the trace what may keep bytes outside the program's tree.
  ProgramCall log_keepers(metadata::Counters counters, std::vector<metadata::TreeSnapshot> all) {
    CO_TRY(root, co_await client_.list("/", "", 100));
    std::string names;
    for (const metadata::ListEntry& entry : root.listing.entries) names += " /" + entry.name;
    for (const metadata::TreeSnapshot& snapshot : all)
      names += fmt::format(" {}@{}", snapshot.path, snapshot.name);
    program_.env.log().info("{} files, {} uploads, {} held bytes; in the root and in snapshots:{}",
                            counters.files, counters.uploads, counters.held_bytes, names);
    co_return Result<void>();
  }

  Task<Result<std::string>> find_waste(bool is_converted) {
    co_await program_.skip_time(21min);
    CO_TRY(status, co_await client_.cluster_status());
    if (status.counters.garbage_bytes + status.counters.append_blocks > 0)
      co_return fmt::format("{} bytes of garbage and {} append logs stay",
                            status.counters.garbage_bytes, status.counters.append_blocks);
    NeededSpace needed;
    CO_TRY_VOID(co_await program_.read(program_.top, 0, needed.trees[0], false));
    CO_TRY(all, co_await nodes::list_tree_snapshots(client_));
    for (const metadata::TreeSnapshot& snapshot : all)
      CO_TRY_VOID(co_await program_.read(std::max(snapshot.path, program_.top), snapshot.number,
                                         needed.trees[snapshot.number], false));
    // Files outside the program's tree are not counted, but may share its blocks.
    if (std::ranges::count(all, "/", &metadata::TreeSnapshot::path) > 0 ||
        co_await client_.attributes("/locked"))
      co_return std::string();
    ++program_.tally["snapshot_sizes"];
    CO_TRY(listed, co_await nodes::exclusive_snapshot_bytes(client_));

    const std::string waste = needed.find_waste(status.counters.block_bytes, listed);
    if (!waste.empty()) CO_TRY_VOID(co_await log_keepers(status.counters, all));
    if (!is_converted) before_conversion_ = needed;
    co_return waste.empty() && is_converted ? needed.find_unconverted(before_conversion_) : waste;
  }

  Program& program_;
  nodes::Client& client_ = program_.client;
  ProgramTree& tree_ = program_.tree;
  Random& random_ = program_.random;
  NeededSpace before_conversion_;
  uint64_t whole_conversions_ = 0;
  bool has_audited_ = false;
};

}  // namespace

std::unique_ptr<StepFamily> rewriter_steps(Program& program) {
  return std::make_unique<RewriterSteps>(program);
}

}  // namespace dogfs::sim
