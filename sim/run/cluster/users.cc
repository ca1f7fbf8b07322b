#include "sim/run/cluster/users.h"

#include <array>
#include <utility>

#include "core/env/env.h"
#include "nodes/gateway/auth/users.h"
#include "sim/run/cluster/keyring.h"

namespace dogfs::sim {
namespace {

// Treats kExists as success, since an earlier attempt of unknown outcome may have succeeded.
template <class T>
Result<void> made_by_now(const Result<T>& result) {
  if (result || result.error().is(Code::kExists)) return {};
  return fail(result.error());
}

}  // namespace

Task<Result<void>> create_user(Env& env, nodes::Client& root, std::string name,
                               std::string policy) {
  nodes::Users users(env, root, Keyring::root().secret, Keyring::root().access_key);
  const trust::ClientCredentials credentials = Keyring::credentials_of(name);
  const nodes::AccessKey key{.id = credentials.access_key, .secret = credentials.secret};
  CO_TRY_VOID(made_by_now(co_await users.add_user(name, "")));
  CO_TRY_VOID(made_by_now(co_await users.add_key(name, key)));
  if (policy.empty()) co_return Result<void>();
  CO_TRY_VOID(co_await users.add_policy(name, std::move(policy), true));
  CO_TRY_VOID(
      co_await users.change_user(name, [name](nodes::User& user) { user.policies = {name}; }));
  co_return Result<void>();
}

Task<Result<void>> spread_policies(Env& env, nodes::Client& root, std::string name,
                                   std::vector<std::string> policies) {
  nodes::Users users(env, root, Keyring::root().secret, Keyring::root().access_key);
  std::array<std::vector<std::string>, 3> holders;
  for (size_t i = 0; i < policies.size(); ++i) {
    const std::string policy = fmt::format("{}-{}", name, i);
    CO_TRY_VOID(co_await users.add_policy(policy, policies[i], true));
    holders.at(i % holders.size()).push_back(policy);
  }
  std::vector<std::string> groups;
  for (size_t i = 1; i < holders.size() && !holders.at(i).empty(); ++i) {
    groups.push_back(fmt::format("{}-team-{}", name, i));
    CO_TRY_VOID(made_by_now(co_await users.add_group(groups.back())));
    CO_TRY_VOID(co_await users.change_group(
        groups.back(), [&](nodes::UserGroup& group) { group.policies = holders.at(i); }));
  }
  CO_TRY_VOID(co_await users.change_user(name, [&](nodes::User& user) {
    user.policies = holders.front();
    user.groups = groups;
  }));
  co_return Result<void>();
}

Task<> create_user_with_retries(Env& env, nodes::Client& root, std::string name,
                                std::string policy) {
  for (;; co_await env.sleep(200ms)) {
    const auto made = co_await create_user(env, root, name, policy);
    if (made) co_return;
    env.log().info("the user {} is not made yet: {}", name, made.error());
  }
}

}  // namespace dogfs::sim
