#pragma once
// KeyChecks: the leader's knowledge of keys that keep servers or users out, for the status. It
// reads the trust state, and remembers for one term what servers have shown. Nothing here grants or
// refuses a right, since a refused caller has not proved who it is. Owned by the metadata node; one
// thread.

#include <map>
#include <optional>
#include <vector>

#include "core/proto/admin_messages.h"
#include "core/trust/principal.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class KeyChecks {
 public:
  KeyChecks(Env& env, const MetadataGroup& root) : env_(env), root_(root) {}

  struct Claim {
    NodeId node;
    StoreId store;  // 0: a metadata server that has not opened its directory yet
    bool has_token = false;
  };
  // Notes why a caller that claims to be this server is refused. Ignores a caller with a valid key.
  void note_refused(const trust::Principal& caller, Claim claim);
  // The server has called with its valid key.
  void note_admitted(NodeId node, bool refuses_capability);

  // At most one fault for each server that is not gone.
  std::vector<proto::KeyTrouble> troubles() const;

 private:
  using Cause = proto::KeyTrouble::Cause;
  struct Note {
    Term term;
    Cause cause = {};
  };
  bool can_sign() const;
  std::optional<Cause> noted_cause(NodeId node) const;

  Env& env_;
  const MetadataGroup& root_;
  std::map<NodeId, Note> notes_;  // only of servers in the cluster map
};

}  // namespace dogfs::nodes
