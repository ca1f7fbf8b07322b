#pragma once
// RetryQueue: the commands of one coordinator that have lost a conflict, in the order of their
// first loss. A command waits, without locks, for those ahead of it that want conflicting locks. So
// of a burst of commands that need the same rows, one competes with the other groups. No promise of
// safety depends on the queue. Owned by the Coordinator; one thread.

#include <list>
#include <memory>
#include <vector>

#include "core/env/event.h"
#include "core/namespace/partition/conflict.h"

namespace dogfs::nodes {

class GroupDirectory;

class RetryQueue {
  struct Entry {
    metadata::LockSet claim;
    std::shared_ptr<Event> left;
  };

 public:
  // One command's place in the queue. Before join(), it counts as behind all others.
  class Place {
   public:
    explicit Place(RetryQueue& queue) : queue_(queue), entry_(queue.entries_.end()) {}
    ~Place() { leave(); }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    // Queues the command with the locks that it wants. If it is queued already, it keeps its place.
    void join(const std::vector<metadata::WantedLock>& wants);
    void leave();
    bool has_joined() const { return entry_ != queue_.entries_.end(); }
    bool must_wait(const std::vector<metadata::WantedLock>& wants) const;
    // Waits for conflicting commands ahead. Call after join(). Returns false if `end` comes first.
    Task<bool> wait_for_turn(Instant end);

   private:
    const Entry* conflicting_entry_ahead(const metadata::LockSet& claim) const;

    RetryQueue& queue_;
    std::list<Entry>::iterator entry_;
  };

  RetryQueue(Env& env, const GroupDirectory& directory) : env_(env), directory_(directory) {}

 private:
  Env& env_;
  const GroupDirectory& directory_;
  std::list<Entry> entries_;
};

}  // namespace dogfs::nodes
