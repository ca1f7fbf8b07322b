#include "nodes/metadata/raft/log_scrubber.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "core/wal/scrub.h"
#include "nodes/metadata/raft/damage_history.h"
#include "nodes/server/data_directory.h"

namespace dogfs::nodes {
namespace {

// The pause between passes keeps the mean rate of reading below this, up to the longest pause.
constexpr uint64_t kLogScrubBytesPerSecond = 256 * limits::kKiB;
constexpr Duration kLogScrubPauseMax = 24h;
constexpr Duration kLookAtLogRepairEvery = 100ms;
// Rewriting a log copies its entries in memory, so a longer log gets a snapshot first.
constexpr uint64_t kRewrittenLogBytes = limits::kMiB;

}  // namespace

Task<> LogScrubber::run(Duration pause_min) {
  for (Duration pause = pause_min;;) {
    co_await env_.sleep(pause);
    if (!groups_.root().started()) continue;
    const bool was_damaged = damage_.unrepaired;
    pass_ = {};
    co_await check_identity();
    for (RaftHost* host : groups_.hosts()) co_await check_snapshot(*host);
    co_await check_log();
    ++passes_;
    if (pass_.found_damage || pass_.skipped_files) {
      // The next pass verifies the repair. Only the first attempt is verified at once.
      pause = pass_.found_damage && !was_damaged ? kLookAtLogRepairEvery : pause_min;
      continue;
    }
    if (std::exchange(damage_.unrepaired, false)) env_.log().info("the damage is repaired");
    const Duration earned = std::chrono::seconds(pass_.bytes / kLogScrubBytesPerSecond);
    pause = std::max(pause_min, std::min(earned, kLogScrubPauseMax));
  }
}

// Other errors, such as a lack of descriptors, say nothing about the file.
Task<bool> LogScrubber::report_if_damage(Error error) {
  if (!error.is(Code::kCorrupt) && !error.is(Code::kNotFound)) {
    pass_.skipped_files = true;
    co_return false;
  }
  pass_.found_damage = true;
  env_.log().error("the scrub found damage, and repairs it from memory: {}", error);
  if (!std::exchange(damage_.unrepaired, true))
    co_await record_damage(env_, damage_, error.message);
  co_return true;
}

// A missing identity means that the directory was emptied, and the RaftServer stops.
Task<> LogScrubber::check_identity() {
  const auto read = co_await verify_identity(env_);
  if (read || read.error().is(Code::kNotFound)) co_return;
  if (!co_await report_if_damage(read.error().in("identity"))) co_return;
  const raft::Member self = groups_.root().core().self();
  const auto written =
      co_await write_identity(env_, {log_.options().cluster, self.node, self.store});
  if (!written) env_.log().warning("the identity could not be replaced: {}", written.error());
}

Task<> LogScrubber::check_snapshot(RaftHost& host) {
  const LogIndex index = host.core().log().snapshot().last.index;
  if (!index) co_return;
  const auto read = co_await wal::scrub_snapshot(env_, host.snapshot_place(), index);
  pass_.bytes += read.value_or(0);
  if (read || index != host.core().log().snapshot().last.index) co_return;
  if (!co_await report_if_damage(read.error()) || log_.is_short_of_space()) co_return;
  host.replace_snapshot();
  co_await await_snapshot(host);
}

Task<> LogScrubber::await_snapshot(RaftHost& host) {
  const LogIndex before = host.core().log().snapshot().last.index;
  while (host.owes_snapshot() && !host.state().unconfirmed_split() &&
         host.core().log().snapshot().last.index == before)
    co_await env_.sleep(kLookAtLogRepairEvery);
}

Task<> LogScrubber::check_log() {
  const std::deque<wal::Segment> segments = log_.stored();
  for (const wal::Segment& segment : segments) {
    const auto read = co_await wal::scrub_segment(env_, log_.options(), segment);
    pass_.bytes += read.value_or(0);
    if (read || log_.is_released(segment.sequence)) continue;
    if (co_await report_if_damage(read.error())) co_return co_await replace_log();
  }
  if (!log_.has_extent()) co_return;
  const wal::Options& options = log_.options();
  const wal::ExtentPlace place{options.directory, options.cluster, options.store};
  // The first read may meet a slot that is being written.
  auto read = co_await wal::Extent::verify(env_, place);
  if (!read) read = co_await wal::Extent::verify(env_, place);
  if (read) co_return;
  if (co_await report_if_damage(read.error())) co_await replace_log();
}

// Every group writes its live records into a new segment, and the older segments are deleted.
// The reserve of a full disk is kept for votes and removals.
Task<> LogScrubber::replace_log() {
  if (log_.is_short_of_space()) co_return;
  for (RaftHost* host : groups_.hosts()) {
    host->shorten_log(kRewrittenLogBytes);
    co_await await_snapshot(*host);
  }
  const uint64_t newest = log_.stored().back().sequence;
  log_.roll_over();
  groups_.root().rewrite_log();
  while (log_.stored().front().sequence <= newest && !log_.is_short_of_space()) {
    for (const GroupId holder : log_.holders_of_oldest()) groups_.find(holder)->rewrite_log();
    co_await env_.sleep(kLookAtLogRepairEvery);
  }
}

void LogScrubber::describe(Metrics& metrics) const {
  metrics.add("dogfs_metadata_scrub_passes_total", "Passes over the log and the Raft snapshots.",
              passes_);
  metrics.add("dogfs_metadata_damage_found_total",
              "How often damage was found in this data directory.", damage_.found);
  metrics.add("dogfs_metadata_damaged", "1 while damage awaits its repair.", damage_.unrepaired);
}

}  // namespace dogfs::nodes
