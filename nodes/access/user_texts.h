#pragma once
// Users, groups, access keys and named policies as the metadata hold them: each is a text in a
// label of the empty file /.users/KIND/NAME. Gateways and commands write the texts; gateways and
// metadata servers read them. Plain values and pure functions. A field that cannot be read is
// empty.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/api/users_directory.h"

namespace dogfs::nodes {

inline constexpr std::string_view kUsersHome = "/.users";
inline constexpr std::string_view kRecordLabel = "s3.record";
inline constexpr std::string_view kUserKind = "users";
inline constexpr std::string_view kKeyKind = "keys";
inline constexpr std::string_view kGroupKind = "groups";
inline constexpr std::string_view kPolicyKind = "policies";
// The record kind under /.users whose only record lists the cluster's root keys (trust::RootKeys).
inline constexpr std::string_view kRootKind = "root";
inline constexpr std::string_view kRootRecord = "keys";
inline constexpr std::string_view kDisabledListPath = metadata::kDisabledUsersFile;

struct User {
  std::string name;
  std::string id;  // "alice.5f3c8d10a2b4e697": never reused, even for the same name
  std::string mail;
  bool disabled = false;
  std::vector<std::string> groups;
  std::vector<std::string> policies;
};

struct UserGroup {
  std::string name;
  std::vector<std::string> policies;
};

struct StoredKey {
  std::string user_id;
  std::string wrapped_secret;  // the secret, wrapped with one root key; may be empty
  std::vector<std::string> sealed_secrets = {};  // the secret, sealed for each other root key
  // For native clients (core/trust/client_key.h), in hexadecimal. Empty: the key serves S3 only.
  std::string public_key = {};
  std::string endorsement = {};
  std::optional<int64_t> expires = {};  // seconds since 1970

  std::string user_name() const { return user_id.substr(0, user_id.rfind('.')); }
  bool operator==(const StoredKey&) const = default;
};

inline bool has_expired(std::optional<int64_t> expires, int64_t now) {
  return expires && *expires <= now;
}

User read_user(std::string name, std::string_view text);
UserGroup read_group(std::string name, std::string_view text);
StoredKey read_stored_key(std::string_view text);
std::string text_of_user(const User& user);
std::string text_of_group(const UserGroup& group);
std::string text_of_key(const StoredKey& key);

// Formats one entry of the disabled list. `kind`: kUserKind with User::id, or kKeyKind.
std::string disabled_entry(std::string_view kind, std::string_view id);
bool lists_as_disabled(std::string_view list, std::string_view kind, std::string_view id);
std::vector<std::string> listed_as_disabled(std::string_view list, std::string_view kind);

struct BuiltInPolicy {
  std::string_view name;
  std::string_view text;
};
inline constexpr std::string_view kAdminPolicy = "admin";
std::span<const BuiltInPolicy> built_in_policies();
// Null: no built-in policy has this name.
const BuiltInPolicy* find_built_in(std::string_view name);

}  // namespace dogfs::nodes
