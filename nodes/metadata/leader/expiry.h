#pragma once
// Expiry: the leader's judgement of which clients are gone. The state machine expires nothing by
// itself; the leader measures silence on its monotonic clock, counted from the later of its
// election and the last sign of life, and proposes the end of sessions, leases and claims. The
// entry checks the epoch. Owned by the metadata node.

#include <map>

#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

struct ExpiryOptions {
  Duration session_silence = std::chrono::minutes(10);
  Duration lease_silence = std::chrono::minutes(1);
  // Of a mount. A removed file lingers as long, for mounts that have yet to claim it.
  Duration claim_silence = std::chrono::seconds(30);
};

class ExpiryTerm {
 protected:
  // Last signs of life since the election; entries of what has ended are dropped in passing.
  std::map<ClientId, Instant> clients_;
  std::map<metadata::FileHandle, Instant> uploads_;
  std::map<metadata::FileHandle, Instant> lingering_;
};

class Expiry final : public LeaderLoopWith<ExpiryTerm> {
 public:
  Expiry(Env& env, ExpiryOptions options, MetadataGroup& group)
      : LeaderLoopWith(env, group), options_(options) {}

  // A command of this client was executed.
  void heard(const metadata::Command& command);

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return 1s; }
  // Silence is measured with it.
  Instant now() const;
  // Holds while this server leads in that term, and hears no further sign of life.
  template <class Id>
  MetadataGroup::Premise still_silent(Term term, const std::map<Id, Instant>& signs, Id id);
  // False once a split has given the upload to another group, whose leader hears its writer.
  bool judges(metadata::FileHandle upload) const;
  Task<> expire_sessions(Term term);
  Task<> expire_leases(Term term);
  Task<> end_lingering(Term term);

  const ExpiryOptions options_;
};

}  // namespace dogfs::nodes
