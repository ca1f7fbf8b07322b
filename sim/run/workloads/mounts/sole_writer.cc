#include "sim/run/workloads/mounts/sole_writer.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/ranges.h>

#include "nodes/client/memory_stream.h"
#include "nodes/transport/session.h"

namespace dogfs::sim::posix {
namespace {

class SoleWriter {
 public:
  SoleWriter(Env& env, nodes::Client& client, Kernel& kernel, const Scenario& scenario,
             MountRecord& record, std::function<bool()> is_over)
      : env_(env),
        client_(client),
        kernel_(kernel),
        scenario_(scenario),
        record_(record),
        is_over_(std::move(is_over)),
        random_(env.random().fork("sole writer")) {}

  Task<> run() {
    for (; !is_over_(); co_await rest(2s)) {
      const uint64_t drawn = random_.below(6);
      const std::array buckets{kPlainBucket, kEncryptedBucket, kVersionedBucket};
      place_ = {std::string(drawn == 0 ? kVersionedBucket : any_of(buckets, random_)),
                fmt::format("sole-{}-file", record_.next_number())};
      began_ = record_.now();
      has_crashed_ = was_full_ = false;
      note(co_await (drawn == 0 ? save_twice() : drawn == 1 ? map_into_hole() : keep_diary()));
      if (scenario_.mounts.hard) ++record_.tally["mount_hard_programs"];
    }
  }

 private:
  static constexpr uint64_t kPage = 4 << 10;

  Task<> rest(Duration most) {
    return env_.sleep(Duration(random_.below(static_cast<uint64_t>(most.count()))));
  }

  void report_problem(std::string_view fault) {
    record_.violations.add(Oracle::kPosixModel, "{}, written by one process from {} on, {}",
                           place_.path(), in_seconds(began_), fault);
  }

  // Checks a result. A hard mount may fail only if space ran out, or its session may have ended.
  bool note(const mount::ErrnoResult<>& outcome) {
    if (outcome) return true;
    was_full_ = was_full_ || outcome.error() == ENOSPC;
    if (scenario_.mounts.hard && !was_full_ &&
        record_.now() < Instant(scenario_.cluster.session_silence))
      report_problem(fmt::format("gave errno {} on a hard mount", outcome.error()));
    record_.check_program_outcome("writing " + place_.path(), began_, outcome);
    return false;
  }

  SystemCall<Descriptor> open(mount::OpenMode mode) {
    CO_TRY(bucket, co_await kernel_.look_up(kernel_.root(), place_.bucket));
    co_return co_await kernel_.open(bucket, place_.name, {1, mode, true});
  }

  SystemCall<> with_file(mount::OpenMode mode, std::function<SystemCall<>(Descriptor)> work) {
    CO_TRY(file, co_await open(mode));
    const auto worked = co_await work(file);
    const auto closed = co_await kernel_.close(file);
    co_return worked ? closed : worked;
  }

  // Imitates a service that never calls fsync, and a checkpointer that syncs another descriptor.
  SystemCall<> keep_diary() {
    const bool appends = random_.chance(2, 3);
    CO_TRY(file,
           co_await open({.reads = random_.chance(1, 2), .writes = true, .appends = appends}));
    std::string accepted;
    note(co_await with_file({.reads = true}, [&](Descriptor follower) {
      return write_entries(file, std::move(follower), &accepted);
    }));
    has_crashed_ = random_.chance(1, 3);
    if (has_crashed_) co_await kernel_.restart_worker();
    if (const auto closed = co_await kernel_.close(file); !has_crashed_) note(closed);

    uint64_t failed_syncs = 0;
    for (;; co_await rest(1s)) {
      const auto synced =
          co_await with_file({.reads = true, .writes = true},
                             [this](Descriptor other) { return kernel_.sync(std::move(other)); });
      if (synced) break;
      if (++failed_syncs > 1 || !has_crashed_) note(synced);
      if (failed_syncs > 1 && is_over_()) co_return mount::ErrnoResult<>();
    }
    nodes::MemorySink stored;
    if (co_await client_.get(place_.path(), stored, {}))
      check_diary(accepted, stored.bytes, failed_syncs);
    co_return mount::ErrnoResult<>();
  }

  SystemCall<> write_entries(Descriptor file, Descriptor follower, std::string* accepted) {
    for (uint64_t entries = random_.between(2, 16); entries > 0; --entries) {
      co_await rest(500ms);
      const Buffer entry = record_.new_bytes(place_, random_.between(16, 1500));
      const auto written = co_await kernel_.write(file, accepted->size(), entry);
      CO_TRY_VOID(written);
      *accepted += entry.text();
      if (!random_.chance(1, 4)) continue;
      CO_TRY(seen, co_await (random_.chance(1, 2) ? kernel_.send_file(follower, 0, accepted->size())
                                                  : kernel_.read(follower, 0, accepted->size())));
      ++record_.tally["mount_diaries_followed"];
      if (seen == *accepted) continue;
      // Only a full cluster may lose the bytes. This flush then fails, and skips the report.
      CO_TRY_VOID(co_await kernel_.flush(file));
      report_problem("shows a reader other bytes than were written");
    }
    co_return mount::ErrnoResult<>();
  }

