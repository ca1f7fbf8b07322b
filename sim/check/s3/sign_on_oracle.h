#pragma once
// The oracle of single sign-on: nobody gets or uses temporary credentials without the right, and
// nobody with the right is refused. It checks each request by itself. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/check/violation.h"

namespace dogfs::sim {

enum class TokenFlaw : uint8_t { kNone, kAudience, kIssuer, kExpired, kSignature, kNoGroup };

// One request for temporary credentials, or signed with them, that was clearly served or refused.
struct SignOnRequest {
  TokenFlaw flaw = TokenFlaw::kNone;
  bool leaver = false;         // the person's only group, or the parent key, is removed in the run
  bool beyond_policy = false;  // the session policy does not allow the request
  std::optional<Instant> ends = {};  // the credentials' expiry; absent when requesting them
  Instant key_ends = kNever;         // the expiry of the access key, if it signed the request
  Instant began = {};
  Instant ended = {};
  bool admitted = false;
  std::string answer = {};
};

struct SignOnHistory {
  std::vector<SignOnRequest> requests;
  Instant removal_began = kNever;  // when removal of the leaving users' group and key began
  Instant removal_done = kNever;
};

void check_sign_ons(const SignOnHistory& history, Violations& violations);

}  // namespace dogfs::sim
