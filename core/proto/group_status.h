#pragma once
// The Raft groups over which the metadata are partitioned, as their leaders report them and as an
// operator changes them (nodes/metadata/partition/README.md). Plain values.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/proto/messages.h"
#include "core/proto/reports.h"

namespace dogfs::proto {

// A voting member of a metadata group.
struct GroupVoter {
  NodeId node;
  std::string name;
  std::string zone = {};
  StoreId store = {};
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "store", store);
    fields(3, "name", name);
    fields(60, "zone", zone);
  }
};

// A dead chunk server that no block of a metadata group needs.
struct UnneededServer {
  NodeId node;
  MapVersion changed;  // the cluster map version of the server's last change
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(2, "changed", changed);
  }
};

// One metadata group's garbage on a chunk server.
struct ServerFreeing {
  NodeId node;
  FreeingReport freeing;
  void describe(auto& fields) {
    fields(1, "node", node);
    fields(5, "freeing", freeing);
  }
};

// The last reported status of a metadata group. Fields from `counters` on are for internal use.
struct GroupStatus {
  GroupId id;  // also the metadata group's first slot
  uint32_t last_slot = 0;
  bool available = false;  // the metadata group's leader has answered recently
  NodeId leader;
  Term term;
  std::vector<GroupVoter> voters;
  bool moving = false;  // the metadata group's members are being changed
  uint64_t rows = 0;
  uint64_t memory_bytes = 0;  // size of the metadata group's keys and values, on each member
  uint64_t load = 0;          // requests a second
  uint64_t files = 0;
  uint64_t shared_directories = 0;
  std::vector<std::string> directories;  // if the group is unavailable: some affected directories
  uint32_t refused_outcomes = 0;         // committed transactions whose participant lost its lock
  std::string counters;                  // packed metadata::Counters, before cluster version 17
  std::vector<uint64_t> all_counters;    // the members of metadata::Counters, in order
  std::vector<uint64_t> space;           // the members of metadata::SpaceCounts, in order
  uint64_t file_bytes = 0;
  // A committed log index at which `voters` were the only members; 0 during a membership change, or
  // before cluster version 14.
  LogIndex settled_at;
  MapVersion map_version;
  std::optional<RepairReport> repair;
  std::vector<BlockId> unreadable_blocks;  // a sample of the metadata group's unreadable blocks
  uint32_t rollback_seen = 0;
  bool wants_heartbeats = false;
  bool has_urgent_repairs = false;
  uint64_t releasing_bytes = 0;  // while writers wait: file bytes that are about to be garbage
  std::vector<UnneededServer> unneeded;
  std::vector<ServerFreeing> freeing;
  std::vector<NodeId> silent_members;

  std::vector<std::string> voter_names() const;
  // Empty when the metadata group is not available.
  std::string leader_name() const;
  // Whether these servers, by name or id, are the voters, and no change is in progress.
  bool has_settled_voters(const std::vector<std::string>& servers) const;
  void describe(auto& fields) {
    fields(1, "group", id);
    fields(2, "last_slot", last_slot);
    fields(3, "available", available);
    fields(4, "leader", leader);
    fields(5, "term", term);
    fields(6, "members", voters, kAnyCount);
    fields(7, "moving", moving);
    fields(8, "rows", rows);
    fields(9, "memory_bytes", memory_bytes);
    fields(10, "load", load);
    fields(11, "files", files);
    fields(12, "shared_directories", shared_directories);
    fields(13, "directories", directories, kAnyCount);
    fields(20, "counters", counters);
    fields(21, "file_bytes", file_bytes);
    fields(22, "map_version", map_version);
    fields(23, "repair", repair);
    fields(24, "rollback_seen", rollback_seen);
    fields(25, "wants_heartbeats", wants_heartbeats);
    fields(26, "has_urgent_repairs", has_urgent_repairs);
    fields(120, "releasing_bytes", releasing_bytes);
    fields(27, "unneeded", unneeded, kAnyCount);
    fields(28, "freeing", freeing, kAnyCount);
    fields(29, "silent_members", silent_members, kAnyCount);
    fields(40, "refused_outcomes", refused_outcomes);
    fields(70, "unreadable_blocks", unreadable_blocks, kAnyCount);
    fields(85, "settled_at", settled_at);
    fields(90, "all_counters", all_counters, kAnyCount);
    fields(91, "space", space, kAnyCount);
  }
};

// An operator's request to the root group's leader.
struct ChangeGroupsRequest {
  enum class Action : uint8_t { kShow, kSplit, kMove, kAutoOn, kAutoOff };
  Action action = {};
  bool dry_run = false;
  std::optional<GroupId> group;  // the group to move or split; a split defaults to the largest
  uint32_t at = 0;    // kSplit: the slot that a dry run chose, which makes a retry harmless
  uint32_t into = 0;  // kSplit: take the next step towards this many groups of equal size
  std::vector<std::string> servers;  // kMove: the new voters, by name or id
  void describe(auto& fields) {
    fields.any_value(1, "action", action);
    fields(2, "dry_run", dry_run);
    fields(3, "group", group);
    fields(4, "at", at);
    fields(5, "into", into);
    fields(6, "servers", servers, kAnyCount);
  }
};

// The plan of a change, and all metadata groups after the change.
struct ChangeGroupsReply {
  std::vector<std::string> plan;
  std::vector<GroupStatus> groups;
  bool automatic = false;  // groups split and move by themselves
  uint32_t at = 0;         // kSplit: the first slot of the new group; 0: there is nothing to split
  void describe(auto& fields) {
    fields(1, "plan", plan, kAnyCount);
    fields(2, "groups", groups, kAnyCount);
    fields(3, "automatic", automatic);
    fields(4, "at", at);
  }
};

}  // namespace dogfs::proto