  void check_diary(const std::string& accepted, const std::string& stored, uint64_t failed_syncs) {
    ++record_.tally["mount_diaries"];
    if (stored == accepted) return;
    const std::string loss = fmt::format("differs from the {} bytes that were accepted, and has {}",
                                         accepted.size(), stored.size());
    if (has_crashed_) ++record_.tally["mount_writes_lost_in_crashes"];
    if (failed_syncs == 0) report_problem(loss + ", and fsync has not failed");
    const bool may_be_full =
        std::ranges::count(scenario_.faults, FaultKind::kDiskFull, &Fault::kind) > 0;
    if (!has_crashed_ && !(was_full_ && may_be_full))
      report_problem(loss + ", although its mount has lived");
  }

  SystemCall<> map_into_hole() {
    return with_file({.reads = true, .writes = true, .appends = random_.chance(1, 2)},
                     [this](Descriptor file) { return map_and_seek(std::move(file)); });
  }

  SystemCall<> map_and_seek(Descriptor file) {
    const uint64_t page = kPage * random_.between(1, 30);
    CO_TRY_VOID(co_await kernel_.set_stat(file.node, {.length = 32 * kPage}, file.opened.handle));
    CO_TRY_VOID(co_await kernel_.write_mapped(file, page + random_.below(kPage), "x"));
    const auto data = co_await kernel_.seek(file, random_.below(page), true);
    if (!data && data.error() != ENXIO) co_return std::unexpected(data.error());
    CO_TRY(hole, co_await kernel_.seek(file, page, false));
    CO_TRY_VOID(co_await kernel_.sync(file));
    ++record_.tally["mount_mapped_writes"];
    if (data != page || hole != page + kPage)
      report_problem(fmt::format("has one mapped page at {}, which lseek does not find", page));
    co_return mount::ErrnoResult<>();
  }

  // Imitates a shell redirection, which closes the opened descriptor and writes to a duplicate.
  SystemCall<> redirect(Descriptor file, uint64_t length) {
    CO_TRY_VOID(co_await kernel_.flush(file));
    co_return co_await kernel_.write(file, 0, record_.new_bytes(place_, length));
  }

  SystemCall<> save_twice() {
    const std::vector<uint64_t> saved{random_.between(1, 9000), random_.between(1, 9000)};
    for (const uint64_t length : saved)
      CO_TRY_VOID(co_await with_file({.writes = true, .truncates = true}, [&](Descriptor file) {
        return redirect(std::move(file), length);
      }));
    // Skips the check after slow saves: the cluster may have ended the version of a stalled writer.
    if (record_.now() - began_ > scenario_.cluster.claim_silence / 2)
      co_return mount::ErrnoResult<>();
    const metadata::ObjectsQuery query{{place_.bucket}, {.prefix = place_.name}, true};
    nodes::Session session = nodes::Session::for_nobody(client_.put_parts().session);
    const auto listed = co_await session.query_for<metadata::KeyListing>(query);
    if (!listed) co_return mount::ErrnoResult<>();
    std::vector<uint64_t> kept;
    for (const auto& version : listed->value.objects) kept.insert(kept.begin(), version.length);
    ++record_.tally["mount_saves_counted"];
    if (kept != saved)
      report_problem(fmt::format("was saved with {} bytes, and has versions of {}", saved, kept));
    co_return mount::ErrnoResult<>();
  }

  Env& env_;
  nodes::Client& client_;
  Kernel& kernel_;
  const Scenario& scenario_;
  MountRecord& record_;
  const std::function<bool()> is_over_;
  Random random_;
  // The state of the program that is currently running.
  TestPath place_;
  Instant began_;
  bool has_crashed_ = false;
  bool was_full_ = false;
};

}  // namespace

Task<> run_sole_writer(Env& env, nodes::Client& client, mount::MountOptions options,
                       const Scenario* scenario, MountRecord& record,
                       std::function<bool()> is_over) {
  Kernel kernel(env, client, std::move(options), {.maps_direct_files = env.random().chance(1, 2)});
  SoleWriter writer(env, client, kernel, *scenario, record, is_over);
  while (!is_over() && !co_await kernel.serve([&writer] { return writer.run(); }))
    co_await env.sleep(1s);
}

}  // namespace dogfs::sim::posix
