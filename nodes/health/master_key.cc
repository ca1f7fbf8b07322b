#include "nodes/health/master_key.h"

#include <algorithm>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "nodes/client/group_admin.h"

namespace dogfs::nodes {
namespace {

bool leader_lacks_key(const GroupView& group) {
  const KeyInventory& keys = group.master_keys;
  return keys.lacks(group.leader) || std::ranges::any_of(group.groups, [&](const auto& other) {
           return other.available && keys.lacks(other.leader);
         });
}

bool key_is_unsaved(const KeyInventory& keys) {
  return keys.names(KeyHolding::kStored).empty() && !keys.names(KeyHolding::kMemory).empty();
}

// Describes each server that would restart without the master key. Empty if there is none.
std::string key_shortfalls(const KeyInventory& keys) {
  std::vector<std::string> all;
  std::string trouble;
  for (const KeyHolder& holder : keys.holders) {
    const KeyHolding holding = holder.holding(keys.needed);
    if (holding != KeyHolding::kNone && holding != KeyHolding::kMemory) continue;
    all.push_back(holder.name +
                  (holding == KeyHolding::kNone ? " lacks it" : " has it only in memory"));
    if (trouble.empty() && !holder.trouble.empty())
      trouble = fmt::format(" (on {}: {})", holder.name, holder.trouble);
  }
  return fmt::format("{}{}", fmt::join(all, ", "), trouble);
}

std::string key_advice(const KeyInventory& keys) {
  if (const auto stores = keys.names(KeyHolding::kStored); !stores.empty())
    return fmt::format(
        "copy the key from {}; only a server without --master-key-file or --master-key-command "
        "needs a restart",
        stores.front());
  if (key_is_unsaved(keys))
    return fmt::format("do not stop a metadata server; {}", kSaveMasterKeyAdvice);
  return "give the metadata servers the key from a copy, or start a server that has it. If every "
         "copy is lost, so are the encrypted files: dogfs admin key give-up-master";
}

std::string_view key_state(const GroupView& group) {
  const KeyInventory& keys = group.master_keys;
  if (keys.needed == 0) return "unused";
  if (leader_lacks_key(group)) return "missing";
  if (key_is_unsaved(keys)) return "unsaved";
  return master_key_findings(group).empty() ? "ok" : "incomplete";
}

nlohmann::json master_fingerprint_json(uint64_t master) {
  return master == 0 ? nlohmann::json() : nlohmann::json(fmt::format("{:016x}", master));
}

}  // namespace

std::vector<Finding> master_key_findings(const GroupView& group) {
  const KeyInventory& keys = group.master_keys;
  const std::string shortfalls = key_shortfalls(keys);
  std::vector<Finding> out;
  const auto add = [&](std::string_view code, bool error, std::string_view effect) {
    out.push_back({code, error,
                   fmt::format("{} master key {:016x}: {}", effect, keys.needed, shortfalls),
                   key_advice(keys)});
  };
  if (leader_lacks_key(group))
    add("MASTER_KEY_MISSING", true,
        "encrypted files cannot be read or stored, because a leader lacks");
  if (key_is_unsaved(keys))
    add("MASTER_KEY_UNSAVED", true,
        "a restart may lose all encrypted files, because no file or command gives");
  if (out.empty() && !shortfalls.empty())
    add("MASTER_KEY_INCOMPLETE", false, "not every metadata server would start with");
  if (keys.needed != 0 && keys.holding(group.leader) == KeyHolding::kUnknown)
    out.push_back({"MASTER_KEY_UNCHECKED", false,
                   "the leader did not say in time whether it has the master key",
                   "ask again; if this lasts, check that the key's file can be read there"});
  return out;
}

std::string master_key_sentence(const GroupView& group) {
  if (leader_lacks_key(group)) return "Encrypted files cannot be read without the master key.";
  return key_is_unsaved(group.master_keys) ? "The master key is only in memory." : "";
}

nlohmann::json master_key_json(const GroupView& group) {
  const KeyInventory& keys = group.master_keys;
  auto servers = nlohmann::json::array();
  for (const KeyHolder& holder : keys.holders)
    if (keys.needed != 0)
      servers.push_back(
          {{"name", holder.name},
           {"holds", holding_name(holder.holding(keys.needed))},
           {"first", master_fingerprint_json(holder.stored.empty() ? 0 : holder.stored[0])},
           {"trouble", holder.trouble}});
  return {{"state", key_state(group)},
          {"needed", master_fingerprint_json(keys.needed)},
          {"servers", servers}};
}

void describe_master_key(const GroupView& group, Metrics& metrics) {
  const KeyInventory& keys = group.master_keys;
  metrics.add("dogfs_master_key_missing", "1 while a leader cannot serve encrypted files.",
              leader_lacks_key(group));
  metrics.add("dogfs_master_key_unsaved", "1 while the master key is only in memory.",
              key_is_unsaved(keys));
  for (const KeyHolding holding :
       {KeyHolding::kStored, KeyHolding::kMemory, KeyHolding::kNone, KeyHolding::kUnknown})
    metrics.add("dogfs_master_key_servers", "Metadata servers, by how they hold the master key.",
                keys.needed == 0 ? 0 : keys.names(holding).size(),
                metric_label("holds", holding_name(holding)));
}

}  // namespace dogfs::nodes
