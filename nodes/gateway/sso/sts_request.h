#pragma once
// The parameters of a request to Amazon's Security Token Service, version 2011-06-15, as far as the
// gateway understands them. Pure.

#include <expected>
#include <string>
#include <string_view>

#include "core/http/percent.h"
#include "nodes/gateway/auth/temporary_keys.h"

namespace dogfs::nodes {

// STS has codes of its own, such as InvalidIdentityToken.
struct StsError {
  int status = 400;
  std::string_view code;
  std::string message;
  bool failed_login = false;
};
template <class T = void>
using StsResult = std::expected<T, StsError>;

enum class StsAction : uint8_t {
  kGetCallerIdentity,
  kAssumeRoleWithWebIdentity,
  kAssumeRole,
  kGetSessionToken
};
std::string_view sts_action_name(StsAction action);

struct StsRequest {
  StsAction action = StsAction::kGetCallerIdentity;
  std::string token = {};  // the identity provider's token
  SessionRequest wish = {};
};

// Parses an STS request, and refuses unknown actions and parameters. `seconds_max` is the longest
// single sign-on session.
StsResult<StsRequest> read_sts_request(const http::Query& parameters, int64_t seconds_max);

}  // namespace dogfs::nodes
