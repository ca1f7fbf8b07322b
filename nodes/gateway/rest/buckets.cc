// The settings of a bucket over REST: versioning, access policy, public access block, lifecycle
// and tags. They are read and checked by the same functions as for S3.

#include <array>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/namespace/api/path.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;

// The members of the public access block, in the order of the digits in its label.
constexpr std::array kBlockMembers = {"block_public_acls", "ignore_public_acls",
                                      "block_public_policy", "restrict_public_buckets"};

Result<ObjectRequest> bucket_request(RestCall& call, std::string_view path, std::string action) {
  const auto folder = folder_of(path);
  if (!folder || parent_of(path) != "/")
    return fail(Code::kInvalid, "{} is not a bucket; give a directory of /, such as /photos",
                metadata::shown(path));
  call.exchange.request().note->path = path;
  return request_for(call, {folder->bucket, ""}, std::move(action));
}

Task<Result<BucketPointer>> read_settings(RestCall& call, std::string action) {
  CO_TRY(request, bucket_request(call, call.parameter("path"), std::move(action)));
  CO_TRY_VOID(co_await call.exchange.reserve(kListingMemory));
  CO_TRY_VOID(to_path_result(co_await call.objects.admit_with_fresh_settings(request), request));
  co_return request.bucket;
}

// A change of a bucket, authorised first so that only permitted callers learn if its body is valid.
struct BucketChange {
  ObjectRequest request;
  json body;
};

Task<Result<BucketChange>> begin_change(RestCall& call, std::string action) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(request, bucket_request(call, path, std::move(action)));
  CO_TRY_VOID(to_path_result(co_await call.objects.admit(request), request));
  co_return BucketChange{std::move(request), std::move(body)};
}

Task<Result<void>> change_settings(RestCall& call, ObjectRequest request, LabelChanges changes) {
  CO_TRY_VOID(to_path_result(
      co_await call.objects.change_bucket(request, [&changes] { return changes; }), request));
  co_return co_await call.answer({{"path", '/' + request.bucket_name}});
}

LabelChanges label_change(std::string_view name, std::optional<std::string> value) {
  return {.labels = {{metadata::LabelKind::kXattr, std::string(name), std::move(value)}}};
}

Task<s3::Result<>> admit_policy(RestCall& call, ObjectRequest& request, bool is_public) {
  CO_TRY_VOID(co_await check_action(call, "s3:PutBucketPolicy", request, call.facts()));
  if (is_public && request.bucket->block.block_policy)
    co_return s3::refuse(s3::ErrorCode::kAccessDenied,
                         "the bucket's public access block refuses public policies");
  co_return s3::Result<>();
}

json tags_json(const std::vector<s3::Tag>& tags) {
  json out = json::object();
  for (const s3::Tag& tag : tags) out[tag.name] = tag.value;
  return out;
}

json rule_json(const s3::LifecycleRule& rule) {
  const auto number = [](std::optional<int64_t> value) { return value ? json(*value) : json(); };
  return {{"id", rule.id},
          {"prefix", rule.prefix},
          {"tags", tags_json(rule.tags)},
          {"larger_than", number(rule.larger_than)},
          {"smaller_than", number(rule.smaller_than)},
          {"days", number(rule.days)},
          {"date", rule.date ? json(http::iso_date(*rule.date)) : json()},
          {"expired_delete_markers", rule.lone_markers},
          {"noncurrent_days", number(rule.noncurrent_days)},
          {"noncurrent_kept", number(rule.noncurrent_kept)},
          {"upload_days", number(rule.upload_days)}};
}

}  // namespace

Task<Result<void>> set_versioning(RestCall& call) {
  CO_TRY(change, co_await begin_change(call, "s3:PutBucketVersioning"));
  if (!change.body.contains("enabled"))
    co_return fail(Code::kInvalid,
                   R"(give a bucket and a flag, as in {{"path": "/photos", "enabled": true}})");
  const char* const state = flag_of(change.body, "enabled") ? "Enabled" : "Suspended";
  co_return co_await change_settings(call, std::move(change.request),
                                     label_change(metadata::kVersioningLabel, state));
}

Task<Result<void>> show_bucket_policy(RestCall& call) {
  CO_TRY(bucket, co_await read_settings(call, "s3:GetBucketPolicy"));
  co_return co_await call.answer(
      {{"path", '/' + bucket->name}, {"text", bucket->label(metadata::kPolicyLabel)}});
}

