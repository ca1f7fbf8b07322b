#pragma once
// Expiry: the leader's judgement of which clients are gone. The state machine expires nothing by
// itself; the leader measures silence on its monotonic clock, counted from the later of its
// election and the last sign of life, and proposes the end of sessions, leases and claims. The
// entry checks the epoch. Owned by the metadata node.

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
  // Of a mount. A removed file lingers as long, for mounts that have yet to claim it.
  Duration claim_silence = waits::kClaimSilence;
};

class ExpiryTerm {
 protected:
  // The last signs of life since the election. An id is looked at once after its first sign, and
  // then only when its silence could be over.
  template <class Id>
  struct Signs {
    std::map<Id, Instant> last;
    std::deque<Id> fresh;
    DueQueue<Id> looks;
    std::optional<Id> swept = Id();  // through the rows from before this term

    Instant& note(Id id, Instant now) {
      const auto [sign, is_new] = last.try_emplace(id, now);
      if (is_new) fresh.push_back(id);
      return sign->second;
    }
  };
  // Files that wait for a mount's claim.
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

  // A command of this client was executed.
  void heard(const metadata::Command& command);

 private:
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override;
  Task<> turn(Term term) override;
  Duration pause() const override { return 1s; }
  // Silence is measured with it.
  Instant now() const;
  // Some ids of `rows` whose silence is over, each with its last sign.
  template <class Id, class Row, class Silence>
  std::map<Id, Instant> find_silent(Signs<Id>& signs, const std::map<Id, Row>& rows,
                                    const Silence& allowed);
  // Holds while this server leads in that term, and hears no further sign of life.
  template <class Id>
  MetadataGroup::Premise still_silent(Term term, const Signs<Id>& signs, Id id, Instant heard);
  // False once a split has given the upload to another group, whose leader hears its writer.
  bool judges(metadata::FileHandle upload) const;
  Task<> expire_sessions(Term term);
  Task<> expire_leases(Term term);
  void watch_file(metadata::FileHandle file);
  Task<> end_lingering(Term term);

  const ExpiryOptions options_;
};

}  // namespace dogfs::nodes
