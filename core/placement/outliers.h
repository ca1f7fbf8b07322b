#pragma once
// Outliers: finds the subjects that are slow compared with their peers. The subjects are the disks
// of one kind, or the links of chunk servers. README.md gives the rules and their reasons. A plain
// value of the root group's leader. Pure: the caller supplies the time.

#include <chrono>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace dogfs::placement {

class Outliers {
 public:
  // An outlier takes kFactor times as long as its peers, and at least kMargin longer.
  static constexpr int kFactor = 10;
  static constexpr Duration kMargin = std::chrono::milliseconds(100);
  // An outlier is marked slow after this time and this many reports without a break.
  static constexpr Duration kSlowAfter = std::chrono::seconds(3);
  static constexpr uint32_t kReportsMin = 4;
  // A slow disk or link is healthy again after this time below half of the latency limit. Each
  // relapse doubles the time. Between half of the limit and the limit, the maximum applies.
  static constexpr Duration kHealthyAfterMin = std::chrono::seconds(5);
  static constexpr Duration kHealthyAfterMax = std::chrono::seconds(60);
  // The latency of a measurement that never ends: worse than any other.
  static constexpr Duration kEndless = std::chrono::hours(1);

  struct Subject {
    NodeId server;
    uint32_t disk = 0;  // the disk's index in its server; 0 for links
    auto operator<=>(const Subject&) const = default;
  };
  struct Report {
    std::optional<Duration> latency;  // absent: nothing was measured lately
    bool called_slow = false;  // an earlier leader marked it slow; read in the first report only
  };

  void hear(Subject subject, const Report& report, Instant now);
  // Compares the latest reports. Call it more often than reports come.
  void update_verdicts(Instant now);
  // Judges as if the peers took at least this long.
  void set_usual_min(Duration latency) { usual_min_ = latency; }
  void forget(const std::function<bool(Subject)>& is_gone);

  bool slow(Subject subject) const;
  // Whether the disk or link is slow or about to be marked slow, so that it must keep reporting.
  bool watched(Subject subject) const;
  // Whether measurements of healthy peers are needed to decide if a disk or link is slow.
  bool needs_peer_reports() const { return wants_peers_; }
  // The median latency of the peers when it was last known.
  std::optional<Duration> median_peer_latency() const {
    return compared_ ? std::optional(usual_) : std::nullopt;
  }

 private:
  struct Record {
    std::optional<Duration> latency;
    Instant heard;
    uint64_t reports = 0;
    bool slow = false;
    // Since when all reports have contradicted the current classification as slow or healthy.
    std::optional<Instant> contrary_since;
    uint64_t contrary_report = 0;
    Duration healthy_after = kHealthyAfterMin;
    std::optional<Instant> released;
    Instant within_limit_since;
  };

  Duration limit() const;
  bool compare_peers(Instant now);
  static Duration contrary_for(Record& record, bool contrary);
  static void mark_slow(Record& record, Instant now);

  std::map<Subject, Record> records_;
  Duration usual_{};
  Duration usual_min_{};
  std::optional<Instant> compared_;  // when the peers' median latency was last computed
  bool wants_peers_ = false;
};

}  // namespace dogfs::placement
