#include "sim/check/s3/sign_on_oracle.h"

#include <array>
#include <utility>

namespace dogfs::sim {
namespace {

// Gateways cache keys and policies for a second, by clocks that drift.
constexpr Duration kRemovalKnownWithin = 1200ms;

// Returns why the request had to be refused, or "" if it did not.
std::string_view ground_for_refusal(const SignOnHistory& history, const SignOnRequest& request) {
  constexpr auto kFlaws = std::to_array<std::string_view>(
      {"", "the token is for another audience", "the token is from another issuer",
       "the token has expired", "the token is signed with another key", "the person has no group"});
  if (request.beyond_policy) return "the session policy does not allow the request";
  if (request.ends && request.began >= *request.ends) return "the credentials have expired";
  if (request.began - kRemovalKnownWithin > request.key_ends) return "the access key has expired";
  if (request.leaver && request.began - kRemovalKnownWithin > history.removal_done)
    return "the person's group or the parent key was removed";
  return kFlaws.at(std::to_underlying(request.flaw));
}

bool may_be_refused(const SignOnHistory& history, const SignOnRequest& request) {
  return (request.ends && request.ended >= *request.ends) || request.ended >= request.key_ends ||
         (request.leaver && request.ended >= history.removal_began);
}

}  // namespace

void check_sign_ons(const SignOnHistory& history, Violations& violations) {
  for (const SignOnRequest& request : history.requests) {
    const std::string_view ground = ground_for_refusal(history, request);
    std::string_view kind =
        request.ends ? "a request with temporary credentials" : "a request for credentials";
    if (request.key_ends != kNever) kind = "a request with an access key";
    const Violation violation{.oracle = request.admitted ? Oracle::kRights : Oracle::kLockout,
                              .when = request.ended};
    if (request.admitted && !ground.empty())
      violations.add(violation, "{} was admitted, though {}", kind, ground);
    if (!request.admitted && ground.empty() && !may_be_refused(history, request))
      violations.add(violation, "{} was refused without a reason: {}", kind, request.answer);
  }
}

}  // namespace dogfs::sim
