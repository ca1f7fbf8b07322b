// GeneratedPrograms: the course of a program, its crashes and its final checks.

#include "sim/run/workloads/mounts/generated_programs.h"

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include <fmt/ranges.h>

#include "core/namespace/api/posix/directory_leases.h"
#include "nodes/mount/translation/escaped_names.h"
#include "nodes/transport/session.h"

namespace dogfs::sim::posix {
namespace {

// A writer also waits for the leases of a crashed worker. Leases would hide the other caches.
GeneratedPrograms::Setting with_drawn_options(GeneratedPrograms::Setting setting, Random& random) {
  setting.mount.leases = setting.mount.leases && random.chance(2, 3);
  setting.mount.timeout += metadata::kDirectoryLeaseSilence;
  setting.mount.first_page_entries = random.between(1, 5);
  mount::tune_client(setting.mount, setting.client);
  return setting;
}

std::string without_stray_bytes(std::string text) {
  std::ranges::replace(text, '\xe9', '?');
  return text;
}

}  // namespace

GeneratedPrograms::GeneratedPrograms(Env& env, nodes::Client& client, MountRecord& record,
                                     Setting setting)
    : env_(env),
      client_(client),
      record_(record),
      setting_(with_drawn_options(std::move(setting), env.random())),
      random_(env.random().fork("generated programs")),
      traits_{.maps_direct_files = random_.chance(1, 2),
              .hides_calls = random_.chance(1, 5),
              .prunes = random_.chance(2, 3),
              .own_client = setting_.client},
      first_(env, client, setting_.mount, traits_),
      second_(env, client, setting_.mount) {
  first_.set_user(kStranger, SimulatedAccounts::kUserId);
  second_.set_user(kStranger, SimulatedAccounts::kUserId);
}

// An append that fails may have stored its first part.
bool GeneratedPrograms::File::allows(const std::string& seen) const {
  return seen == bytes || seen == attempted ||
         (attempted && seen.starts_with(bytes) && attempted->starts_with(seen));
}

// The programs set only times in the first second of 1970.
bool GeneratedPrograms::File::allows(const mount::Stat& seen) const {
  const auto agrees = [](const auto& known, auto shown) { return !known || *known == shown; };
  return agrees(attributes.mode, seen.mode) && agrees(attributes.uid, seen.uid) &&
         agrees(attributes.gid, seen.gid) && agrees(attributes.accessed, seen.accessed) &&
         agrees(attributes.modified, seen.modified) && seen.inode == inode &&
         (has_new_time ? std::min(seen.modified, seen.changed) : seen.changed).seconds() > 0;
}

Descriptor GeneratedPrograms::OpenFile::in_child() const {
  Descriptor inherited = descriptor;
  inherited.process = kStranger + descriptor.opened.handle;
  return inherited;
}

Task<> GeneratedPrograms::run() {
  std::ignore = co_await first_.serve([this] { return mount_second(); });
}

Task<> GeneratedPrograms::mount_second() {
  while (!setting_.is_over() && !co_await second_.serve([this] { return run_programs(); }))
    co_await env_.sleep(1s);
}

Task<> GeneratedPrograms::run_programs() {
  constexpr std::array kPlaces{kPlainBucket, kEncryptedBucket, kVersionedBucket};
  for (; !setting_.is_over(); co_await env_.sleep(random_.between(1, 500) * 1ms)) {
    program_ = Program();
    program_.place = {std::string(any_of(kPlaces, random_)),
                      fmt::format("generated-{}", record_.next_number())};
    program_.began = record_.now();
    program_.paths = {"d/a", random_.chance(1, 2) ? "b" : "b\xe9", "c", "d/e"};
    program_.paths.resize(random_.between(1, program_.paths.size()));
    const auto outcome = co_await run_calls();
    co_await conclude(outcome);
    co_await check_evictions();
  }
}

SystemCall<> GeneratedPrograms::run_calls() {
  const std::string path = program_.place.path().substr(1);
  step_ = {.side = random_.below(2), .path = {}, .began = record_.now()};
  CO_TRY_VOID(co_await kernel().make_directory(kernel().root(), path, 0));
  CO_TRY_VOID(co_await kernel().make_directory(kernel().root(), path + "/d", 0));
  for (size_t side = 0; side < 2; ++side) {
    CO_TRY(directory, co_await kernel(side).look_up(kernel(side).root(), path));
    program_.tops.at(side) = directory;
  }
  Random plan(random_.next());
  const bool uses_both = plan.chance(3, 5);
  const bool rests = plan.chance(1, 4);
  program_.crashes = plan.chance(1, 3);
  program_.counts_versions = is_versioned() && !uses_both && !program_.crashes;
  const std::vector<const CallKind*> kinds = draw_kinds();
  std::vector<const CallKind*> observers = kinds;
  std::erase_if(observers, [&](const CallKind* kind) { return !uses_both || !kind->observes; });
  std::vector<DrawnCall> calls;
  for (uint64_t left = plan.between(20, 80); left > 0 && !setting_.is_over(); --left) {
    // Repeated calls meet the caches of the earlier call, or make the two mounts compete.
    DrawnCall call{any_of(kinds, plan), plan.next()};
    if (calls.size() > 2 && plan.chance(1, 3)) call = calls[calls.size() - plan.between(1, 3)];
    calls.push_back(call);
    if (rests && plan.chance(1, 8)) co_await env_.sleep(plan.between(1, 1200) * 1ms);
    if (plan.chance(1, 30)) kernel().shrink();
    random_ = Random(call.seed);
    step_ = {.side = uses_both ? plan.below(2) : 0, .path = any_of(program_.paths, random_)};
    const Needs needs = call.kind->needs;
    if (!draw_subjects(needs) || (program_.counts_versions && needs == Needs::kNames)) continue;
    const bool shows_in_lookups = needs == Needs::kNames || needs == Needs::kFile;
    if (!observers.empty() && !call.kind->observes && plan.chance(1, shows_in_lookups ? 2 : 12))
      CO_TRY_VOID(co_await run_observed(call.kind, any_of(observers, plan)));
    else if (needs >= Needs::kFile && plan.chance(1, 4))
      CO_TRY_VOID(co_await run_series(call.kind, any_of(kinds, plan)));
    else
      CO_TRY_VOID(co_await run_call(call.kind));
  }
  co_return mount::ErrnoResult<>();
}

// Calls of two kinds follow each other on one descriptor. They meet in one batch, or while earlier
// batches are being committed. The file is then read back at once.
SystemCall<> GeneratedPrograms::run_series(const CallKind* kind, const CallKind* other) {
  const Step drawn = step_;
  const mount::OpenMode mode = drawn.open->mode;
  if (other->needs != Needs::kFile && (other->needs != Needs::kWriter || !mode.writes))
    other = kind;
  const bool commits = random_.chance(1, 2);
  for (uint64_t left = random_.between(2, 4); left > 0; --left) {
    CO_TRY_VOID(co_await run_call(random_.chance(2, 3) ? kind : other));
    if (step_.crashes) co_return mount::ErrnoResult<>();
    step_ = drawn;
    if (!commits || random_.chance(1, 3)) continue;
    program_.calls += ", a child closes it";
    co_await kernel().flush_in_background(drawn.open->descriptor);
  }
  program_.calls += "; read back";
  step_.began = record_.now();
  CO_TRY_VOID(co_await take_turn(Needs::kFile));
  CO_TRY_VOID(co_await stat());
  if (mode.reads) CO_TRY_VOID(co_await read());
  co_return mount::ErrnoResult<>();
}

SystemCall<> GeneratedPrograms::observe(const CallKind* kind, size_t side, std::string path) {
  step_ = {.side = side, .path = std::move(path)};
  draw_subjects(kind->needs);
  return run_call(kind);
}

// The other mount fills its caches before the call, and both mounts look again after it.
SystemCall<> GeneratedPrograms::run_observed(const CallKind* kind, const CallKind* observer) {
  const Step drawn = step_;
  CO_TRY_VOID(co_await observe(observer, 1 - drawn.side, drawn.path));
  if (step_.crashes) co_return mount::ErrnoResult<>();  // the drawn descriptor may be closed
  step_ = drawn;
  CO_TRY_VOID(co_await run_call(kind));
  CO_TRY_VOID(co_await observe(observer, drawn.side, drawn.path));
  co_return co_await observe(observer, 1 - drawn.side, drawn.path);
}

SystemCall<> GeneratedPrograms::run_call(const CallKind* kind) {
  ++record_.tally["mount_generated_calls"];
  program_.calls += fmt::format("; {} {} {}", step_.side + 1, kind->name, step_.path);
  step_.began = record_.now();
  CO_TRY_VOID(co_await take_turn(kind->needs));
  const bool is_dirty = step_.file != nullptr && step_.file->dirty_side == step_.side;
  const bool commits = is_dirty && (kind->run == &GeneratedPrograms::close_file ||
                                    kind->run == &GeneratedPrograms::sync);
  if (program_.crashes && step_.side == 0) {
    // Only a crash under a lock loses writes.
    const bool locks = kind->needs == Needs::kWriter && random_.chance(1, 10);
    if (locks) CO_TRY_VOID(co_await lock());
    step_.crashes = locks || random_.chance(commits ? 20 : is_dirty ? 4 : 1, 60);
  }
  const bool unlocks = kind->needs == Needs::kDescriptor && step_.open->has_locks();
  if (step_.crashes) co_return co_await crash_during((this->*kind->run)());
  CO_TRY_VOID(co_await (this->*kind->run)());
  if (const Duration taken = record_.now() - step_.began; commits && taken > 100us && taken < 1s)
    commit_time_ = taken;
  // The file's other descriptors probe the locks that are left.
  const Step ended = step_;
  for (OpenFile& rival : program_.open) {
    if (!unlocks || rival.file != ended.file || &rival == ended.open) continue;
    step_ = {rival.side, ended.path, &rival, rival.file, record_.now()};
    program_.calls += fmt::format("; {} lock", rival.side + 1);
    CO_TRY_VOID(co_await lock());
  }
  // Drawn calls alone meet few commits of fresh bytes.
  if (program_.crashes && step_.side == 0 && kind->run == &GeneratedPrograms::write &&
      random_.chance(1, 3)) {
    program_.calls += ", fsync";
    step_.crashes = true;
    co_return co_await crash_during(sync());
  }
  co_return mount::ErrnoResult<>();
}

bool GeneratedPrograms::draw_subjects(Needs needs) {
  if (needs <= Needs::kPath) {
    if (program_.names.contains(step_.path)) step_.file = program_.names.at(step_.path);
    return true;
  }
  std::vector<OpenFile*> fit;
  for (OpenFile& open : program_.open) {
    const bool is_orphan = name_of(open.file).empty();
    program_.has_orphans |= is_orphan;
    if ((needs != Needs::kReader || open.mode.reads) &&
        (needs != Needs::kWriter || open.mode.writes) &&
        (needs == Needs::kDescriptor || !is_orphan || open.file->is_current.at(open.side)))
      fit.push_back(&open);
  }
  if (fit.empty()) return false;
  OpenFile* open = any_of(fit, random_);
  step_ = {open->side, name_of(open->file), open, open->file};
  return true;
}

// By the rule of close-to-open, the other mount syncs its changes, and this mount opens the file.
SystemCall<> GeneratedPrograms::take_turn(Needs needs) {
  File* file = step_.file;
  if (file == nullptr || needs == Needs::kNames || needs == Needs::kDescriptor)
    co_return mount::ErrnoResult<>();
  if (file->dirty_side == 1 - step_.side) CO_TRY_VOID(co_await visit(1 - step_.side, file, true));
  if (needs == Needs::kPath || file->is_current.at(step_.side)) co_return mount::ErrnoResult<>();
  CO_TRY(seen, co_await visit(step_.side, file, false));
  co_return expect(seen == file->bytes, "an open misses the other mount's confirmed change");
}

// Most crashes come within the time of a commit, and some after the mount's timers.
SystemCall<> GeneratedPrograms::crash_during(SystemCall<> call) {
  const uint64_t longest = random_.chance(4, 5) ? static_cast<uint64_t>(commit_time_.count())
                                                : uint64_t{1} << random_.between(20, 31);
  if (setting_.mount.leases) record_.on_crash();
  const auto outcome =
      co_await first_.crash_during(std::move(call), Duration(random_.below(longest)));
  const bool is_cut = !outcome && outcome.error() == ECONNABORTED;
  program_.calls += is_cut ? ", cut by a crash" : ", then a crash";
  ++record_.tally[is_cut ? "mount_crashes_in_calls" : "mount_crashes_between_calls"];
  program_.has_crashed_locker = may_hold_locks_;
  if (!outcome && !is_cut) co_return outcome;
  if (may_hold_locks_ || program_.is_uncertain) co_return std::unexpected(ECANCELED);
  for (auto open = program_.open.begin(); open != program_.open.end();) {
    open->whole_vectors_left = 0;
    const bool ends = open->is_closing || name_of(open->file).empty();
    if (ends && !co_await kernel(open->side).close(open->descriptor))
      open->file->has_failed_call = true;
    open = ends ? program_.open.erase(open) : std::next(open);
  }
  for (const auto& [path, node] : program_.bound)
    CO_TRY_VOID(co_await first_.file_system().stat(node->number));
  File* file = step_.file;
  if (file == nullptr || !file->attempted || name_of(file).empty())
    co_return mount::ErrnoResult<>();
  CO_TRY(seen, co_await visit(0, file, false));
  CO_TRY_VOID(expect(file->allows(seen), "a read after a crash misses an accepted write"));
  file->bytes = std::move(seen);
  file->attempted.reset();
  co_return mount::ErrnoResult<>();
}

Task<> GeneratedPrograms::conclude(mount::ErrnoResult<> outcome) {
  std::vector<int> errors;
  const auto note = [&](const mount::ErrnoResult<>& result) {
    if (!result && result.error() != ECANCELED) errors.push_back(result.error());
    if (!result && result.error() == ENOSPC) program_.was_full = true;
  };
  note(outcome);
  for (const OpenFile& open : program_.open) program_.has_orphans |= name_of(open.file).empty();
  if (program_.is_uncertain) program_.names.clear();
  for (const auto& [path, file] : program_.names)
    if (file->dirty_side && !file->has_failed_call && !file->has_failed_sync)
      if (const auto seen = co_await visit(*file->dirty_side, file, false))
        std::ignore = expect(file->allows(*seen), path + " silently lacks an accepted write");
  while (!program_.open.empty()) {
    OpenFile& open = program_.open.front();
    step_ = {open.side, {}, &open, open.file};
    const bool may_fail = program_.has_crashed_locker || (program_.is_uncertain && errors.empty());
    if (const auto closed = co_await close_file(); !may_fail) note(closed);
  }
  const Instant closed = record_.now();
  co_await first_.await_releases();
  co_await second_.await_releases();
  for (const auto& [path, file] : program_.names) note(co_await check_stored(file));
  if (outcome && errors.empty() && program_.counts_versions) co_await check_versions();

  const bool must_wait = setting_.mount.hard && !may_hold_locks_ && !program_.has_orphans &&
                         record_.now() < Instant(setting_.scenario->cluster.session_silence);
  if (must_wait) ++record_.tally["mount_hard_programs"];
  for (const int error : errors) {
    std::ignore =
        expect(!must_wait || program_.was_full, fmt::format("a hard mount gave errno {}", error));
    record_.check_program_outcome(
        program_.place.path() + without_stray_bytes(program_.calls), program_.began,
        std::unexpected(error == EIO && program_.was_full ? ENOSPC : error));
  }
  if (errors.empty() && record_.now() - closed < kJudgedWithin) may_hold_locks_ = false;
}

// Only a full cluster or a lost lock may lose accepted bytes, and an fsync must then have failed.
SystemCall<> GeneratedPrograms::check_stored(File* file) {
  const size_t writer = file->dirty_side.value_or(file->is_current[0] ? 0 : 1);
  for (int failures = 0; file->dirty_side;) {
    const auto synced = co_await visit(writer, file, true);
    if (synced || ++failures == 1) continue;
    if (setting_.is_over()) co_return std::unexpected(synced.error());
    co_await env_.sleep(1s);
  }
  CO_TRY(stored, co_await visit(1 - writer, file, false));
  ++record_.tally["mount_diaries"];
  if (stored == file->bytes && !file->has_failed_sync && !file->has_failed_call) {
    step_ = {.side = 1 - writer, .path = name_of(file), .file = file, .began = record_.now()};
    CO_TRY(node, co_await kernel().look_up(top(), step_.path));
    CO_TRY(seen, co_await kernel().stat(node));
    CO_TRY_VOID(expect(file->allows(seen), step_.path + " is stored with other attributes"));
    if (!file->xattrs.empty()) CO_TRY_VOID(co_await check_xattrs(node));
  }
  if (file->allows(stored)) co_return mount::ErrnoResult<>();
  if (program_.has_crashed_locker) ++record_.tally["mount_writes_lost_in_crashes"];
  CO_TRY_VOID(
      expect(file->has_failed_sync, name_of(file) + " has other bytes, and no fsync has failed"));
  co_return expect(program_.was_full || may_hold_locks_,
                   name_of(file) + " has lost accepted bytes");
}

// The cluster may end the version of a stalled writer, so a slow program is not judged.
Task<> GeneratedPrograms::check_versions() {
  if (record_.now() - program_.began > setting_.scenario->cluster.claim_silence / 2) co_return;
  nodes::Session session = nodes::Session::for_nobody(client_.put_parts().session);
  for (const auto& [path, file] : program_.names) {
    const metadata::ObjectsQuery query{
        {program_.place.bucket},
        {.prefix = program_.place.name + '/' + mount::stored_name(path)},
        true};
    const auto listed = co_await session.query_for<metadata::KeyListing>(query);
    if (!listed) co_return;
    std::vector<uint64_t> kept;
    for (const auto& version : listed->value.objects) kept.insert(kept.begin(), version.length);
    ++record_.tally["mount_saves_counted"];
    std::ignore = expect(kept == file->versions,
                         fmt::format("{} was saved with {} bytes, and has versions of {}", path,
                                     file->versions, kept));
  }
}

SystemCall<std::string> GeneratedPrograms::visit(size_t side, File* file, bool syncs) {
  Kernel& own = kernel(side);
  CO_TRY(opened, co_await own.open(program_.tops.at(side), name_of(file), {0, {.reads = true}}));
  file->is_current.at(side) = true;
  mount::ErrnoResult<std::string> seen;
  if (!syncs) {
    seen = co_await own.read(opened, 0, UINT32_MAX);
  } else if (const auto synced = co_await own.sync(opened)) {
    file->dirty_side.reset();
  } else {
    seen = std::unexpected(synced.error());
    file->has_failed_sync = true;
    program_.was_full |= synced.error() == ENOSPC;
  }
  CO_TRY_VOID(co_await own.close(opened));
  co_return seen;
}

std::string GeneratedPrograms::name_of(const File* file) const {
  for (const auto& [path, named] : program_.names)
    if (named == file) return path;
  return {};
}

mount::ErrnoResult<> GeneratedPrograms::expect(bool holds, std::string_view fault) {
  if (holds) return {};
  record_.violations.add(Oracle::kPosixModel, "{}: in {}, from {} on{}",
                         without_stray_bytes(std::string(fault)), program_.place.path(),
                         in_seconds(program_.began), without_stray_bytes(program_.calls));
  program_.is_uncertain = true;
  return std::unexpected(ECANCELED);
}

}  // namespace dogfs::sim::posix
