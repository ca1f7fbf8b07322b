// Sessions of access keys and of browsers: they end on time and with their key, and never have more
// rights than that key.

#include <array>

#include "nodes/gateway/auth/key_sessions.h"
#include "nodes/gateway/auth/session.h"
#include "sim/run/workloads/accounts/account_trials.h"
#include "sim/run/workloads/objects/random_settings.h"

namespace dogfs::sim {
namespace {

constexpr int kSessionsPerRun = 16;
constexpr const char* kNarrowingPolicy =
    R"({"Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}]})";

// A second of a session's life, or just beyond it.
int64_t draw_session_age(Random& random, int64_t seconds) {
  return pick_from(random,
                   std::array<int64_t, 5>{0, seconds - 1, seconds, seconds + 1, 9 * seconds});
}

bool is_narrowed_from(const nodes::Access::Holder& holder, const nodes::Access::Holder& parent,
                      const nodes::KeySession& session, const nodes::SessionRequest& wish) {
  const nodes::Caller& caller = holder.caller;
  return caller.id == parent.caller.id && !caller.root && caller.ends == session.key.ends &&
         caller.access_key == session.key.access_key && holder.secret == session.key.secret &&
         holder.secret != parent.secret && holder.session_name == wish.name &&
         caller.policies.size() == (parent.caller.root ? 1 : 0) &&
         caller.session_policy.has_value() != wish.policy.empty();
}

void try_key_session(Env& env, Violations& violations) {
  enum Change : uint8_t { kNewSecret, kNewUser, kRemovedKey, kOtherSession, kNone };
  constexpr std::array kChanges{"a new secret", "a new user", "a removed key",
                                "another session's key", "no change"};
  Random& random = env.random();
  const nodes::Access::Holder parent{
      {.access_key = "parent", .id = "pat.1", .name = "pat", .root = random.chance(1, 3)},
      "secret"};
  const nodes::SessionRequest wish{static_cast<int64_t>(random.between(900, 43'200)), "trial",
                                   random.chance(1, 2) ? kNarrowingPolicy : ""};
  const int64_t began = env.wall_now().seconds();
  const nodes::KeySession session = nodes::make_key_session(env, parent, wish);
  const auto change = random.chance(2, 3) ? kNone : static_cast<Change>(random.below(kNone));
  s3::Result<nodes::Access::Holder> found = parent;
  if (change == kNewSecret) found->secret += '2';
  if (change == kNewUser) found->caller.id += '2';
  if (change == kRemovedKey) found = s3::refuse(s3::ErrorCode::kInvalidAccessKeyId, "removed");
  const std::string key = session.key.access_key + (change == kOtherSession ? "2" : "");
  const int64_t age = draw_session_age(random, wish.seconds);
  const auto opened = nodes::open_key_session(std::move(found), key, session.token,
                                              WallTime{(began + age) * 1'000'000'000});
  const bool is_valid = change == kNone && age < wish.seconds;
  const auto refusal =
      change == kNone ? s3::ErrorCode::kExpiredToken : s3::ErrorCode::kInvalidToken;
  if (opened ? is_valid && is_narrowed_from(*opened, parent, session, wish)
             : !is_valid && opened.error().code == refusal)
    return;
  violations.add(opened ? Oracle::kRights : Oracle::kLockout,
                 "a key's session of {} s, after {} s and with {}, gets a wrong answer: {}",
                 wish.seconds, age, kChanges.at(change), opened ? "valid" : opened.error().message);
}

void try_web_session(Env& env, Violations& violations) {
  constexpr int64_t kSeconds = int64_t{12} * 3600;
  Random& random = env.random();
  const int64_t began = env.wall_now().seconds();
  nodes::WebSession session =
      nodes::begin_session(pick_from(random, std::array{"KEY", "pat@dogs.example"}), began);
  if (random.chance(1, 2)) session.session_token = "dogfs1token~parent";
  std::string token = nodes::session_token(session, "secret");
  const bool is_prolonged = random.chance(1, 6);
  const bool has_new_secret = random.chance(1, 6);
  if (is_prolonged) token.insert(token.rfind('.'), "0");
  const int64_t age = draw_session_age(random, kSeconds);
  const auto claims = nodes::read_session(token);
  const bool accepted =
      nodes::check_session(token, has_new_secret ? "new" : "secret", began + age) && claims &&
      claims->access_key == session.access_key && claims->session_token == session.session_token;
  if (accepted == (age < kSeconds && !is_prolonged && !has_new_secret)) return;
  violations.add(accepted ? Oracle::kRights : Oracle::kLockout,
                 "a browser's session is {} after {} s; end altered: {}, secret replaced: {}",
                 accepted ? "accepted" : "refused", age, is_prolonged, has_new_secret);
}

}  // namespace

void try_sessions(AccountTrialParts parts) {
  for (int session = 0; session < kSessionsPerRun; ++session) {
    try_key_session(parts.clients.env, parts.run.violations);
    try_web_session(parts.clients.env, parts.run.violations);
  }
  parts.tally["accounts.sessions"] += kSessionsPerRun;
}

}  // namespace dogfs::sim
