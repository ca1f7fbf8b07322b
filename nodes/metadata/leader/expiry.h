#pragma once
// Expiry: the leader's detection of clients that are gone. The state machine expires nothing by
// itself; the leader measures inactivity on its monotonic clock, counted from the later of its
// election and the last sign of life, and proposes the end of sessions, leases and open-file
// leases. The entry checks the epoch. Owned by the metadata node.

#include <deque>
#include <map>
#include <optional>

#include "core/rpc/waits.h"
#include "nodes/metadata/leader/due_queue.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

struct ExpiryOptions {
  Duration session_silence = waits::kSessionSilence;
  Duration lease_silence = waits::kLeaseSilence;
  // The lease timeout of a mount. A removed file is kept as long, so that mounts can still lease
  // it.
  Duration claim_silence = waits::kClaimSilence;
};

class ExpiryTerm {
 protected:
  // When each session or lease was last active since the election. Each is checked once after its
  // first activity, and then only when it could have timed out.
  template <class Id>
  struct Signs {
    std::map<Id, Instant> last;
    std::deque<Id> fresh;
    DueQueue<Id> looks;
    std::optional<Id> swept = Id();  // cursor of the scan of earlier terms' rows

    Instant& note(Id id, Instant now) {
      const auto [sign, is_new] = last.try_emplace(id, now);
      if (is_new) fresh.push_back(id);
      return sign->second;
    }
  };
  // Files that are kept for a while because a mount may still take a lease on them.
  struct Unclaimed {
    DueQueue<metadata::FileHandle> ends;
    std::optional<metadata::FileHandle> swept = metadata::FileHandle();
  };

  Signs<ClientId> clients_;
  Signs<metadata::FileHandle> uploads_;
  Unclaimed lingering_;
  Unclaimed unfinished_;
  std::deque<metadata::FileHandle> changed_files_;
};

class Expiry final : public LeaderLoopWith<ExpiryTerm>, private RowFollower {
 public:
  Expiry(Env& env, ExpiryOptions options, MetadataGroup& group)
      : LeaderLoopWith(env, group), RowFollower(group), options_(options) {}

  // Records an executed command as a sign of life of its client.
  void heard(const metadata::Command& command);

 private:
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override;
  Task<> turn(Term term) override;
  Duration pause() const override { return 1s; }
  // The clock by which inactivity is measured.
  Instant now() const;
  // Returns some ids of `rows` that have timed out, each with its last sign of life.
  template <class Id, class Row, class Silence>
  std::map<Id, Instant> find_silent(Signs<Id>& signs, const std::map<Id, Row>& rows,
                                    const Silence& allowed);
  // A condition that holds while this server leads in `term` and `id` shows no new sign of life.
  template <class Id>
  MetadataGroup::Premise still_silent(Term term, const Signs<Id>& signs, Id id, Instant heard);
  // Whether this group may expire the upload. False once a split has moved it to another group.
  bool judges(metadata::FileHandle upload) const;
  Task<> expire_sessions(Term term);
  Task<> expire_leases(Term term);
  void watch_file(metadata::FileHandle file);
  Task<> end_lingering(Term term);

  const ExpiryOptions options_;
};

}  // namespace dogfs::nodes
