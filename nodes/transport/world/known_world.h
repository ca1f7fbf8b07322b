#pragma once
// KnownWorld: the circumstances in which a client's answers were given: the history of the
// metadata, and the caller's rights. Every answer of a leader names both. When either changes, all
// that the client has learned before may be wrong, so every cache without a short time limit hangs
// on this class (../README.md). Shared by the MetadataCalls of one client; one thread.

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include "core/base/error.h"
#include "core/base/ids.h"

namespace dogfs::nodes {

enum class WorldChange : uint8_t {
  kRights,   // the caller has another role, other groups or other policies, or is refused
  kHistory,  // a recovery, an import or a rollback may have undone changes
};

// The refusal of a change that was made up in another history than the present one.
std::unexpected<Error> other_history();

class KnownWorld {
 public:
  // Calls `on_change` while it lives, before the answer that shows the change reaches its caller.
  class Watch {
   public:
    using Listener = std::function<void(WorldChange)>;
    Watch(std::shared_ptr<KnownWorld> world, Listener on_change);
    ~Watch() { world_->listeners_.erase(place_); }
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

   private:
    const std::shared_ptr<KnownWorld> world_;
    const std::list<Listener>::iterator place_;
  };

  // What was known when a request was sent.
  struct Asked {
    uint64_t history = 0;
    uint64_t changes = 0;
    LogIndex position;  // the highest that the asked group had answered with
  };
  struct Answer {
    GroupId group;
    Incarnation incarnation;  // 0: the server is of an earlier release
    uint64_t rights = 0;
    LogIndex position;  // as in metadata::make_group_position(); 0: none
    bool is_query = false;
  };

  // These rise with each change of the history, and with each change of either kind.
  uint64_t history() const { return history_; }
  uint64_t changes() const { return changes_; }
  // 0: the group has not answered in the present history.
  Incarnation incarnation(GroupId group) const;

  Asked ask(GroupId group) const;
  // False: a change has overtaken the answer, which must not be used.
  [[nodiscard]] bool hear(const Asked& asked, const Answer& answer);
  // A leader has refused the caller's key.
  void hear_refusal(const Asked& asked);
  // A redirect or a heartbeat has named the incarnation of the root group.
  void hear_of(Incarnation incarnation);

 private:
  struct Group {
    Incarnation incarnation;
    LogIndex position;
  };

  bool is_other_history(const Asked& asked, const Answer& answer) const;
  void hear_rights(uint64_t rights);
  void announce(WorldChange change);

  uint64_t history_ = 0;
  uint64_t changes_ = 0;
  std::map<GroupId, Group> groups_;
  Incarnation highest_;
  std::optional<uint64_t> rights_;
  std::list<Watch::Listener> listeners_;
};

}  // namespace dogfs::nodes
