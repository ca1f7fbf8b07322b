// Objects and versions removed, one or many, with or without conditions.

#include <algorithm>

#include "core/env/nursery.h"
#include "core/env/telemetry.h"
#include "core/http/date.h"
#include "core/http/etag.h"
#include "nodes/gateway/objects/object_versions.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/locks.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

constexpr size_t kDeletionsAtOnce = 16;

bool has_conditions(const s3::DeletedKey& key) { return key.tag || key.size || key.modified; }

s3::Result<> check_conditions(const s3::DeletedKey& key, const metadata::Attributes& there) {
  const bool hold = (!key.tag || http::names_tag(*key.tag, tag_of(there))) &&
                    (!key.size || std::cmp_equal(*key.size, there.length)) &&
                    (!key.modified || *key.modified == modified_of(there));
  if (hold) return {};
  return s3::refuse(ErrorCode::kPreconditionFailed,
                    "At least one of the pre-conditions you specified did not hold");
}

// What is not there counts as removed. A marker in its place is held to the conditions.
Task<s3::Result<Removal>> remove_missing(S3Call& call, s3::DeletedKey key) {
  if (!key.version.empty()) co_return co_await remove_one(call, key.key, key.version);
  if (!has_conditions(key)) co_return co_await remove_key(call, key.key, std::nullopt, false);
  CO_TRY(former, co_await former_versions(call, key.key));
  if (!former.empty()) CO_TRY_VOID(check_conditions(key, former.front().attributes));
  co_return Removal();
}

// An object that is changed between the look and the removal is judged again.
Task<s3::Result<Removal>> remove_object(S3Call& call, s3::DeletedKey key) {
  constexpr int kLooksMax = 16;
  for (int i = 0; i < kLooksMax; ++i) {
    auto found = key.version.empty() ? co_await find_latest(call, key.key)
                                     : co_await find_version(call, key.key, key.version);
    if (!found && (found.error().code == ErrorCode::kNoSuchKey ||
                   found.error().code == ErrorCode::kNoSuchVersion))
      co_return co_await remove_missing(call, std::move(key));
    CO_TRY_VOID(found);
    CO_TRY_VOID(check_conditions(key, found->attributes));
    if (!key.version.empty() && !found->is_directory()) {
      CO_TRY_VOID(co_await bypass_governance(call, key.key, *std::move(found)));
      co_return co_await remove_one(call, key.key, key.version);
    }
    auto removed = co_await remove_key(call, key.key, *std::move(found), has_conditions(key));
    if (removed || removed.error().code != ErrorCode::kPreconditionFailed) co_return removed;
  }
  co_return s3::refuse(ErrorCode::kSlowDown, "Other requests keep changing this key; try again");
}

s3::Result<s3::DeletedKey> deleted_key_of(const S3Call& call) {
  s3::DeletedKey key{.key = call.key, .version = call.parameter("versionId"), .tag = {}};
  const auto size = call.headers().find("x-amz-if-match-size");
  const auto modified = call.headers().find("x-amz-if-match-last-modified-time");
  if (const auto match = call.headers().find("if-match")) key.tag = *match;
  if (size) key.size = http::parse_integer(*size);
  if (modified) key.modified = http::parse_http_date(*modified);
  if ((size && !key.size) || (modified && !key.modified))
    return s3::refuse(ErrorCode::kInvalidArgument,
                      "The size or the date in x-amz-if-match-* cannot be read");
  return key;
}

// The line of the request names no keys.
void audit_removal(const S3Call& call, const s3::DeletedKey& key,
                   const s3::Result<Removal>& result) {
  Telemetry* telemetry = call.env.telemetry();
  if (telemetry == nullptr || !telemetry->audits()) return;
  const HttpRequest& request = call.exchange.request();
  telemetry->audit({.user = call.caller.name,
                    .from = request.peer.to_string(),
                    .action = key.version.empty() ? "s3:DeleteObject" : "s3:DeleteObjectVersion",
                    .path = call.bucket_path() + '/' + key.key,
                    .detail = key.version,
                    .outcome = result ? "ok" : error_name(result.error().code),
                    .request = request.number});
}

struct Deletions {
  S3Call& call;
  const s3::Deletion& asked;
  size_t next = 0;
  std::vector<s3::Result<Removal>> results;
};

// Versions of one key one after another: each removal may make another one the latest.
Task<> remove_some(Deletions& work) {
  const auto& keys = work.asked.keys;
  while (work.next < keys.size()) {
    size_t i = work.next;
    while (work.next < keys.size() && keys[work.next].key == keys[i].key) ++work.next;
    for (const size_t end = work.next; i < end; ++i)
      work.results[i] = co_await remove_object(work.call, keys[i]);
  }
}

Task<> remove_all(Nursery& children, Deletions& work) {
  for (size_t i = 0; i < kDeletionsAtOnce; ++i) children.spawn(remove_some(work));
  co_await children.join();
}

}  // namespace

Task<Done> delete_object(S3Call& call) {
  CO_TRY(key, deleted_key_of(call));
  CO_TRY(removed, co_await remove_object(call, std::move(key)));
  http::Headers headers;
  removed.add_to(headers);
  co_return co_await call.answer(204, std::move(headers));
}

Task<Done> delete_objects(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  const uint64_t length =
      std::min(call.exchange.request().length.value_or(UINT64_MAX), s3::kXmlBytesMax);
  CO_TRY_VOID(translate(co_await call.exchange.reserve(std::max(kListingMemory, 8 * length))));
  CO_TRY(body, co_await call.read_xml());
  CO_TRY(asked, s3::read_deletion(body));
  std::ranges::sort(asked.keys, {}, &s3::DeletedKey::key);
  Deletions work{
      .call = call, .asked = asked, .results = std::vector<s3::Result<Removal>>(asked.keys.size())};
  co_await nursery(call.env, [&](Nursery& children) { return remove_all(children, work); });
  s3::XmlWriter xml("DeleteResult");
  for (size_t i = 0; i < asked.keys.size(); ++i) {
    const auto& result = work.results[i];
    audit_removal(call, asked.keys[i], result);
    if (result && asked.quiet) continue;
    const auto element = xml.in(result ? "Deleted" : "Error");
    xml.text("Key", asked.keys[i].key);
    if (!asked.keys[i].version.empty()) xml.text("VersionId", asked.keys[i].version);
    if (result && result->marker)
      xml.flag("DeleteMarker", true).text("DeleteMarkerVersionId", result->version);
    if (!result) {
      xml.text("Code", error_name(result.error().code));
      xml.text("Message", result.error().message);
    }
  }
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
