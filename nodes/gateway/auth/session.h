#pragma once
// WebSession: a log-in of a browser or a program, valid for some hours. The gateway stores
// nothing: its token is signed with the secret of the access key, so that every gateway of the
// cluster can check it, and none needs to be told of its end. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "nodes/gateway/auth/users.h"

namespace dogfs::nodes {

struct WebSession {
  std::string access_key;
  int64_t ends = 0;                // seconds since 1970
  std::string session_token = {};  // set for a temporary access key
};

// A session that begins at `now`.
WebSession begin_session(std::string access_key, int64_t now);
std::string session_token(const WebSession& session, std::string_view secret);
// The claims of a token, which check_session() has to verify. kDenied: it is malformed.
Result<WebSession> read_session(std::string_view token);
// Returns kDenied if the token was signed with another secret, or has expired.
Result<void> check_session(std::string_view token, std::string_view secret, int64_t now);

// The cookie's name differs between clusters on one host, because cookies ignore ports.
std::string session_cookie(const std::vector<AccessKey>& roots);

}  // namespace dogfs::nodes
