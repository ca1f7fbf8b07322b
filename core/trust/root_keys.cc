#include "core/trust/root_keys.h"

#include <algorithm>
#include <ranges>

#include "core/crypto/signing.h"

namespace dogfs::trust {

crypto::Key root_identity(std::string_view access_key, std::string_view secret) {
  return crypto::public_key(client_seed(access_key, secret, KeyUse::kGateway));
}

std::string root_label(const crypto::Key& identity) {
  constexpr size_t kShownBytes = 8;
  return crypto::to_hex(crypto::view(identity).substr(0, kShownBytes));
}

RootKeys RootKeys::of(const State& state) {
  RootKeys keys;
  for (const auto& [key, root] : state.root_keys) {
    if (root.role != Role::kGateway) continue;
    if (root.name == kOldRootName)
      keys.old.push_back(key);
    else
      keys.current = key;
  }
  return keys;
}

std::vector<crypto::Key> RootKeys::valid() const {
  std::vector<crypto::Key> keys = old;
  if (current) keys.push_back(*current);
  return keys;
}

bool RootKeys::counts(const crypto::Key& key) const {
  return current == key || std::ranges::count(old, key) > 0;
}

Result<void> RootKeys::replace(const crypto::Key& next) {
  if (current == next) return {};
  if (std::ranges::count(retired, next) > 0)
    return fail(Code::kPrecondition, "the root key {} was retired; make a new key",
                root_label(next));
  if (!counts(next) && old.size() >= kOldRootKeysMax)
    return fail(Code::kPrecondition,
                "{} old root keys still count; first run: dogfs admin root-key retire", old.size());
  std::erase(old, next);
  if (current) old.push_back(*current);
  current = next;
  return {};
}

void RootKeys::retire() {
  retired.insert(retired.end(), old.begin(), old.end());
  old.clear();
  while (retired.size() > kRetiredRootKeysMax) retired.erase(retired.begin());
}

std::string RootKeys::text() const {
  std::string out;
  const auto add = [&out](std::string_view standing, const crypto::Key& key) {
    out += fmt::format("{} {}\n", standing, crypto::to_hex(crypto::view(key)));
  };
  if (current) add("current", *current);
  for (const crypto::Key& key : old) add("old", key);
  for (const crypto::Key& key : retired) add("retired", key);
  return out;
}

Result<RootKeys> RootKeys::parse(std::string_view text) {
  RootKeys keys;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    const auto key =
        crypto::key_from(crypto::from_hex(line.substr(line.find(' ') + 1)).value_or(""));
    if (!key) continue;
    if (line.starts_with("current ")) keys.current = key;
    if (line.starts_with("old ")) keys.old.push_back(*key);
    if (line.starts_with("retired ")) keys.retired.push_back(*key);
  }
  if (keys.text() == text) return keys;
  return fail(Code::kCorrupt, "the list of root keys is damaged, or was written by a later build");
}

Result<void> add_root_key(State& state, std::span<const ClientKey> keys) {
  const auto fits = [&](const ClientKey& root, Role role) {
    const auto known = state.root_keys.find(root.key);
    return root.role == role && endorsed_by(root.key, root.endorsement) &&
           !state.servers.contains(root.key) &&
           (known == state.root_keys.end() || known->second.role == role);
  };
  if (keys.size() != 2 || !fits(keys[0], Role::kAdmin) || !fits(keys[1], Role::kGateway) ||
      keys[0].key == keys[1].key ||
      state.root_keys.contains(keys[0].key) != state.root_keys.contains(keys[1].key))
    return fail(Code::kInvalid, "a root key comes as an admin's key and a gateway's key");
  TRY_VOID(RootKeys::of(state).replace(keys[1].key));
  for (auto& [key, root] : state.root_keys) root.name = kOldRootName;
  for (const ClientKey& root : keys) state.root_keys[root.key] = root;
  return {};
}

void retire_root_keys(State& state) {
  std::erase_if(state.root_keys, [](const auto& root) { return root.second.name == kOldRootName; });
}

}  // namespace dogfs::trust
