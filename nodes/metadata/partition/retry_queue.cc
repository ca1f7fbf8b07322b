#include "nodes/metadata/partition/retry_queue.h"

#include <algorithm>
#include <utility>

#include "nodes/metadata/partition/group_directory.h"

namespace dogfs::nodes {
namespace {

// Only an estimate of the locks, because participants read ahead, and may end a scan early.
metadata::LockSet claim_of_wants(const std::vector<metadata::WantedLock>& wants) {
  using Kind = metadata::WantedLock::Kind;
  metadata::LockSet unsorted;
  for (const metadata::WantedLock& want : wants) {
    if (want.kind == Kind::kSum)
      unsorted.sums.push_back(want.directory);
    else
      (want.kind == Kind::kWrite ? unsorted.exclusive : unsorted.shared)
          .intervals.push_back(want.keys);
  }
  metadata::LockSet claim;
  claim.add(unsorted);
  return claim;
}

}  // namespace

void RetryQueue::Place::join(const std::vector<metadata::WantedLock>& wants) {
  if (!has_joined())
    entry_ = queue_.entries_.insert(entry_, Entry{{}, std::make_shared<Event>(queue_.env_)});
  entry_->claim = claim_of_wants(wants);
}

void RetryQueue::Place::leave() {
  if (!has_joined()) return;
  entry_->left->set();
  queue_.entries_.erase(std::exchange(entry_, queue_.entries_.end()));
}

bool RetryQueue::Place::must_wait(const std::vector<metadata::WantedLock>& wants) const {
  return entry_ != queue_.entries_.begin() &&
         conflicting_entry_ahead(claim_of_wants(wants)) != nullptr;
}

Task<bool> RetryQueue::Place::wait_for_turn(Instant end) {
  while (const Entry* rival = conflicting_entry_ahead(entry_->claim)) {
    const std::shared_ptr<Event> left = rival->left;
    if (!co_await left->wait_until(end)) co_return false;
  }
  co_return true;
}

// The nearest conflicting command, so that a command that leaves wakes few others. Nobody waits
// while a group is unresponsive: the commands that need that group would hold up those that do not.
const RetryQueue::Entry* RetryQueue::Place::conflicting_entry_ahead(
    const metadata::LockSet& claim) const {
  const auto is_missed = [this](GroupId group) { return queue_.directory_.is_missed(group); };
  for (auto at = entry_; at != queue_.entries_.begin();)
    if ((--at)->claim.conflicts_with(claim))
      return std::ranges::any_of(queue_.directory_.groups(), is_missed) ? nullptr : &*at;
  return nullptr;
}

}  // namespace dogfs::nodes
