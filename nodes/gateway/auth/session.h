#pragma once
// WebSession: what a browser or a program shows instead of its secret, for some hours. Nothing is
// kept of it: its token is signed with the secret of the access key, so that every gateway of the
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
  int64_t ends = 0;  // seconds since 1970
};

// From now on.
WebSession begin_session(std::string access_key, int64_t now);
std::string session_token(const WebSession& session, std::string_view secret);
// What a token says. Whether it is true, its signature has to tell. kDenied: it is none.
Result<WebSession> read_session(std::string_view token);
// kDenied: it was signed with another secret, or is over.
Result<void> check_session(std::string_view token, std::string_view secret, int64_t now);

// Gateways of other clusters on the same host have another, for cookies know no ports.
std::string session_cookie(const std::vector<AccessKey>& roots);

}  // namespace dogfs::nodes
