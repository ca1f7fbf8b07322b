#include "tools/staging/staged_recording.h"

#include <charconv>
#include <ctime>
#include <fstream>

#include "core/base/words.h"

namespace dogfs::tool {

void StagedRecorder::record_view(Instant now, const nodes::GroupView& view) {
  if (view.term < term_) return;
  if (view.term > term_) {
    if (!leader_.empty()) recording_.set_lead(leader_, 0, now, "");
    term_ = view.term;
    repaired_ = 0;
    leader_ = fmt::format("meta-{}", view.leader);
    recording_.set_lead(leader_, 0, now, fmt::format("leader, term {}", term_));
  }
  for (const nodes::GroupMember& member : view.members)
    recording_.set_state(
        member.name, now, "As the leader sees it",
        fmt::format("{} in term {}; log up to {}", member.part, term_, member.match));
  for (const proto::DiskReports& server : view.disks) {
    uint64_t shards = 0;
    for (const proto::DiskReport& disk : server.disks) shards += disk.shards;
    recording_.set_state(server.name, now, "Holds", counted(shards, "shard"));
  }
  const proto::RepairReport& report = view.repair;
  if (!report.surveyed) return;
  const auto least = static_cast<int>(report.blocks > 0 ? report.margin : full_margin_);
  recording_.set_margin({now, report.unreadable + report.lost > 0 ? -1 : least, report.blocks});
  for (; repaired_ < report.repaired; ++repaired_)
    recording_.end(
        recording_.begin(leader_, sim::Recording::Kind::kRepair, now, "has a block repaired"), now);
}

// A line is "2026-01-31T12:00:00.123+01:00 warning name: text" (net/line_log.cc).
void StagedRecorder::read_logs(const LocalCluster& cluster,
                               std::chrono::system_clock::time_point began) {
  for (const LocalNode& node : cluster.nodes()) {
    std::ifstream file(cluster.directory() / node.name / "server.log");
    for (std::string line; std::getline(file, line);) {
      std::tm time{};
      const char* rest = ::strptime(line.c_str(), "%Y-%m-%dT%H:%M:%S.", &time);
      if (rest == nullptr) continue;
      char* zone = nullptr;
      const std::chrono::milliseconds fraction(std::strtol(rest, &zone, 10));
      rest = ::strptime(zone, "%z ", &time);
      const size_t text = line.find(": ");
      if (rest == nullptr || text == std::string::npos) continue;
      const std::chrono::seconds offset(time.tm_gmtoff);
      const Duration at =
          std::chrono::system_clock::from_time_t(::timegm(&time)) - offset + fraction - began;
      if (at >= 0s && Instant(at) <= recording_.ended)
        recording_.add_note(node.name, Instant(at), !std::string_view(rest).starts_with("info"),
                            line.substr(text + 2));
    }
  }
}

// The line is "group 2: leader in term 7, ..." (nodes/metadata/raft/raft_host.cc).
std::vector<sim::ServiceRecord::Election> logged_elections(const sim::Recording& recording) {
  constexpr std::string_view kGroup = "group ";
  std::vector<sim::ServiceRecord::Election> elections;
  for (const sim::Recording::Note& note : recording.notes()) {
    const std::string_view text = note.text;
    if (!text.starts_with(kGroup)) continue;
    uint64_t group = 0;
    const char* rest = std::from_chars(text.begin() + kGroup.size(), text.end(), group).ptr;
    if (std::string_view(rest, text.end()).starts_with(": leader in term "))
      elections.push_back({GroupId(group), note.at});
  }
  return elections;
}

}  // namespace dogfs::tool
