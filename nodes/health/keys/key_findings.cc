#include "nodes/health/keys/key_findings.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include <fmt/ranges.h>

#include "core/base/words.h"
#include "core/trust/principal.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::nodes {
namespace {

using KeyCause = proto::KeyTrouble::Cause;

// Empty for a cause that locks no server out, or that only a later build knows.
std::string_view lockout_reason(KeyCause cause) {
  switch (cause) {
    case KeyCause::kRevoked: return "the key was revoked";
    case KeyCause::kUnregistered:
      return "the cluster has no valid key on record, as after it has retired a certificate "
             "authority";
    case KeyCause::kRetired: return "the key's certificate authority was retired";
    case KeyCause::kLost: return "the key is lost, because the data directory has no certificate";
    case KeyCause::kReplaced: return "the key on the disk was replaced by a later key";
    case KeyCause::kTokenRefused: return "the join token has expired, or was used or revoked";
    default: return "";
  }
}

std::string refusal_reason(const DataPath& path, std::string_view from) {
  // The refusal would take a server without a certificate for that of an open cluster.
  if (path.refusal.contains("it has no certificate"))
    return std::string(lockout_reason(KeyCause::kLost));
  return fmt::format("it shows {} no valid key ({})", from, path.refusal);
}

// Whether the leader hears the server. Nothing for a server that has left the cluster.
std::optional<bool> leader_hears(const GroupView& group, const placement::Node* node) {
  using enum placement::NodeState;
  if (node == nullptr || node->state == kGone) return std::nullopt;
  if (node->kind == placement::NodeKind::kChunk)
    return node->state != kSuspect && !is_dead(group, *node);
  const auto member = std::ranges::find(group.members, node->id, &GroupMember::node);
  return member == group.members.end() ? std::nullopt : std::optional(member->heard);
}

Finding cannot_sign_finding(const GroupView& group) {
  return {"LEADER_CANNOT_SIGN", true,
          "the leader lacks the key of a certificate authority: it cannot certify servers or "
          "gateways, or sign capabilities for users",
          group.security == trust::Mode::kRequire
              ? "give it the newest recovery file: dogfs admin authority restore FILE"
              : "give it the newest recovery file: dogfs logout, then dogfs admin security allow "
                "--recovery-file FILE"};
}

Finding refused_capabilities_finding(const std::vector<std::string>& servers) {
  return {"CAPABILITIES_REFUSED", true,
          fmt::format("{} {} the leader's capabilities, so users cannot read or write shards "
                      "there; the root key and gateways still can",
                      fmt::join(servers, ", "),
                      singular_or_plural(servers.size(), "refuses", "refuse")),
          "have the servers make new keys: dogfs admin certificate renew"};
}

Finding lockout_finding(const std::vector<std::string>& servers, std::string_view reason,
                        placement::NodeKind kind) {
  return {"SERVER_LOCKED_OUT", false,
          fmt::format("{} {} locked out: {}", fmt::join(servers, ", "),
                      singular_or_plural(servers.size(), "is", "are"), reason),
          fmt::format("restart {} with a new join token: dogfs admin token create --role {}",
                      singular_or_plural(servers.size(), "the server", "each server"),
                      kind == placement::NodeKind::kChunk ? "chunk" : "meta")};
}

Finding wrong_server_finding(const DataPath& path, const placement::ClusterMap& map,
                             std::string_view from) {
  std::string found = "a server of another cluster";
  if (path.occupant == DataPath::Occupant::kOtherServer) {
    const placement::Node* const other = map.find(path.other_node);
    found = other != nullptr && other->id != path.node ? other->name
                                                       : "a server with another data directory";
  }
  return {"WRONG_SERVER", false,
          fmt::format("the address {} of {} leads {} to {}", path.address, path.name, from, found),
          fmt::format("start {} from its own data directory, with an address of its own in "
                      "--listen and --advertise; if it runs, correct the host name's address",
                      path.name)};
}

// Whether the leader's note on a server shows that the server is locked out.
bool proves_lockout(KeyCause cause, bool heard, NodeId node, const DataPaths& paths) {
  if (lockout_reason(cause).empty()) return false;
  if (cause == KeyCause::kRevoked) return true;
  // Anybody can be refused in a server's name, and a server that is heard has a valid key.
  if (heard) return false;
  // A server that is only off may hold a valid key that is not on record yet.
  return cause != KeyCause::kUnregistered ||
         std::ranges::any_of(paths.all, [node](const DataPath& path) {
           return path.node == node && (path.works() || !path.refusal.empty());
         });
}

void add_leaders_key_findings(const GroupView& group, const placement::ClusterMap& map,
                              const DataPaths& paths, KeyFindings& out) {
  std::map<std::pair<KeyCause, placement::NodeKind>, std::vector<std::string>> locked_out;
  std::vector<std::string> refusing;
  for (const auto& [id, cause] : group.key_troubles) {
    if (cause == KeyCause::kCannotSign) out.all.push_back(cannot_sign_finding(group));
    const placement::Node* const node = map.find(id);
    const std::optional<bool> heard = leader_hears(group, node);
    if (!heard) continue;
    if (cause == KeyCause::kRefusesCapabilities && *heard) refusing.push_back(node->name);
    if (proves_lockout(cause, *heard, id, paths))
      locked_out[{cause, node->kind}].push_back(node->name);
  }
  if (!refusing.empty()) out.all.push_back(refused_capabilities_finding(refusing));
  for (const auto& [kind, servers] : locked_out) {
    out.all.push_back(lockout_finding(servers, lockout_reason(kind.first), kind.second));
    out.explained.insert(servers.begin(), servers.end());
  }
}

}  // namespace

KeyFindings key_findings(const GroupView& group, const ClusterStatus& status,
                         const DataPaths& paths) {
  KeyFindings out;
  add_leaders_key_findings(group, status.map, paths, out);
  for (const DataPath& path : paths.all) {
    const placement::Node* const node = status.map.find(path.node);
    if (path.occupant == DataPath::Occupant::kNoStranger || !leader_hears(group, node)) continue;
    if (path.occupant != DataPath::Occupant::kUncertified) {
      out.all.push_back(wrong_server_finding(path, status.map, paths.from));
      out.explained.insert(path.name);
    } else if (group.security == trust::Mode::kRequire && out.explained.insert(path.name).second) {
      out.all.push_back(lockout_finding({path.name}, refusal_reason(path, paths.from), node->kind));
    }
  }
  return out;
}

}  // namespace dogfs::nodes
