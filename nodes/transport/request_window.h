#pragma once
// RequestWindow: the requests that one session has in flight in one group, and which answers that
// group may forget. Owned by the Session; one thread.
//
// A session numbers its requests across all groups, and sends each number to one group only. So the
// mark that a new group inherits at a split is below every request that is later sent to it.

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/base/ids.h"

namespace dogfs::nodes {

class RequestWindow {
 public:
  // Request ids must be passed in ascending order.
  void begin(RequestId request);
  // Ends a request. `settled`: all its attempts were answered, so none can still arrive.
  void end(RequestId request, bool settled);

  size_t size() const { return under_way_.size(); }
  // The oldest request in flight, of which there must be one. The group may forget earlier answers.
  RequestId oldest() const { return under_way_.begin()->first; }
  std::vector<uint64_t> unsettled() const;

 private:
  uint64_t begun_ = 0;
  // Requests in flight, each with how many began before it.
  std::map<RequestId, uint64_t> under_way_;
  std::set<RequestId> outcome_unknown_;  // ids above oldest() that ended with an unanswered attempt
};

}  // namespace dogfs::nodes
