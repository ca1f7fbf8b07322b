#pragma once
// Key sessions: temporary credentials that the holder of an access key, their parent, hands out.
// Nothing is stored. The token is sealed with the parent's secret, and the parent is looked up at
// each use. So a session ends with its parent, and never has more rights. Plain functions.
//
//   a token of core/oidc/session_token.h, "~", base64url(the parent's access key)

#include <optional>
#include <string>

#include "nodes/gateway/auth/access.h"

namespace dogfs::nodes {

struct KeySession {
  oidc::TemporaryKey key;
  std::string token;
};
// `parent` must be a long-term key.
KeySession make_key_session(Env& env, const Access::Holder& parent, const SessionRequest& wish);

// The access key that the token names as its parent. Nothing: it is no token of a key session.
std::optional<std::string> parent_key_of(std::string_view token);

// Verifies a session token. `parent` is the lookup result for the access key that issued it.
// Errors: kInvalidToken, kExpiredToken, or the error in `parent`.
s3::Result<Access::Holder> open_key_session(s3::Result<Access::Holder> parent,
                                            std::string_view access_key, std::string_view token,
                                            WallTime now);

}  // namespace dogfs::nodes
