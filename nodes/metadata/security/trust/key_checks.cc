#include "nodes/metadata/security/trust/key_checks.h"

#include <set>

#include "core/trust/trust.h"

namespace dogfs::nodes {

void KeyChecks::note_refused(const trust::Principal& caller, Claim claim) {
  const placement::Node* const known = root_.state().cluster_map().find(claim.node);
  const bool is_refused =
      caller.role == trust::Role::kNobody || caller.role == trust::Role::kStranger;
  if (!is_refused || !caller.key || known == nullptr) return;
  if (known->kind == placement::NodeKind::kChunk && known->store != claim.store) return;
  Cause cause = caller.role == trust::Role::kStranger ? Cause::kLost : Cause::kRetired;
  if (env_.trust()->server_key(*caller.key) != nullptr) cause = Cause::kReplaced;
  notes_[claim.node] = {root_.term(), claim.has_token ? Cause::kTokenRefused : cause};
}

void KeyChecks::note_admitted(NodeId node, bool refuses_capability) {
  if (refuses_capability)
    notes_[node] = {root_.term(), Cause::kRefusesCapabilities};
  else
    notes_.erase(node);
}

bool KeyChecks::can_sign() const {
  const trust::Trust& own = *env_.trust();
  for (uint32_t i = 0; i < own.state().authorities.size(); ++i)
    if (!own.state().authorities[i].retired && !own.authority_seed(i)) return false;
  return true;
}

std::optional<KeyChecks::Cause> KeyChecks::noted_cause(NodeId node) const {
  const auto note = notes_.find(node);
  if (note == notes_.end() || note->second.term != root_.term()) return std::nullopt;
  return note->second.cause;
}

std::vector<proto::KeyTrouble> KeyChecks::troubles() const {
  const trust::State& state = env_.trust()->state();
  std::vector<proto::KeyTrouble> all;
  if (state.mode == trust::Mode::kOff) return all;
  if (!can_sign()) all.push_back({NodeId(), Cause::kCannotSign});
  if (state.mode != trust::Mode::kRequire) return all;  // no server or capability is refused
  std::set<NodeId> valid;
  std::set<NodeId> revoked;
  for (const auto& [key, server] : state.servers) {
    if (server.valid()) valid.insert(server.node);
    if (server.standing == trust::KeyStatus::kRevoked) revoked.insert(server.node);
  }
  for (const auto& [id, node] : root_.state().cluster_map().nodes()) {
    if (node.state == placement::NodeState::kGone) continue;
    std::optional<Cause> cause = noted_cause(id);
    if (!valid.contains(id) && revoked.contains(id)) cause = Cause::kRevoked;
    if (!valid.contains(id) && !cause) cause = Cause::kUnregistered;
    if (cause) all.push_back({id, *cause});
  }
  return all;
}

}  // namespace dogfs::nodes
