#include "nodes/gateway/rest/decisions.h"

#include <algorithm>

#include "nodes/gateway/rest/files/key_pages.h"
#include "nodes/gateway/rest/routes.h"

namespace dogfs::nodes::rest {
namespace {

Result<bool> as_question(const s3::Result<>& decision) {
  if (decision) return true;
  const Error error = from_s3(decision.error());
  if (error.is(Code::kDenied) || error.is(Code::kNotFound)) return false;
  return fail(error);
}

Task<s3::Result<>> admit_creation(RestCall& call, ObjectRequest& request, AccessFacts facts,
                                  bool tagged) {
  CO_TRY_VOID(co_await check_action(call, "s3:PutObject", request, facts));
  if (tagged)
    CO_TRY_VOID(co_await check_action(call, "s3:PutObjectTagging", request, facts,
                                      AccessSubject::kNewObject));
  co_return co_await call.access.grant_ownership(call.caller, request);
}

}  // namespace

Task<s3::Result<>> check_action(RestCall& call, std::string action, ObjectRequest& request,
                                AccessFacts facts, AccessSubject subject) {
  if (std::ranges::count(action_names(call.actions), action) == 0)
    co_return s3::refuse(s3::ErrorCode::kInternalError, "the route does not name the action {}",
                         action);
  const auto check = subject == AccessSubject::kNewObject ? &Access::check_new : &Access::check;
  auto decision = co_await (call.access.*check)(call.caller, action, request, facts);
  if (decision || decision.error().code != s3::ErrorCode::kAccessDenied) co_return decision;
  const std::vector<std::string> prefix = facts.find("s3:prefix");
  co_return s3::refuse(
      s3::ErrorCode::kAccessDenied, "no access policy lets {} do this with {}{}: {}",
      call.caller.name, request.version.empty() ? "" : "a version of ",
      shown_key(request.bucket_name, prefix.empty() ? request.key : prefix[0]), action);
}

Task<Result<bool>> allows(RestCall& call, std::string action, ObjectRequest& request) {
  co_return as_question(co_await check_action(call, std::move(action), request, call.facts()));
}

Task<Result<bool>> would_allow(RestCall& call, std::string action, ObjectRequest request,
                               Labels labels) {
  metadata::ObjectVersion object;
  object.key = request.key;
  object.version = request.version;
  object.labels = std::move(labels);
  request.seen.emplace(std::move(object));
  co_return co_await allows(call, std::move(action), request);
}

ObjectRequest request_for(RestCall& call, BucketKey object, std::string action) {
  return request_for(call, std::move(object), std::move(action), call.facts());
}

ObjectRequest request_for(RestCall& call, BucketKey object, std::string action, AccessFacts facts) {
  return {
      .bucket_name = std::move(object.bucket),
      .key = std::move(object.key),
      .admit = [&call, action = std::move(action), facts = std::move(facts)](
                   ObjectRequest& request) { return check_action(call, action, request, facts); }};
}

ObjectRequest creation_request(RestCall& call, BucketKey object, const Labels& labels,
                               AccessFacts facts) {
  facts.add_labels(labels, call.now());
  for (const char* header : {"x-amz-storage-class", "x-amz-website-redirect-location"})
    if (auto value = find_label(labels, metadata::LabelKind::kHeader, header))
      facts.add(fmt::format("s3:{}", header), *std::move(value));
  return {.bucket_name = std::move(object.bucket),
          .key = std::move(object.key),
          .admit = [&call, facts = std::move(facts),
                    tagged = !tags_of(labels).empty()](ObjectRequest& request) {
            return admit_creation(call, request, facts, tagged);
          }};
}

AccessFacts creation_facts(const RestCall& call, const metadata::ObjectConditions& conditions) {
  AccessFacts facts = call.facts();
  facts.add("s3:ObjectCreationOperation", "true");
  add_condition_facts(conditions, facts);
  return facts;
}

void add_condition_facts(const metadata::ObjectConditions& conditions, AccessFacts& facts) {
  const auto as_header = [](const std::string& etag) {
    return etag == "*" ? etag : '"' + etag + '"';
  };
  for (const std::string& etag : conditions.match) facts.add("s3:if-match", as_header(etag));
  if (std::ranges::count(conditions.none_match, "*") > 0) facts.add("s3:if-none-match", "*");
  for (const std::string& etag : conditions.none_match) facts.add(kComparesObjectFact, etag);
}

AccessFacts listing_facts(const RestCall& call, std::string prefix) {
  AccessFacts facts = call.facts();
  facts.add("s3:prefix", std::move(prefix)).add("s3:delimiter", "/");
  if (std::string limit = call.parameter("limit"); !limit.empty())
    facts.add("s3:max-keys", std::move(limit));
  return facts;
}

Task<Result<bool>> may_list(RestCall& call, BucketPointer bucket, std::string prefix) {
  ObjectRequest request{.bucket_name = bucket->name, .bucket = bucket};
  co_return as_question(co_await check_action(call, "s3:ListBucket", request,
                                              listing_facts(call, std::move(prefix))));
}

Task<Result<bool>> may_see(RestCall& call, BucketPointer bucket, std::string key) {
  CO_TRY(in_folder, co_await may_list(call, bucket, key.substr(0, key.rfind('/') + 1)));
  if (in_folder) co_return true;
  co_return co_await may_list(call, std::move(bucket), std::move(key));
}

Task<Result<bool>> is_known_directory(RestCall& call, std::string path) {
  CO_TRY(found, co_await attributes_at(call, path));
  if (!found || found->kind != metadata::EntryKind::kDirectory) co_return false;
  const auto folder = folder_of(path);
  if (!folder) co_return call.caller.root;
  if (folder->prefix.empty()) co_return true;  // S3, too, tells anybody whether a bucket exists
  CO_TRY(bucket, from_s3(co_await call.objects.bucket(folder->bucket)));
  CO_TRY(listable, co_await may_list(call, bucket, folder->prefix));
  CO_TRY(seen, co_await may_see(call, bucket, folder->prefix.substr(0, folder->prefix.size() - 1)));
  if (!listable && !seen) co_return false;
  if (bucket->versioning == metadata::Versioning::kNever) co_return true;
  CO_TRY(keys, co_await first_keys(call, *folder, 1));
  co_return !keys.empty();
}

}  // namespace dogfs::nodes::rest
