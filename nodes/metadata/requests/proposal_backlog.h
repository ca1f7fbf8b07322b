#pragma once
// ProposalBacklog: the commands that one group's leader has proposed and not yet applied. Proposing
// is cheap, and the work comes later. So a server's request queue may be short while commands wait
// here, for processors or disks of any member. Owned by the RequestService; one thread.

#include <cstddef>
#include <deque>
#include <memory>

#include "core/base/time.h"

namespace dogfs::nodes {

class ProposalBacklog {
  using Times = std::deque<Instant>;

 public:
  // Counts one proposal as pending until it is destroyed; it may outlive the backlog. Proposals end
  // in log order, so the destructor always removes the oldest.
  class Entry {
   public:
    Entry(ProposalBacklog& backlog, Instant now) : times_(backlog.times_) {
      times_->push_back(now);
    }
    ~Entry() { times_->pop_front(); }
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

   private:
    const std::shared_ptr<Times> times_;
  };

  // Whether many commands have been waiting for long. A few that wait for a slow disk or link are
  // no overload. `commit_time`: what the network adds to each of them.
  bool is_full(Instant now, Duration commit_time) const {
    return times_->size() >= kManyCommands && now - times_->front() > kLongWait + commit_time;
  }

 private:
  static constexpr size_t kManyCommands = 128;
  static constexpr Duration kLongWait = 500ms;

  const std::shared_ptr<Times> times_ = std::make_shared<Times>();
};

}  // namespace dogfs::nodes
