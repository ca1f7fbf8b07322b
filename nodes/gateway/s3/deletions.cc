// DeleteObject and DeleteObjects.

#include <algorithm>
#include <map>

#include "core/env/nursery.h"
#include "core/env/telemetry.h"
#include "core/http/date.h"
#include "core/namespace/api/objects/key_path.h"
#include "nodes/client/encryption/plain_moves.h"
#include "nodes/gateway/s3/answers.h"
#include "nodes/gateway/s3/condition_keys.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/request_body.h"
#include "nodes/gateway/s3/rights.h"

namespace dogfs::nodes::s3api {
namespace {

// Concurrent deletions per metadata group, which share the syncs of its log. Half of the session's
// request limit stays free for other requests.
constexpr size_t kDeletionsAtOnce = limits::kClientRequestsMax / 2;

s3::Result<ObjectDeletion> deletion_of(const S3Call& call, const s3::DeletedKey& key) {
  constexpr int64_t kSecond = 1'000'000'000;
  ObjectDeletion out{.bypass_governance = call.header_is_true(kBypassHeader)};
  if (key.tag) {
    TRY(etags, condition_etags(*key.tag, true));
    out.conditions.match = std::move(etags);
  }
  if (key.size) out.conditions.length = static_cast<uint64_t>(*key.size);
  if (key.modified)
    out.conditions.modified =
        WallTime{std::clamp(*key.modified, INT64_MIN / kSecond, INT64_MAX / kSecond) * kSecond};
  return out;
}

s3::Result<s3::DeletedKey> conditions_in_headers(const S3Call& call) {
  s3::DeletedKey key;
  if (const auto match = call.headers.find("if-match")) key.tag = *match;
  if (const auto size = call.headers.find("x-amz-if-match-size")) {
    key.size = http::parse_integer(*size);
    if (!key.size)
      return s3::invalid_argument("x-amz-if-match-size", *size, "The size must be a number");
  }
  if (const auto time = call.headers.find("x-amz-if-match-last-modified-time")) {
    key.modified = http::parse_http_date(*time);
    if (!key.modified)
      return s3::invalid_argument("x-amz-if-match-last-modified-time", *time,
                                  "The time must be an HTTP date");
  }
  return key;
}

// The removal of a version may uncover a version from before the encryption. S3 has no place for a
// warning, so it goes into a header and into the gateway's log.
Task<> warn_of_plain_version(S3Call& call, std::string key) {
  const std::string warning =
      co_await warning_of_current_version(call.client, call.bucket_name(), std::move(key));
  if (warning.empty()) co_return;
  call.env.log().warning("s3: {}", warning);
  call.add_header("x-dogfs-warning",
                  "a current version may be unencrypted in an encrypted directory; an "
                  "administrator can run: dogfs admin policy PATH --existing");
}

// Each key is authorised like a DeleteObject of that key.
Task<s3::Result<ChangedVersion>> delete_listed(S3Call& call, s3::DeletedKey key) {
  if (key.key.empty()) co_return s3::invalid_argument("Key", "", "A key cannot be empty");
  if (!key.version.empty()) CO_TRY_VOID(check_version_id(key.version));
  CO_TRY(how, deletion_of(call, key));
  AccessFacts facts = operation_facts(call);
  if (key.tag) facts.add("s3:if-match", *key.tag);
  if (key.size || key.modified) facts.add(kComparesObjectFact, "size or time");
  ObjectRequest request{call.bucket_name(), std::move(key.key), std::move(key.version)};
  request.admit = [&](ObjectRequest& judged) { return check_rights(call, judged, facts); };
  co_return co_await call.objects.remove(request, std::move(how));
}

// Writes an audit record for one key of DeleteObjects, whose own record names no keys.
void audit_deletion(const S3Call& call, const s3::DeletedKey& key,
                    const s3::Result<ChangedVersion>& result) {
  Telemetry* telemetry = call.env.telemetry();
  if (telemetry == nullptr || !telemetry->audits()) return;
  const HttpRequest& request = call.exchange.request();
  telemetry->audit({.user = call.caller.name,
                    .from = peer_text(request.peer),
                    .action = logged_action(*call.operation, !key.version.empty()),
                    .path = fmt::format("/{}/{}", call.bucket_name(), key.key),
                    .detail = key.version,
                    .outcome = result ? "ok" : error_name(result.error().code),
                    .request = request.number});
}

// The keys of one metadata group. They have their own workers, so that the group gets large
// batches, and the other groups do not wait for it.
struct Deletions {
  S3Call& call;
  const std::vector<s3::DeletedKey>& keys;
  std::vector<s3::Result<ChangedVersion>>& results;
  std::vector<size_t> order;  // indexes of `keys`, by key
  size_t next = 0;            // the next position in `order`
};

// The versions of one key go in the order of the request: each deletion may change the latest.
Task<> run_deletion_worker(Deletions& work) {
  const auto key_at = [&work](size_t at) -> auto& { return work.keys[work.order[at]]; };
  while (work.next < work.order.size()) {
    size_t at = work.next;
    while (work.next < work.order.size() && key_at(work.next).key == key_at(at).key) ++work.next;
    bool removed_version = false;
    for (const size_t end = work.next; at < end; ++at) {
      auto result = co_await delete_listed(work.call, key_at(at));
      audit_deletion(work.call, key_at(at), result);
      removed_version = removed_version || (result && !key_at(at).version.empty());
      work.results[work.order[at]] = std::move(result);
    }
    if (removed_version) co_await warn_of_plain_version(work.call, key_at(at - 1).key);
  }
}

Task<> delete_all(Nursery& children, std::map<GroupId, Deletions>& groups) {
  for (auto& [group, work] : groups) {
    std::ranges::sort(work.order, {}, [&keys = work.keys](size_t i) {
      return std::pair(std::string_view(keys[i].key), i);
    });
    for (size_t i = std::min(kDeletionsAtOnce, work.order.size()); i > 0; --i)
      children.spawn(run_deletion_worker(work));
  }
  co_await children.join();
}

GroupId group_of_key(const S3Call& call, std::string_view key) {
  if (call.client.groups() == 1) return kRootGroup;
  return call.client.group_of(metadata::path_of_key(call.bucket_name(), key).value_or(""));
}

void write_deletion(s3::XmlWriter& xml, const s3::DeletedKey& key,
                    const s3::Result<ChangedVersion>& result) {
  const auto element = xml.in(result ? "Deleted" : "Error");
  xml.text("Key", key.key);
  if (!key.version.empty()) xml.text("VersionId", key.version);
  if (!result)
    xml.text("Code", error_name(result.error().code))
        .text("Message", s3::xml_text(result.error().message));
  else if (result->delete_marker)
    xml.flag("DeleteMarker", true).text("DeleteMarkerVersionId", result->version);
}

}  // namespace

Task<Done> delete_object(S3Call& call) {
  CO_TRY(conditions, conditions_in_headers(call));
  CO_TRY(how, deletion_of(call, conditions));
  CO_TRY(deleted, co_await call.objects.remove(call.request, std::move(how)));
  if (!call.request.version.empty()) co_await warn_of_plain_version(call, call.key());
  add_version_header(call, deleted.version);
  if (deleted.delete_marker) call.add_header("x-amz-delete-marker", "true");
  co_return co_await call.answer(204);
}

Task<Done> delete_objects(S3Call& call) {
  constexpr uint64_t kResultsMemory = limits::kMiB;
  CO_TRY(bucket, co_await call.objects.bucket(call.bucket_name()));
  CO_TRY_VOID(check_expected_owner(call, *bucket));
  CO_TRY(body, co_await read_document(call, s3::kXmlBytesMax, kResultsMemory));
  CO_TRY(asked, s3::read_deletion(body));
  const size_t count = asked.keys.size();
  // This lookup teaches the client which metadata groups hold the bucket's keys.
  if (call.client.groups() > 1 && count > kDeletionsAtOnce)
    (void)co_await call.client.attributes("/" + call.bucket_name());
  std::vector<s3::Result<ChangedVersion>> results(count);
  std::map<GroupId, Deletions> groups;
  for (size_t i = 0; i < count; ++i)
    groups
        .try_emplace(group_of_key(call, asked.keys[i].key),
                     Deletions{.call = call, .keys = asked.keys, .results = results})
        .first->second.order.push_back(i);
  co_await nursery(call.env, [&](Nursery& children) { return delete_all(children, groups); });
  s3::XmlWriter xml("DeleteResult");
  for (size_t i = 0; i < count; ++i)
    if (!results[i] || !asked.quiet) write_deletion(xml, asked.keys[i], results[i]);
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
