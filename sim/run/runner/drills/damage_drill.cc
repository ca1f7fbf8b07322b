// Tests metadata servers whose logs and Raft snapshots all rot (drill.h).
#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/runner/drills/recovery_step.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

constexpr Duration kDrilledScrubPause = 2s;
constexpr Duration kDamageReportedWithin = 15s;
constexpr size_t kLoggedFileBytes = 1500;
// A recovery only reads at first, so the power fails later.
constexpr uint64_t kMergeEventsMin = 400;
constexpr uint64_t kMergeEventsMax = 1200;
// These first bytes of the identity and of the log's extent are all covered by their checksums.
constexpr uint64_t kSmallFileCheckedBytes = 24;

ClusterShape generate_damage_shape(Random& random, bool secure) {
  ClusterShape shape = generate_drill_shape(random, secure);
  shape.metadata = random.chance(1, 5) ? 1 : 3;
  shape.inline_bytes = limits::kInlineBytesDefault;
  if (random.chance(1, 2)) shape.snapshot_after_bytes = 4 * kLoggedFileBytes;
  return shape;
}

void scrub_often(nodes::MetadataNodeOptions& options) {
  options.raft.scrub_pause = kDrilledScrubPause;
  options.raft.segment_bytes = 48 * limits::kKiB;  // just above the record of a rewritten log
  options.memory_limit_bytes = uint64_t{1} << 40;  // with a limit, a leader polls its members
}

class DamageDrill {
 public:
  DamageDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("damage drill")),
        fixture_(seed, generate_damage_shape(random_, secure), options, {.metadata = scrub_often}),
        servers_(fixture_.cluster().metadata()) {}

  RunResult run() {
    if (!fixture_.start(3s) ||
        !step(Oracle::kLiveness, "may split the metadata", &DamageDrill::split) ||
        !rot_while_running())
      return fixture_.result();
    ++fixture_.tally()["drill_logs_healed"];
    if (servers_.size() > 1 && rot_while_down()) ++fixture_.tally()["drill_logs_merged"];
    return fixture_.result();
  }

 private:
  bool step(Oracle oracle, std::string_view what,
            Task<Result<void>> (DamageDrill::*work)(OperatorClients)) {
    return fixture_.require_success(oracle, what, std::bind_front(work, this));
  }

  Task<Result<void>> split(OperatorClients clients) {
    if (random_.chance(1, 2)) co_return Result<void>();
    CO_TRY_VOID(co_await split_metadata(clients, 2));
    co_return Result<void>();
  }

  // The bytes of each file are in a log entry, and the pauses put the entries into separate frames.
  Task<Result<void>> put_inline_files(OperatorClients clients) {
    for (uint64_t left = random_.between(6, 12); left > 0; --left) {
      const std::string path = fmt::format("/logged-{}", logged_.size());
      CO_TRY_VOID(co_await fixture_.put(clients, path, kLoggedFileBytes));
      logged_.push_back(fixture_.files().at(path));
      co_await clients.env.sleep(300ms);
    }
    co_return Result<void>();
  }
  bool store() {
    return step(Oracle::kLiveness, "stores small files", &DamageDrill::put_inline_files);
  }

  void spoil_files(DiskImage& image) {
    for (const std::string& path : image.files()) {
      const uint64_t size = image.durable_bytes(path)->size();
      const bool is_small = path == "identity" || path == "wal/wal.extent";
      const bool is_large = path.starts_with("wal/wal-") || path.starts_with("snapshots/");
      if (size == 0 || !(is_large || (is_small && random_.chance(1, 3)))) continue;
      // A segment's header ends with padding, and the segment with zeros.
      const uint64_t offset = is_small ? random_.below(kSmallFileCheckedBytes)
                                       : wal::kSegmentHeaderBytes + random_.below(size / 4);
      if (random_.chance(1, 3))
        image.add_latent_error(path, offset);
      else
        image.rot(path, offset, static_cast<uint32_t>(random_.below(8)));
    }
  }

  Task<Result<void>> await_reports(OperatorClients clients) {
    const auto is_repaired = [](const nodes::GroupMember& member) {
      return member.damage && !member.damage->unrepaired && !member.damage->reason.empty();
    };
    for (const Instant end = clients.env.now() + kDamageReportedWithin; clients.env.now() < end;) {
      const auto view = co_await clients.admin.view();
      if (view && std::ranges::all_of(view->members, is_repaired)) co_return Result<void>();
      co_await clients.env.sleep(500ms);
    }
    co_return fail(Code::kCorrupt, "not every server reports that its damage is repaired");
  }

  void switch_off() { std::ranges::for_each(servers_, &Host::power_off); }
  void switch_on() {
    for (Host* server : servers_) server->boot();
    fixture_.world().run_for(2s);
  }

  // No server may lose its log, although every copy was damaged.
  bool rot_while_running() {
    if (!store() || !fixture_.store(1, false)) return false;
    for (Host* server : servers_) spoil_files(server->disk_image());
    // New snapshots could replace the damaged files before a scrub sees them.
    if (fixture_.cluster().shape().snapshot_after_bytes == 0 && !store()) return false;
    if (!step(Oracle::kDurability, "waits for the repair", &DamageDrill::await_reports))
      return false;
    switch_off();
    switch_on();
    for (Host* server : servers_)
      for (const std::string& path : server->disk_image().files())
        if (path.starts_with("damaged-"))
          fixture_.violations().add(Oracle::kDurability,
                                    "{} reported a repair, and has set aside {}", server->name(),
                                    path);
    return fixture_.read_everything() &&
           step(Oracle::kStatus, "looks for the reasons", &DamageDrill::await_reports);
  }

  static void rot_entry(DiskImage& image, const std::string& content) {
    for (const std::string& path : image.files())
      if (const size_t at = image.durable_bytes(path)->find(content);
          at != std::string::npos && path.starts_with("wal/"))
        image.rot(path, at, 0);
  }

  // Each log loses another entry. One server may be spared, and all may try to start.
  bool rot_while_down() {
    if (!store()) return false;
    switch_off();
    for (size_t i = random_.chance(1, 4) ? 1 : 0; i < servers_.size(); ++i)
      rot_entry(servers_[i]->disk_image(), logged_[logged_.size() - 2 - i]);
    if (random_.chance(1, 2)) {
      switch_on();
      switch_off();
    }
    if (!recover_by_force(fixture_, servers_, random_.between(kMergeEventsMin, kMergeEventsMax)))
      return false;
    switch_on();
    return fixture_.await_whole() && fixture_.read_everything() && fixture_.store(1, false) &&
           fixture_.admits_after(OperatorStep::kRecovery);
  }

  Random random_;
  DrillFixture fixture_;
  std::vector<Host*> servers_;
  std::vector<std::string> logged_;  // the contents of the inline files, oldest first
};

}  // namespace

RunResult run_damage_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return DamageDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
