#include "nodes/gateway/auth/temporary_keys.h"

#include <set>

#include "core/env/env.h"
#include "core/oidc/encoding.h"
#include "nodes/gateway/auth/users_secret.h"
#include "nodes/gateway/objects/errors.h"

namespace dogfs::nodes {
namespace {

std::string cited_groups(const std::vector<std::string>& groups) {
  constexpr size_t kCitedGroupsBytesMax = 1500;
  std::string text;
  for (size_t i = 0; i < groups.size(); ++i) {
    if (text.size() > kCitedGroupsBytesMax)
      return fmt::format("{} and {} more", text, groups.size() - i);
    text += (i == 0 ? "" : ", ") + oidc::quoted_for_message(groups[i]);
  }
  return text;
}

std::string why_no_group_counts(const oidc::SsoIdentity& person, const oidc::TemporaryKey& key) {
  if (person.groups.empty())
    return "The provider sent no groups in the claim that --oidc-groups-claim names";
  const std::string sent = "The provider sent the groups " + cited_groups(person.groups);
  if (key.groups.empty()) return sent + "; --oidc-groups lists none of them";
  return fmt::format("{}; --oidc-groups maps {} to no user group that has a policy", sent,
                     cited_groups(key.groups));
}

}  // namespace

TemporaryKeys::TemporaryKeys(Env& env, Users& users, std::string_view root_secret,
                             SignOnRules rules)
    : env_(env),
      users_(users),
      rules_(std::move(rules)),
      seal_(root_secret, rules_.issuer, rules_.client_id) {}

// Only mapped groups go into the token, which has to fit into a cookie.
oidc::TemporaryKey TemporaryKeys::make(const oidc::SsoIdentity& person,
                                       const SessionRequest& wish) const {
  std::set<std::string> groups;
  for (const std::string& group : person.groups)
    if (rules_.groups.contains(group)) groups.insert(group);
  return {.access_key = make_key_id(env_, "ASIA"),  // as Amazon marks temporary keys
          .secret = make_secret(env_),
          .ends = env_.wall_now().seconds() + std::min(wish.seconds, rules_.seconds_max),
          .person_id = oidc::person_id(rules_.issuer, person.subject),
          .name = "sso:" + person.name,
          .groups = {groups.begin(), groups.end()},
          .session_name = wish.name,
          .policy = wish.policy};
}

std::string TemporaryKeys::token_of(const oidc::TemporaryKey& key) const {
  crypto::Nonce nonce{};
  env_.secret_bytes(nonce);
  return seal_.seal(key, nonce);
}

s3::Result<oidc::TemporaryKey> TemporaryKeys::open(std::string_view access_key,
                                                   std::string_view token) const {
  auto key = rules_.issuer.empty() ? std::nullopt : seal_.open(token);
  if (key && key->access_key == access_key) return *std::move(key);
  return s3::refuse(s3::ErrorCode::kInvalidToken,
                    "The session token is not valid with this access key at this gateway. Get new "
                    "temporary credentials.");
}

Task<s3::Result<Caller>> TemporaryKeys::caller_of(oidc::TemporaryKey key) {
  User member;
  for (const std::string& group : key.groups)
    for (auto [row, end] = rules_.groups.equal_range(group); row != end; ++row)
      member.groups.push_back(row->second);
  CO_TRY(policies, to_s3_error(co_await users_.policies_of(std::move(member))));
  if (policies.empty())
    co_return s3::refuse(s3::ErrorCode::kAccessDenied,
                         "no group of {} has access here; ask an administrator", key.name);
  Caller caller{.access_key = key.access_key,
                .id = key.person_id,
                .name = key.name,
                .policies = std::move(policies),
                .ends = key.ends};
  if (!key.policy.empty())
    caller.session_policy = s3::Policy::load_user_policy(key.policy, "of the session");
  co_return caller;
}

Task<s3::Result<Caller>> TemporaryKeys::admit(oidc::SsoIdentity person, oidc::TemporaryKey key) {
  auto caller = co_await caller_of(key);
  if (!caller && caller.error().code == s3::ErrorCode::kAccessDenied)
    caller.error().message += ". " + why_no_group_counts(person, key);
  co_return caller;
}

}  // namespace dogfs::nodes
