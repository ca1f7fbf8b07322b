// Deferral (README.md): while few entries are in flight, only the quickest quorum gets each entry
// at once. This only delays messages, so no rule of safety depends on it.

#include <algorithm>

#include "core/raft/core.h"

namespace dogfs::raft {
namespace {

// The leader defers sends only up to this many uncommitted entries; more are batched anyway.
constexpr uint64_t kFewEntries = 4;
// Bounds the entries withheld from a follower, which later writes and applies them all at once.
constexpr uint64_t kDeferredEntriesMax = 64;
constexpr size_t kDeferredBytesMax = 256 * limits::kKiB;

}  // namespace

// Decides whether to withhold new entries (`bytes` in all) from slower followers, before sending.
void Core::defer_if_few(size_t bytes) {
  Leader& leader = leading();
  const uint64_t last = log_.last().index.value;
  if (leader.quickest.empty() || last - log_.commit().value > kFewEntries) return end_deferral();
  Deferral deferral = leader.deferral.value_or(Deferral{.commit = log_.commit()});
  deferral.bytes += bytes;
  if (last - deferral.commit.value > kDeferredEntriesMax || deferral.bytes > kDeferredBytesMax)
    return end_deferral();
  leader.deferral = deferral;
}

// Sends the deferred entries, so that all followers compete again for the quickest quorum.
void Core::end_deferral() {
  Leader& leader = leading();
  leader.quickest.clear();
  if (!leader.deferral) return;
  leader.deferral.reset();
  send_appends();
}

// After a commit, records which voters had the entry. If all did, no sends to voters are deferred.
void Core::note_quickest() {
  Leader& leader = leading();
  leader.quickest.clear();
  for (const auto& [member, progress] : leader.followers) {
    if (progress.match() >= log_.commit() && configuration().is_voter(member))
      leader.quickest.push_back(member);
  }
  if (leader.deferral) send_appends();  // the set of quickest followers may have changed
}

// A follower that is still catching up is never held back.
bool Core::is_deferred(const Member& member, const Progress& progress) const {
  const Leader& leader = leading();
  return leader.deferral && progress.state() == Progress::State::kReplicate &&
         progress.next() > leader.deferral->commit &&
         std::ranges::count(leader.quickest, member) == 0;
}

LogIndex Core::announced_commit() const {
  const auto& deferral = leading().deferral;
  return deferral ? deferral->commit : log_.commit();
}

}  // namespace dogfs::raft
