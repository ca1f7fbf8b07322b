// Drawn changes of users, groups, access policies and keys. A model predicts each refusal, and the
// policies that a gateway finds for a key, for its sessions, and for a person of single sign-on.

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include "nodes/gateway/auth/key_sessions.h"
#include "sim/run/workloads/accounts/account_trials.h"
#include "sim/run/workloads/objects/random_settings.h"

namespace dogfs::sim {
namespace {

class AdministrationTrial {
 public:
  explicit AdministrationTrial(const AccountTrialParts& parts)
      : parts_(parts),
        env_(parts.clients.env),
        random_(parts.run.machines.random("administration", 0)),
        users_(env_, parts.clients.client, Keyring::root().secret, Keyring::root().access_key) {}

  Task<> run() {
    using T = AdministrationTrial;
    constexpr std::array kOpening{&T::add_policy,    &T::add_group,   &T::change_group,
                                  &T::remove_policy, &T::add_policy,  &T::add_user,
                                  &T::add_key,       &T::change_user, &T::look_up_key};
    constexpr std::array kSteps{&T::add_policy,  &T::remove_policy, &T::remove_policy,
                                &T::add_group,   &T::change_group,  &T::remove_group,
                                &T::add_user,    &T::change_user,   &T::change_user,
                                &T::remove_user, &T::add_key,       &T::change_key,
                                &T::look_up_key, &T::look_up_key,   &T::look_up_person};
    for (size_t step = 0; step < kStepsPerRun && !ended_; ++step) {
      // Most steps concern the first name of each kind, so that they meet.
      number_ = step < kOpening.size() || random_.chance(3, 4) ? 0 : 1;
      co_await (this->*(step < kOpening.size() ? kOpening.at(step) : pick_from(random_, kSteps)))();
    }
  }