Task<Result<void>> set_bucket_policy(RestCall& call) {
  CO_TRY(change, co_await begin_change(call, "s3:PutBucketPolicy"));
  CO_TRY(text, text_of(change.body, "text"));
  CO_TRY(policy, from_s3(s3::Policy::parse_bucket_policy(text, change.request.bucket_name)));
  CO_TRY_VOID(from_s3(co_await call.access.check_principals(policy)));
  ObjectRequest request{.bucket_name = change.request.bucket_name,
                        .admit = [&call, is_public = policy.is_public()](ObjectRequest& asked) {
                          return admit_policy(call, asked, is_public);
                        }};
  co_return co_await change_settings(call, std::move(request),
                                     label_change(metadata::kPolicyLabel, std::move(text)));
}

Task<Result<void>> remove_bucket_policy(RestCall& call) {
  CO_TRY(request, bucket_request(call, call.parameter("path"), "s3:DeleteBucketPolicy"));
  co_return co_await change_settings(call, std::move(request),
                                     label_change(metadata::kPolicyLabel, std::nullopt));
}

Task<Result<void>> show_public_access(RestCall& call) {
  CO_TRY(bucket, co_await read_settings(call, "s3:GetBucketPublicAccessBlock"));
  const s3::PublicAccessBlock& block = bucket->block;
  co_return co_await call.answer({{"path", '/' + bucket->name},
                                  {kBlockMembers[0], block.block_acls},
                                  {kBlockMembers[1], block.ignore_acls},
                                  {kBlockMembers[2], block.block_policy},
                                  {kBlockMembers[3], block.restrict_buckets}});
}

Task<Result<void>> set_public_access(RestCall& call) {
  CO_TRY(change, co_await begin_change(call, "s3:PutBucketPublicAccessBlock"));
  std::string digits;
  for (const char* member : kBlockMembers) digits += flag_of(change.body, member) ? '1' : '0';
  co_return co_await change_settings(call, std::move(change.request),
                                     label_change(metadata::kPublicAccessLabel, std::move(digits)));
}

Task<Result<void>> show_lifecycle(RestCall& call) {
  CO_TRY(bucket, co_await read_settings(call, "s3:GetLifecycleConfiguration"));
  json rules = json::array();
  if (bucket->lifecycle)
    for (const s3::LifecycleRule& rule : bucket->lifecycle->rules) rules.push_back(rule_json(rule));
  co_return co_await call.answer({{"path", '/' + bucket->name},
                                  {"text", bucket->label(metadata::kLifecycleLabel)},
                                  {"rules", std::move(rules)}});
}

Task<Result<void>> set_lifecycle(RestCall& call) {
  CO_TRY(change, co_await begin_change(call, "s3:PutLifecycleConfiguration"));
  CO_TRY(text, text_of(change.body, "text"));
  CO_TRY(lifecycle, from_s3(s3::read_new_lifecycle(text)));
  co_return co_await change_settings(
      call, std::move(change.request),
      label_change(metadata::kLifecycleLabel, std::move(lifecycle.document)));
}

Task<Result<void>> remove_lifecycle(RestCall& call) {
  CO_TRY(request, bucket_request(call, call.parameter("path"), "s3:PutLifecycleConfiguration"));
  co_return co_await change_settings(call, std::move(request),
                                     label_change(metadata::kLifecycleLabel, std::nullopt));
}

Task<Result<void>> show_bucket_tags(RestCall& call) {
  CO_TRY(bucket, co_await read_settings(call, "s3:GetBucketTagging"));
  co_return co_await call.answer(
      {{"path", '/' + bucket->name}, {"tags", tags_json(tags_of(bucket->info.labels))}});
}

Task<Result<void>> set_bucket_tags(RestCall& call) {
  CO_TRY(change, co_await begin_change(call, "s3:PutBucketTagging"));
  if (!change.body.contains("tags"))
    co_return fail(Code::kInvalid, R"(give "tags", as in {{"team": "red"}}; {{}} removes all)");
  std::string header;  // the tags in the format of x-amz-tagging
  for (const auto& [name, value] : change.body["tags"].items())
    header += fmt::format("{}{}={}", header.empty() ? "" : "&", http::percent_encode(name),
                          http::percent_encode(value.get<std::string>()));
  CO_TRY(tags, from_s3(s3::read_tag_header(header, kBucketTagsMax)));
  LabelChanges changes{.replace_tags = true};
  for (s3::Tag& tag : tags)
    changes.labels.push_back(
        {metadata::LabelKind::kTag, std::move(tag.name), std::move(tag.value)});
  co_return co_await change_settings(call, std::move(change.request), std::move(changes));
}

}  // namespace dogfs::nodes::rest
