// Users over REST: their access keys, groups and access policies, and the audit log of their
// changes.

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "nodes/gateway/auth/key_dates.h"
#include "nodes/gateway/auth/policy_check.h"
#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/rest/admin/audit_words.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;

constexpr uint64_t kAuditPageMax = 200;

// Absent when the body has no such member.
std::optional<std::vector<std::string>> names_in(const json& body, const char* member) {
  const auto found = body.find(member);
  if (found == body.end() || !found->is_array()) return std::nullopt;
  std::vector<std::string> out;
  for (const json& name : *found)
    if (name.is_string()) out.push_back(name.get<std::string>());
  return out;
}

// A misspelt name would go unnoticed later: a missing policy neither allows nor denies.
Task<Result<void>> check_policies(RestCall& call, std::vector<std::string> names) {
  for (std::string& name : names)
    CO_TRY_VOID(co_await call.access.users().find_policy(std::move(name)));
  co_return Result<void>();
}

Task<Result<void>> check_groups(RestCall& call, std::vector<std::string> names) {
  for (std::string& name : names)
    CO_TRY_VOID(co_await call.access.users().find_group(std::move(name)));
  co_return Result<void>();
}

Result<void> check_may_make_keys(const RestCall& call) {
  if (!call.caller.temporary()) return {};
  return fail(Code::kDenied,
              "a temporary session cannot make or prolong access keys, which would outlive it; log "
              "in with an access key");
}

// Returns nothing if the key should never expire.
Result<std::optional<int64_t>> requested_expiry(const RestCall& call, const json& body) {
  TRY(seconds, number_of(body, "seconds", UINT32_MAX));
  if (!seconds) return std::nullopt;
  TRY(expires, expiry_after(*seconds, call.env.wall_now()));
  return expires;
}

json key_json(const UserKey& key) {
  return {{"user", key.user}, {"access_key", key.key.id}, {"secret_key", key.key.secret}};
}

}  // namespace

Task<Result<void>> list_users(RestCall& call) {
  Users& users = call.access.users();
  CO_TRY(all, co_await users.list_users());
  CO_TRY(keys, co_await users.list_keys());
  CO_TRY(policies, co_await users.list_policies());
  json listed = json::array();
  for (const User& user : all) {
    json own = json::array();
    for (const UserKey& key : keys)
      if (key.user_id == user.id) own.push_back(key.key.id);
    listed.push_back({{"name", user.name},
                      {"disabled", user.disabled},
                      {"groups", user.groups},
                      {"policies", user.policies},
                      {"keys", own}});
  }
  json names = json::array();
  for (const UserPolicy& policy : policies) names.push_back(policy.name);
  co_return co_await call.answer({{"users", listed}, {"policies", names}});
}

Task<Result<void>> add_user(RestCall& call) {
  CO_TRY_VOID(check_may_make_keys(call));
  CO_TRY(body, co_await call.read_json());
  CO_TRY(name, text_of(body, "name"));
  const auto policies = names_in(body, "policies").value_or(std::vector<std::string>());
  CO_TRY_VOID(co_await check_policies(call, policies));
  CO_TRY(expires, requested_expiry(call, body));
  Users& users = call.access.users();
  CO_TRY_VOID(co_await users.add_user(name, ""));
  CO_TRY_VOID(
      co_await users.change_user(name, [&policies](User& user) { user.policies = policies; }));
  CO_TRY(key, co_await users.add_key(name, std::nullopt, expires));
  co_return co_await call.answer(key_json(key));
}

Task<Result<void>> change_user(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  const auto policies = names_in(body, "policies");
  if (policies) CO_TRY_VOID(co_await check_policies(call, *policies));
  const auto groups = names_in(body, "groups");
  if (groups) CO_TRY_VOID(co_await check_groups(call, *groups));
  const bool says_disabled = body.contains("disabled");
  const bool disabled = flag_of(body, "disabled");
  const auto change = [&](User& user) {
    if (policies) user.policies = *policies;
    if (groups) user.groups = *groups;
    if (says_disabled) user.disabled = disabled;
  };
  const std::string name = call.path.substr(1);
  CO_TRY_VOID(co_await call.access.users().change_user(name, change));
  co_return co_await call.answer({{"name", name}});
}

Task<Result<void>> remove_user(RestCall& call) {
  const std::string name = call.path.substr(1);
  CO_TRY_VOID(co_await call.access.users().remove_user(name));
  co_return co_await call.answer({{"removed", name}});
}

Task<Result<void>> add_key(RestCall& call) {
  CO_TRY_VOID(check_may_make_keys(call));
  CO_TRY(body, co_await call.read_json());
  CO_TRY(user, text_of(body, "user"));
  CO_TRY(expires, requested_expiry(call, body));
  CO_TRY(key, co_await call.access.users().add_key(user, std::nullopt, expires));
  co_return co_await call.answer(key_json(key));
}

