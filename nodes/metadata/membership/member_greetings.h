#pragma once
// MemberGreetings: messages between the members of the root group, outside Raft. A member that
// starts announces its start count (nodes/metadata/raft/start_history.h). Another member objects if
// it knows of a later start, or leads and knows that the sender held more of the log. The directory
// is then a restored copy, and takes no part in the group. Unresponsive members are greeted
// repeatedly, and so are all members while there is no leader. In this way a member that lost its
// directory, and with it the configuration, learns where its group is (cluster_discovery.h). A
// member without a leader also greets its --join addresses, and those that the answers name: all
// members may have moved.
//
// Owned by the metadata node, which sets before_taking_part() as its RaftServer's gate; one thread.

#include <set>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/raft/types.h"
#include "nodes/metadata/raft/raft_server.h"

namespace dogfs::proto {
class GroupMember;
class JoinGroupRequest;
}  // namespace dogfs::proto

namespace dogfs::nodes {

// The name, address, zone and version that a metadata server announces to the other members.
struct SelfDescription {
  std::string name;
  Address address;
  std::string zone = {};
  uint32_t newest_version = 0;  // the newest cluster version that its build understands
};
void put(const raft::Member& member, const SelfDescription& self, proto::GroupMember& row);

class MemberGreetings {
 public:
  MemberGreetings(Env& env, RaftServer& raft, SelfDescription self, std::vector<Address> seeds)
      : env_(env), raft_(raft), self_(std::move(self)), seeds_(std::move(seeds)) {}

  // Returns when enough members have heard of this start, or after a second. Never returns if the
  // directory is a restored copy.
  Task<> before_taking_part();
  // Keeps greeting unresponsive members, until cancelled.
  Task<> run();

 private:
  const raft::Core& core() const { return raft_.host().core(); }
  std::set<raft::Member> leaving_members() const;
  bool has_caught_up() const;
  bool is_due(const raft::Member& member) const;
  std::vector<raft::Member> others() const;
  // Announces this server to `members`, and to `elsewhere`: addresses that a member may have moved
  // to.
  Task<> greet(std::vector<raft::Member> members, std::set<Address> elsewhere = {});
  Task<> greet_at(Address address);
  Task<> treat_as_cloned_directory(raft::Member told_by);
  proto::JoinGroupRequest greeting() const;

  Env& env_;
  RaftServer& raft_;
  const SelfDescription self_;
  const std::vector<Address> seeds_;
  std::set<Address> hearsay_;    // the members' addresses, by the last round of answers
  std::set<raft::Member> told_;  // the members that have heard of this start
};

}  // namespace dogfs::nodes
