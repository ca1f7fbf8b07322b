#include "nodes/gateway/auth/key_sessions.h"

#include "core/env/env.h"
#include "core/oidc/encoding.h"
#include "nodes/gateway/auth/users_secret.h"

namespace dogfs::nodes {
namespace {

constexpr char kParentMark = '~';
constexpr std::string_view kSessionKeyPrefix = "ASIA";
constexpr std::string_view kRootSessionPolicy =
    R"({"Statement": [{"Effect": "Allow", "Action": ["s3:*", "admin:*"], "Resource": "*"}]})";

// The seal includes the user id, so a later user with the same name and key cannot open the token.
oidc::SessionSeal seal_of_parent(const Access::Holder& parent) {
  return {parent.secret, parent.caller.id, parent.caller.access_key};
}

}  // namespace

KeySession make_key_session(Env& env, const Access::Holder& parent, const SessionRequest& wish) {
  oidc::TemporaryKey key{.access_key = make_key_id(env, kSessionKeyPrefix),
                         .secret = make_secret(env),
                         .ends = env.wall_now().seconds() + wish.seconds,
                         .session_name = wish.name,
                         .policy = wish.policy};
  crypto::Nonce nonce{};
  env.secret_bytes(nonce);
  std::string token = seal_of_parent(parent).seal(key, nonce) + kParentMark +
                      oidc::to_base64url(parent.caller.access_key);
  return {std::move(key), std::move(token)};
}

std::optional<std::string> parent_key_of(std::string_view token) {
  const size_t mark = token.find(kParentMark);
  return mark == token.npos ? std::nullopt : oidc::from_base64url(token.substr(mark + 1));
}

// The issuing key's holder can put anything into a token, so a token may only narrow that key's
// rights.
s3::Result<Access::Holder> open_key_session(s3::Result<Access::Holder> parent,
                                            std::string_view access_key, std::string_view token,
                                            WallTime now) {
  if (!parent && parent.error().code != s3::ErrorCode::kInvalidAccessKeyId) return parent;
  auto key = parent ? seal_of_parent(*parent).open(token.substr(0, token.find(kParentMark)))
                    : std::nullopt;
  if (!key || key->access_key != access_key || !access_key.starts_with(kSessionKeyPrefix))
    return s3::refuse(s3::ErrorCode::kInvalidToken,
                      "The session token is not valid with this access key, or the key that asked "
                      "for it has ended. Get new temporary credentials.");
  if (now.seconds() >= key->ends)
    return s3::refuse(s3::ErrorCode::kExpiredToken,
                      "The temporary credentials have expired. Get new ones.");
  Caller caller = std::move(parent->caller);
  caller.access_key = access_key;
  caller.ends = key->ends;
  // No policy binds the root key, so its sessions are ordinary admins.
  if (std::exchange(caller.root, false))
    caller.policies = {s3::Policy::load_user_policy(kRootSessionPolicy, "of the root key")};
  if (!key->policy.empty())
    caller.session_policy = s3::Policy::load_user_policy(key->policy, "of the session");
  return Access::Holder{std::move(caller), std::move(key->secret), std::move(key->session_name)};
}

}  // namespace dogfs::nodes
