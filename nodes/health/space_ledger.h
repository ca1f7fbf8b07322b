#pragma once
// SpaceLedger: what the used bytes of the disks consist of. `dogfs df`, the metrics and the console
// all show this one calculation. The disks' figures come from heartbeats and the lines from the
// metadata; `other` and `absent` are their difference, so the lines always add up to `used`. Pure.

#include <cstdint>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace dogfs {
class Metrics;
}

namespace dogfs::nodes {

struct ClusterStatus;

// All fields are in bytes.
struct SpaceLedger {
  // Totals over the chunk servers that answer.
  uint64_t capacity = 0;
  uint64_t used = 0;
  uint64_t reserve = 0;  // free, but not for new data

  // The breakdown of `used`; kLedgerLines describes each field.
  uint64_t live = 0;
  uint64_t versions = 0;
  uint64_t trash = 0;
  uint64_t uploads = 0;
  uint64_t saved = 0;
  uint64_t snapshots = 0;
  uint64_t dead = 0;
  uint64_t redundancy = 0;
  uint64_t waiting = 0;
  uint64_t absent = 0;
  uint64_t other = 0;
};

struct LedgerLine {
  uint64_t SpaceLedger::* bytes;
  std::string_view kind;  // the label of the metric; with "_bytes", the key in JSON
  std::string_view title;
  bool deducted = false;
};
inline constexpr LedgerLine kLedgerLines[] = {
    {&SpaceLedger::live, "live", "live data"},
    {&SpaceLedger::versions, "version", "noncurrent versions"},
    {&SpaceLedger::trash, "trash", "trash"},
    {&SpaceLedger::uploads, "upload", "unfinished uploads"},
    {&SpaceLedger::saved, "saved", "saved by shared blocks, holes and inline files", true},
    {&SpaceLedger::snapshots, "snapshot", "held by snapshots"},
    {&SpaceLedger::dead, "dead", "dead bytes in blocks"},
    {&SpaceLedger::redundancy, "redundancy", "redundancy"},
    {&SpaceLedger::waiting, "waiting", "waiting for deletion"},
    {&SpaceLedger::absent, "absent", "on servers that have not reported it", true},
    {&SpaceLedger::other, "other", "overhead and other programs"},
};

// Whether the leader reports a breakdown of used space. Older builds report only disk totals.
bool has_ledger(const ClusterStatus& status);
SpaceLedger space_ledger(const ClusterStatus& status);
nlohmann::json space_json(const SpaceLedger& ledger);
void describe_space(const SpaceLedger& ledger, Metrics& metrics);

}  // namespace dogfs::nodes
