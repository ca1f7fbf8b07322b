#pragma once
// RemovalTestCase: an operator who asks to remove a metadata server that a group needs for its
// majority, because another member is down. The root group could spare that server. The request is
// a dry run, which passes the same checks as a removal.
//
// The leader learns of an unresponsive member late, and a delayed message may mislead it for a
// moment. So the test begins when the risk has lasted for a while, and only two acceptances in a
// row are reported, as kStatus. Owned by the PartitionLoad.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/env/task.h"
#include "core/raft/types.h"
#include "sim/check/floors.h"
#include "sim/check/violation.h"
#include "sim/run/workloads/status/status_watch.h"

namespace dogfs::sim {

class Cluster;
class RaftWatch;

class RemovalTestCase {
 public:
  // All arguments must outlive this object.
  RemovalTestCase(const Cluster& cluster, const RaftWatch& watch, Violations& violations)
      : cluster_(cluster), watch_(watch), violations_(violations) {}

  // Attempts unsafe removals until `*done` is set.
  Task<> work(OperatorClients clients, const bool* done);
  void count(Tally& tally) const { tally["risky_removals_refused"] = refused_; }

 private:
  struct Risk {
    GroupId group;
    std::vector<raft::Member> voters;
    std::vector<std::string> running;  // a bare majority of the voters
    std::string leaver;                // the server to remove; one of `running`
    bool operator==(const Risk&) const = default;
  };

  std::vector<std::string> running(const std::vector<raft::Member>& voters) const;
  std::optional<Risk> find_risk() const;
  Task<> follow_risk(OperatorClients clients, const bool* done);
  Task<> polling_loop(OperatorClients clients, const bool* done);
  Task<bool> is_accepted(OperatorClients clients, std::string leaver);

  const Cluster& cluster_;
  const RaftWatch& watch_;
  Violations& violations_;
  std::optional<Risk> risk_;
  Instant risk_since_;
  uint64_t refused_ = 0;
};

}  // namespace dogfs::sim
