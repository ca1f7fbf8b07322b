#pragma once
// RequestWatch: the rules of exactly-once that only a partitioned cluster can break. Each is
// reported as kExactlyOnce.
//
//  1. A request that was redirected is never applied, and an applied request is never redirected.
//  2. A request is applied by one group. A new group may repeat an answer that it has inherited.
//  3. A group does not apply a request again after it has ended the session that held the answer.
//
// Pure; owned by the MergedLog.

#include <map>
#include <utility>

#include "sim/check/linearizability.h"

namespace dogfs::sim {

// Whether the entry changed nothing and only told its client to retry, at another group or with a
// route.
bool is_referred(const CommittedCommand& committed);

class RequestWatch {
 public:
  explicit RequestWatch(Violations& violations) : violations_(violations) {}

  // Call for each finished command, in merged order and with its merged index.
  void follow(GroupId group, const CommittedCommand& committed);
  void split_off(GroupId group, LogIndex merged) { born_[group] = merged; }

 private:
  struct First {
    GroupId group;
    LogIndex merged;
    bool referred = false;
  };

  Violations& violations_;
  std::map<RequestName, First> first_;  // each request's first answer that was no refusal
  std::map<GroupId, LogIndex> born_;
  std::map<std::pair<GroupId, ClientId>, LogIndex> expired_;  // each session's latest expiry
};

}  // namespace dogfs::sim
