#include "nodes/access/user_texts.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace dogfs::nodes {
namespace {

using UserJson = nlohmann::json;

constexpr std::array kBuiltIn = {
    BuiltInPolicy{"admin", R"({"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Action": "*", "Resource": "*"}]})"},
    BuiltInPolicy{"metrics", R"({"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Action": "admin:Prometheus", "Resource": "*"}]})"},
    BuiltInPolicy{"own-buckets", R"({"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Action": ["s3:CreateBucket", "s3:ListAllMyBuckets"], "Resource": "*"}]})"},
    BuiltInPolicy{"readonly", R"({"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Action": ["s3:Get*", "s3:List*"], "Resource": "*"}]})"},
    BuiltInPolicy{"readwrite", R"({"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]})"}};

// Empty if the field is absent or has another type.
std::string text_in(const UserJson& json, const char* name) {
  return json.is_object() && json.contains(name) && json.at(name).is_string()
             ? json.at(name).get<std::string>()
             : std::string();
}

std::vector<std::string> names_in(const UserJson& json, const char* name) {
  std::vector<std::string> out;
  if (json.is_object() && json.contains(name) && json.at(name).is_array())
    for (const UserJson& item : json.at(name))
      if (item.is_string()) out.push_back(item.get<std::string>());
  return out;
}

// A key that expires names its user in another field. Releases that know no expiry then find no
// user, and refuse the key.
const char* holder_field(bool expires) { return expires ? "user_until_expiry" : "user"; }

// An expiry that cannot be parsed counts as passed.
std::optional<int64_t> expiry_in(const UserJson& json) {
  if (!json.contains("expires")) return std::nullopt;
  return json.at("expires").is_number_integer() ? json.at("expires").get<int64_t>() : 0;
}

UserJson json_of(std::string_view text) { return UserJson::parse(text, nullptr, false); }

}  // namespace

User read_user(std::string name, std::string_view text) {
  const UserJson json = json_of(text);
  return {.name = std::move(name),
          .id = text_in(json, "id"),
          .mail = text_in(json, "mail"),
          .disabled = json.is_object() && json.contains("disabled") && json.at("disabled") != false,
          .groups = names_in(json, "groups"),
          .policies = names_in(json, "policies")};
}

UserGroup read_group(std::string name, std::string_view text) {
  return {.name = std::move(name), .policies = names_in(json_of(text), "policies")};
}

StoredKey read_stored_key(std::string_view text) {
  const UserJson json = json_of(text);
  return {.user_id = text_in(json, holder_field(json.contains("expires"))),
          .wrapped_secret = text_in(json, "secret"),
          .sealed_secrets = names_in(json, "sealed"),
          .public_key = text_in(json, "public"),
          .endorsement = text_in(json, "endorsement"),
          .expires = expiry_in(json)};
}

std::string text_of_user(const User& user) {
  return UserJson{{"id", user.id},
                  {"mail", user.mail},
                  {"disabled", user.disabled},
                  {"groups", user.groups},
                  {"policies", user.policies}}
      .dump();
}

std::string text_of_group(const UserGroup& group) {
  return UserJson{{"policies", group.policies}}.dump();
}

std::string text_of_key(const StoredKey& key) {
  UserJson json{{holder_field(key.expires.has_value()), key.user_id},
                {"secret", key.wrapped_secret}};
  if (key.expires) json["expires"] = *key.expires;
  if (!key.sealed_secrets.empty()) json["sealed"] = key.sealed_secrets;
  if (!key.public_key.empty()) json["public"] = key.public_key;
  if (!key.endorsement.empty()) json["endorsement"] = key.endorsement;
  return json.dump();
}

std::string disabled_entry(std::string_view kind, std::string_view id) {
  return fmt::format("[{}/{}]", kind, id);
}

bool lists_as_disabled(std::string_view list, std::string_view kind, std::string_view id) {
  return list.contains(disabled_entry(kind, id));
}

std::vector<std::string> listed_as_disabled(std::string_view list, std::string_view kind) {
  const std::string opening = fmt::format("[{}/", kind);
  std::vector<std::string> ids;
  for (size_t at = list.find(opening); at != list.npos; at = list.find(opening, at)) {
    at += opening.size();
    const std::string_view id = list.substr(at, list.find(']', at) - at);
    if (!id.empty() && !id.contains('/')) ids.emplace_back(id);
  }
  return ids;
}

std::span<const BuiltInPolicy> built_in_policies() { return kBuiltIn; }

const BuiltInPolicy* find_built_in(std::string_view name) {
  const auto* const found = std::ranges::find(kBuiltIn, name, &BuiltInPolicy::name);
  return found == kBuiltIn.end() ? nullptr : found;
}

}  // namespace dogfs::nodes
