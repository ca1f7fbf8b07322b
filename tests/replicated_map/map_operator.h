#pragma once
// MapOperator: holds the group changes that a test requests, and the servers' reports. Each server
// runs attend(): where it leads a group, it proposes the wanted splits and moves the group to the
// newest data directory of each server. Outlives the servers; locked, because real servers have
// threads of their own.

#include <map>
#include <mutex>
#include <set>
#include <string>

#include "nodes/metadata/raft/raft_server.h"

namespace dogfs::nodes {

class MapOperator {
 public:
  // Requests a split, as in MapState::split_command. Groups are numbered from 1, in call order.
  void want_split(std::string key, uint32_t padding = 0);
  // The expected number of groups: the root group, and one for each requested split.
  size_t groups_wanted() const;

  // Ask to move all groups but the root group off `server`, or back onto it.
  void request_move_away(int server);
  void request_move_back();
  // How often the server given to request_move_away() has dropped a group's state.
  size_t states_dropped() const;

  struct Report {
    size_t groups = 0;  // groups in which the server is a voter that has applied entries
    size_t log_segments = 0;
    uint64_t frames_sent = 0;
    uint64_t snapshot_bytes = 0;  // of non-root groups; counted only after request_move_away()
  };
  Report report(int server) const;

  // Carries out the requested changes on this server. Never returns.
  Task<> attend(Env& env, RaftServer& raft);

 private:
  struct Wanted {
    GroupId group;
    uint32_t padding = 0;
  };
  void split(RaftHost& host) const;
  raft::Membership membership(const raft::Core& core) const;
  void note(RaftServer& raft, Report report);
  void send_status_report(RaftHost& host);
  bool moves_groups() const;

  mutable std::mutex mutex_;
  std::map<std::string, Wanted> splits_;
  std::map<NodeId, StoreId> stores_;
  std::map<NodeId, Report> reports_;
  NodeId leaver_;  // the server given to request_move_away(), even after request_move_back()
  bool away_ = false;
  // The latest committed index without the leaving server. Resent forever, to test stale reports.
  std::map<GroupId, LogIndex> absent_at_;
  size_t states_dropped_ = 0;
};

}  // namespace dogfs::nodes