Task<Result<void>> list_access_keys(RestCall& call) {
  CO_TRY(keys, co_await call.access.users().list_keys());
  auto uses = co_await collect_key_uses(call.env, call.client, call.admin.connections());
  if (uses) uses->merge(call.access.key_uses().text());
  json listed = json::array();
  for (const UserKey& key : keys) listed.push_back(key_dates_json(key, uses, call.env.wall_now()));
  co_return co_await call.answer({{"keys", listed}});
}

Task<Result<void>> set_key_expiry(RestCall& call) {
  CO_TRY_VOID(check_may_make_keys(call));
  CO_TRY(body, co_await call.read_json());
  CO_TRY(expires, requested_expiry(call, body));
  if (expires.has_value() == flag_of(body, "never"))
    co_return fail(Code::kInvalid, R"(give either "seconds" from now, or "never": true)");
  const std::string id = call.path.substr(1);
  CO_TRY_VOID(co_await call.access.users().set_key_expiry(id, expires));
  co_return co_await call.answer({{"access_key", id}});
}

Task<Result<void>> remove_key(RestCall& call) {
  const std::string id = call.path.substr(1);
  CO_TRY_VOID(co_await call.access.users().remove_key(id));
  co_return co_await call.answer({{"removed", id}});
}

Task<Result<void>> list_user_groups(RestCall& call) {
  CO_TRY(groups, co_await call.access.users().list_groups());
  json listed = json::array();
  for (const UserGroup& group : groups)
    listed.push_back({{"name", group.name}, {"policies", group.policies}});
  co_return co_await call.answer({{"groups", listed}});
}

Task<Result<void>> add_user_group(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(name, text_of(body, "name"));
  CO_TRY_VOID(co_await call.access.users().add_group(name));
  co_return co_await call.answer({{"name", name}});
}

Task<Result<void>> change_user_group(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  const auto policies = names_in(body, "policies");
  if (!policies) co_return fail(Code::kInvalid, R"(the body must have the member "policies")");
  CO_TRY_VOID(co_await check_policies(call, *policies));
  const std::string name = call.path.substr(1);
  CO_TRY_VOID(co_await call.access.users().change_group(
      name, [&policies](UserGroup& group) { group.policies = *policies; }));
  co_return co_await call.answer({{"name", name}});
}

Task<Result<void>> remove_user_group(RestCall& call) {
  const std::string name = call.path.substr(1);
  CO_TRY_VOID(co_await call.access.users().remove_group(name));
  co_return co_await call.answer({{"removed", name}});
}

Task<Result<void>> list_policies(RestCall& call) {
  CO_TRY(policies, co_await call.access.users().list_policies());
  json listed = json::array();
  for (const UserPolicy& policy : policies)
    listed.push_back({{"name", policy.name}, {"text", policy.text}, {"built_in", policy.built_in}});
  co_return co_await call.answer({{"policies", listed}});
}

Task<Result<void>> store_policy(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(text, text_of(body, "text"));
  const std::string name = call.path.substr(1);
  CO_TRY_VOID(
      co_await call.access.users().add_policy(name, std::move(text), flag_of(body, "replace")));
  co_return co_await call.answer({{"name", name}});
}

Task<Result<void>> remove_policy(RestCall& call) {
  const std::string name = call.path.substr(1);
  CO_TRY_VOID(co_await call.access.users().remove_policy(name));
  co_return co_await call.answer({{"removed", name}});
}

Task<Result<void>> check_user_access(RestCall& call) {
  PolicyCheck check{.user = call.parameter("user"),
                    .action = call.parameter("action"),
                    .resource = call.parameter("resource", "*"),
                    .version = call.parameter("version")};
  for (const auto& [name, value] : call.query)
    if (name == "condition") check.conditions.push_back(value);
  CO_TRY(verdict, co_await explain_access(call.access.users(), call.objects, std::move(check),
                                          call.env.wall_now()));
  co_return co_await call.answer(std::move(verdict));
}

Task<Result<void>> list_audit_records(RestCall& call) {
  CO_TRY(limit, call.number("limit", kAuditPageMax, kAuditPageMax));
  CO_TRY(before, call.number("before", UINT64_MAX, UINT64_MAX));
  CO_TRY_VOID(co_await call.exchange.reserve(kListingMemory));
  auto found =
      call.records.audited({.before = before, .text = call.parameter("find"), .limit = limit + 1});
  const bool more = found.size() > limit;
  if (more) found.pop_back();
  json records = json::array();
  for (const AuditTrail::Record& record : found)
    records.push_back({{"number", record.number},
                       {"time", http::iso_date(record.time.seconds())},
                       {"user", record.note.user},
                       {"from", peer_text(record.from)},
                       {"action", record.note.operation},
                       {"title", operation_title(record.note.operation)},
                       {"path", record.note.path},
                       {"detail", record.note.detail},
                       {"outcome", record.note.error.empty() ? "ok" : record.note.error},
                       {"request", fmt::format("{:016X}", record.request)}});
  co_return co_await call.answer({{"records", records}, {"more", more}});
}

}  // namespace dogfs::nodes::rest
