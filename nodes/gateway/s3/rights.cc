#include "nodes/gateway/s3/rights.h"

#include <algorithm>

#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/gateway/s3/condition_keys.h"

namespace dogfs::nodes::s3api {
namespace {

bool is_needed(const S3Call& call, const RequiredRight& right) {
  return !right.action.empty() && (right.needed == nullptr || right.needed(call));
}

// Tools ask to bypass governance with every deletion, so demand that right only if a lock needs it.
Task<Done> check_bypass(S3Call& call, std::string action, ObjectRequest& request,
                        AccessFacts& facts) {
  if (request.version.empty()) co_return Done();
  Done allowed = co_await call.access.check(call.caller, std::move(action), request, facts);
  if (allowed) co_return allowed;
  CO_TRY(version, co_await call.objects.look(request));
  const auto retention = version ? metadata::retention_of(version->labels) : std::nullopt;
  const bool governed =
      retention && !retention->released && retention->mode == metadata::RetentionMode::kGovernance;
  co_return governed ? allowed : Done();
}

Task<Done> admit_call(S3Call& call, ObjectRequest& request, AdmissionCheck further) {
  CO_TRY_VOID(co_await check_rights(call, request, operation_facts(call)));
  if (further) CO_TRY_VOID(co_await further(request));
  co_return Done();
}

}  // namespace

void guard(S3Call& call, AdmissionCheck further) {
  call.request.admitted = false;
  call.request.admit = [&call, further = std::move(further)](ObjectRequest& request) {
    return admit_call(call, request, further);
  };
}

Task<Done> check_rights(S3Call& call, ObjectRequest& request, AccessFacts facts) {
  for (const RequiredRight& right : call.operation->rights) {
    if (!is_needed(call, right)) continue;
    const std::string action(right.action);
    if (right.subject == ActionSubject::kNamed)
      CO_TRY_VOID(co_await call.access.check(call.caller, action, request, facts));
    if (right.subject == ActionSubject::kNew)
      CO_TRY_VOID(co_await call.access.check_new(call.caller, action, request, facts));
    if (right.subject == ActionSubject::kGoverned)
      CO_TRY_VOID(co_await check_bypass(call, action, request, facts));
  }
  co_return check_expected_owner(call, *request.bucket);
}

Task<Done> check_source_rights(S3Call& call, ObjectRequest& source) {
  const AccessFacts facts = request_facts(call);
  for (const RequiredRight& right : call.operation->rights)
    if (right.subject == ActionSubject::kSource && is_needed(call, right))
      CO_TRY_VOID(
          co_await call.access.check(call.caller, std::string(right.action), source, facts));
  co_return check_expected_owner(call, *source.bucket, "x-amz-source-expected-bucket-owner");
}

Done check_account_rights(const S3Call& call) {
  const AccessFacts facts = operation_facts(call);
  for (const RequiredRight& right : call.operation->rights)
    if (right.subject == ActionSubject::kAccount && is_needed(call, right))
      TRY_VOID(call.access.check_own(call.caller, right.action, call.bucket_name(), facts));
  return {};
}

Task<bool> may_show(S3Call& call, std::string action, metadata::ObjectVersion object) {
  CHECK(std::ranges::count(call.operation->rights, action, &RequiredRight::action) == 1,
        "the operation's row names the action");
  ObjectRequest found = call.request;
  found.seen.emplace(std::move(object));
  const AccessFacts facts = operation_facts(call);
  co_return (co_await call.access.check(call.caller, std::move(action), found, facts)).has_value();
}

Done check_expected_owner(const S3Call& call, const Bucket& bucket, std::string_view header) {
  if (call.headers.find(header).value_or(bucket.owner) == bucket.owner) return {};
  return s3::refuse(s3::ErrorCode::kAccessDenied, "Access Denied: the bucket has another owner");
}

}  // namespace dogfs::nodes::s3api