 private:
  using Names = std::vector<std::string>;
  using Refusal = std::optional<Code>;
  static constexpr size_t kStepsPerRun = 24;
  static constexpr int64_t kHourSeconds = 3600;
  static constexpr const char* kPolicyText =
      R"({"Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]})";
  static constexpr const char* kBuiltInPolicy = "readonly";

  struct Key {
    std::string user;
    bool has_expired = false;
  };

  static std::string named(std::string_view kind, uint64_t number) {
    return fmt::format("trial-{}-{}", kind, number);
  }
  static Refusal refused_if(bool condition, Code code) {
    return condition ? Refusal(code) : std::nullopt;
  }
  static nodes::AccessKey key_named(const std::string& id) { return {id, "secret-of-" + id}; }

  // The product does not demand that these exist.
  Names draw_names(std::string_view kind) {
    Names names;
    for (const uint64_t number : {1, 0})
      if (random_.chance(1, 2)) names.push_back(named(kind, number));
    return names;
  }

  // Whether the step was done, as the model predicts.
  template <class Value>
  Task<bool> is_done(std::string step, Refusal refusal, Task<Result<Value>> task) {
    const Instant began = parts_.run.errors.now();
    const Result<Value> result = co_await std::move(task);
    if (result ? !refusal : refusal == result.error().code) {
      ++parts_.tally[result ? "accounts.changes" : "accounts.refusals"];
      co_return result.has_value();
    }
    ended_ = true;
    // An interrupted replacement may have left the cluster with another root key.
    const bool may_lack_root_key =
        step.starts_with("adding the key") && parts_.run.scenario.guarding.change_every > 0s;
    if (result)
      parts_.run.violations.add(Oracle::kRights, "{} is done instead of {}", step, *refusal);
    else if (!may_lack_root_key || !result.error().is(Code::kPrecondition))
      parts_.run.errors.judge(step, began, result.error());
    co_return false;
  }

  Task<> add_policy() {
    const std::string name = named("policy", number_);
    const bool replaces = random_.chance(1, 2);
    if (co_await is_done("adding the policy " + name,
                         refused_if(policies_.contains(name) && !replaces, Code::kExists),
                         users_.add_policy(name, kPolicyText, replaces)))
      policies_.insert(name);
  }

  Task<> remove_policy() {
    const std::string name = random_.chance(1, 8) ? kBuiltInPolicy : named("policy", number_);
    bool is_held = name == kBuiltInPolicy;
    for (const auto& [group, held] : groups_) is_held |= std::ranges::count(held, name) > 0;
    for (const auto& [user, own] : members_) is_held |= std::ranges::count(own.policies, name) > 0;
    const bool exists = name == kBuiltInPolicy || policies_.contains(name);
    if (co_await is_done("removing the policy " + name,
                         exists ? refused_if(is_held, Code::kPrecondition) : Code::kNotFound,
                         users_.remove_policy(name)))
      policies_.erase(name);
  }

  Task<> add_group() {
    const std::string name = named("group", number_);
    if (co_await is_done("adding the group " + name,
                         refused_if(groups_.contains(name), Code::kExists), users_.add_group(name)))
      groups_[name];
  }

  Task<> change_group() {
    const std::string name = named("group", number_);
    const Names held = draw_names("policy");
    const auto change = [&held](nodes::UserGroup& group) { group.policies = held; };
    if (co_await is_done("changing the group " + name,
                         refused_if(!groups_.contains(name), Code::kNotFound),
                         users_.change_group(name, change)))
      groups_[name] = held;
  }

  Task<> remove_group() {
    const std::string name = named("group", number_);
    Refusal refusal = refused_if(!groups_.contains(name), Code::kNotFound);
    for (const auto& [user, own] : members_)
      if (std::ranges::count(own.groups, name) > 0) refusal = Code::kPrecondition;
    if (co_await is_done("removing the group " + name, refusal, users_.remove_group(name)))
      groups_.erase(name);
  }

  Task<> add_user() {
    const std::string name = named("user", number_);
    if (co_await is_done("adding the user " + name,
                         refused_if(members_.contains(name), Code::kExists),
                         users_.add_user(name, "")))
      members_[name];
  }

  Task<> change_user() {
    const std::string name = named("user", number_);
    const nodes::User wanted{.disabled = random_.chance(1, 4),
                             .groups = draw_names("group"),
                             .policies = random_.chance(2, 3) ? draw_names("policy") : Names()};
    const auto change = [&wanted](nodes::User& user) {
      user.disabled = wanted.disabled;
      user.groups = wanted.groups;
      user.policies = wanted.policies;
    };
    if (co_await is_done("changing the user " + name,
                         refused_if(!members_.contains(name), Code::kNotFound),
                         users_.change_user(name, change)))
      members_[name] = wanted;
  }

  Task<> remove_user() {
    const std::string name = named("user", number_);
    if (!co_await is_done("removing the user " + name,
                          refused_if(!members_.contains(name), Code::kNotFound),
                          users_.remove_user(name)))
      co_return;
    members_.erase(name);
    std::erase_if(keys_, [&](const auto& key) { return key.second.user == name; });
  }

  std::optional<int64_t> expiry_for(bool has_expired) {
    if (!has_expired && random_.chance(1, 2)) return std::nullopt;
    return env_.wall_now().seconds() + (has_expired ? 0 : kHourSeconds);
  }

  Task<> add_key() {
    const std::string id = named("key", number_);
    const Key key{named("user", random_.below(number_ + 1)), random_.chance(1, 6)};
    const Refusal refusal = members_.contains(key.user)
                                ? refused_if(keys_.contains(id), Code::kExists)
                                : Code::kNotFound;
    if (co_await is_done("adding the key " + id, refusal,
                         users_.add_key(key.user, key_named(id), expiry_for(key.has_expired))))
      keys_[id] = key;
  }

  Task<> change_key() {
    const std::string id = named("key", number_);
    const Refusal refusal = refused_if(!keys_.contains(id), Code::kNotFound);
    if (random_.chance(1, 3)) {
      if (co_await is_done("removing the key " + id, refusal, users_.remove_key(id)))
        keys_.erase(id);
      co_return;
    }
    const bool has_expired = random_.chance(1, 2);
    if (co_await is_done("dating the key " + id, refusal,
                         users_.set_key_expiry(id, expiry_for(has_expired))))
      keys_[id].has_expired = has_expired;
  }

  std::string policies_of(const nodes::User& user) const {
    std::set<std::string> names(user.policies.begin(), user.policies.end());
    for (const auto& [group, held] : groups_)
      if (std::ranges::count(user.groups, group) > 0) names.insert(held.begin(), held.end());
    std::erase_if(names, [this](const std::string& name) { return !policies_.contains(name); });
    return fmt::format("[{}]", fmt::join(names, ", "));
  }

  // A new gateway, whose cache is empty.
  nodes::Access make_access() {
    return {env_,
            parts_.clients.client,
            objects_,
            {{Keyring::root().access_key, Keyring::root().secret}},
            {.issuer = "https://provider.example",
             .client_id = "dogfs",
             .groups = {{"staff", named("group", 0)}, {"staff", named("group", 1)}},
             .seconds_max = kHourSeconds}};
  }

  // `expected`: the holder's policies; empty if the credential must be refused.
  Task<std::optional<nodes::Access::Holder>> look_up(std::string credential, std::string expected,
                                                     std::string id, std::string token) {
    using enum s3::ErrorCode;
    nodes::Access access = make_access();
    const auto holder = co_await access.find_key(std::move(id), std::move(token));
    constexpr std::array kRefusals{kInvalidAccessKeyId, kInvalidToken, kExpiredToken,
                                   kAccessDenied};
    // A gateway hides the code of an outage.
    if (!holder && std::ranges::count(kRefusals, holder.error().code) == 0) co_return std::nullopt;
    std::set<std::string> names;
    if (holder)
      for (const s3::Policy& policy : holder->caller.policies) names.insert(policy.name());
    const std::string found = holder ? fmt::format("[{}]", fmt::join(names, ", ")) : "";
    ++parts_.tally["accounts.lookups"];
    if (found != expected) {
      ended_ = true;
      parts_.run.violations.add(
          holder ? Oracle::kRights : Oracle::kLockout, "{} gets {} instead of {}", credential,
          holder ? found : holder.error().message, expected.empty() ? "a refusal" : expected);
    }
    co_return holder ? std::optional(*holder) : std::nullopt;
  }

  // Also looks up the key's first session, which may be older than changes of its user.
  Task<> look_up_key() {
    const std::string id = named("key", number_);
    const auto key = keys_.find(id);
    const bool works =
        key != keys_.end() && !key->second.has_expired && !members_[key->second.user].disabled;
    const std::string expected = works ? policies_of(members_[key->second.user]) : "";
    const auto holder = co_await look_up("the key " + id, expected, id, "");
    if (works && !holder) co_return;
    if (holder && !sessions_.contains(id))
      sessions_[id] = {nodes::make_key_session(env_, *holder, {kHourSeconds, "trial"}),
                       holder->caller.id};
    if (!sessions_.contains(id)) co_return;
    const auto& [session, user_id] = sessions_[id];
    const bool lives = holder && holder->caller.id == user_id;
    co_await look_up("a session of " + id, lives ? expected : "", session.key.access_key,
                     session.token);
  }

  Task<> look_up_person() {
    const bool is_staff = random_.chance(3, 4);
    const int64_t seconds = pick_from(random_, std::array<int64_t, 3>{0, 900, 2 * kHourSeconds});
    nodes::Access access = make_access();
    const oidc::TemporaryKey key = access.temporary_keys().make(
        {"subject", "sam", {is_staff ? "staff" : "guests"}}, {seconds, "trial"});
    if (key.ends != env_.wall_now().seconds() + std::min(seconds, kHourSeconds))
      parts_.run.violations.add(Oracle::kRights, "a sign-on for {} s has a wrong end", seconds);
    std::string expected = policies_of({.groups = {named("group", 0), named("group", 1)}});
    if (!is_staff || seconds == 0 || expected == "[]") expected.clear();
    co_await look_up(fmt::format("a sign-on for {} s", seconds), expected, key.access_key,
                     access.temporary_keys().token_of(key));
  }

  const AccountTrialParts parts_;
  Env& env_;
  Random random_;
  nodes::Users users_;
  nodes::ObjectStore objects_{env_, parts_.clients.client};
  uint64_t number_ = 0;  // in the names of the present step
  bool ended_ = false;

  std::set<std::string> policies_;
  std::map<std::string, Names> groups_;
  std::map<std::string, nodes::User> members_;
  std::map<std::string, Key> keys_;
  std::map<std::string, std::pair<nodes::KeySession, std::string>> sessions_;  // with the user's id
};

}  // namespace

Task<> try_administration(AccountTrialParts parts) {
  AdministrationTrial trial(parts);
  co_await trial.run();
}

}  // namespace dogfs::sim
