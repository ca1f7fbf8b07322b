#include "nodes/gateway/import/remote_bucket.h"

#include <algorithm>

#include "core/base/outcome.h"
#include "core/http/date.h"
#include "core/namespace/api/path.h"
#include "core/rpc/waits.h"
#include "nodes/client/events/follow_labels.h"
#include "nodes/gateway/import/budget_share.h"
#include "nodes/gateway/import/version_identity.h"
#include "nodes/gateway/objects/object_labels.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kLineageMax = 8;
constexpr size_t kIdentityBytesMax = 64;
// A follower has asked for a ping each second, but earlier releases send a blank only every five.
constexpr Duration kEventStreamSilence = 12s;

// A store that ignores Range sends the whole object with 200.
bool is_range_of(const S3Answer& answer, const s3::ListedObject& object, uint64_t offset) {
  const uint64_t size = answer.body.size();
  if (answer.status != 206) return offset == 0 && size == object.size;
  return size > 0 && size <= object.size - offset &&
         answer.headers.get("content-range")
             .starts_with(fmt::format("bytes {}-{}/", offset, offset + size - 1));
}

Task<Result<void>> retry_unless(bool fits, const char* complaint) {
  if (fits) co_return Result<void>();
  co_return fail(Code::kUnavailable, "{}", complaint);
}

S3Request request_for_version(const s3::ListedObject& object) {
  S3Request get{.path = '/' + object.key};
  if (!object.version.empty()) get.query.emplace_back("versionId", object.version);
  return get;
}

// An empty folder gets no condition, since MinIO refuses the listed ETag of an encrypted folder.
// A growing file would seldom meet the condition, so range_check() judges its ETag.
S3Request request_for_bytes(const s3::ListedObject& object) {
  S3Request get = request_for_version(object);
  if ((object.size > 0 || !object.key.ends_with('/')) && !may_grow(object))
    get.headers.add("if-match", '"' + object.tag + '"');
  return get;
}

Task<Result<void>> refuse_changed_object() {
  co_return fail(Code::kPrecondition, "the object has changed meanwhile");
}

// The check refers to `object`, which outlives the request.
auto range_check(const s3::ListedObject& object, uint64_t offset) {
  return [&object, offset](const S3Answer& answer) {
    std::string etag(answer.headers.get("etag"));
    std::erase(etag, '"');
    if (may_grow(object) && metadata::etag_at_length(etag, object.size) != object.tag)
      return refuse_changed_object();
    return retry_unless(is_range_of(answer, object, offset),
                        "it sent other bytes than were asked for");
  };
}

constexpr auto kAcceptAnyAnswer = [](const S3Answer&) { return retry_unless(true, ""); };

// A checksum of parts ends with their number, as the ETag does.
std::optional<Checksum> checksum_in_headers(const http::Headers& headers, std::string_view etag) {
  Labels labels;
  for (const http::Header& header : headers)
    if (!header.value.empty())
      labels.push_back({metadata::LabelKind::kHeader, header.name, header.value});
  auto checksum = checksum_of(labels);
  if (checksum && headers.get("x-amz-checksum-type") == "COMPOSITE" &&
      !checksum->second.contains('-') && etag.contains('-'))
    checksum->second += etag.substr(etag.rfind('-'));
  return checksum;
}

std::optional<s3::ListedObject> object_in_headers(std::string key, const http::Headers& headers,
                                                  uint64_t size) {
  s3::ListedObject object{
      .key = std::move(key), .tag = std::string(headers.get("etag")), .size = size, .latest = true};
  std::erase(object.tag, '"');
  const auto seconds = http::parse_http_date(headers.get("last-modified"));
  if (object.tag.empty() || !seconds) return std::nullopt;
  object.modified = http::iso_date(*seconds);
  return object;
}

}  // namespace

RemoteBucket::RemoteBucket(Env& env, const RemoteOptions& options, uint64_t long_reads_max)
    : client_(env, options, options.fails_fast ? waits::kHttpFirstAnswer : waits::kHttpSilence,
              2 * kRemoteRangeBytes),
      long_reads_(std::make_shared<ByteBudget>(env, long_reads_max)) {}

Task<Result<std::vector<std::string>>> RemoteBucket::list_buckets() {
  std::vector<std::string> names;
  std::string token;
  do {
    s3::ListedBuckets page;
    BucketCall call{{.path = ""}, [&](const S3Answer& answer) {
                      const auto read = s3::read_bucket_list(answer.body);
                      if (read) page = *read;
                      return retry_unless(read && (token.empty() || page.next != token),
                                          "that is no list of buckets; check the address");
                    }};
    if (!token.empty()) call.request.query.emplace_back("continuation-token", token);
    CO_TRY_VOID(co_await client_.ask(std::move(call)));
    names.insert(names.end(), page.names.begin(), page.names.end());
    token = page.next;
  } while (!token.empty());
  co_return names;
}

Task<Result<std::string>> RemoteBucket::setting(std::string selector) {
  BucketCall call{.request = {.path = ""}, .check = kAcceptAnyAnswer, .checks_404_pages = true};
  call.request.query.emplace_back(std::move(selector), "");
  auto answer = co_await client_.ask(std::move(call));
  if (!answer && answer.error().is(Code::kUnsupported)) co_return std::string();
  CO_TRY_VOID(answer);
  if (!answer->good() && s3::read_error(answer->body).empty())
    co_return fail(Code::kIo, "the store answered with 404, but not as S3 does");
  // A store that does not know the selector lists the bucket.
  if (!answer->good() || s3::read_listing(answer->body)) co_return std::string();
  co_return std::move(answer->body);
}

Task<Result<std::string>> RemoteBucket::versioning() {
  std::optional<bool> versioned;
  const auto check = [&](const S3Answer& answer) {
    versioned = s3::read_has_versions(answer.body);
    return retry_unless(versioned.has_value(), "that is no versioning configuration");
  };
  const auto answer = co_await client_.ask({{.path = "", .query = {{"versioning", ""}}}, check});
  if (!answer && !answer.error().is(Code::kUnsupported)) co_return fail(answer.error());
  if (!answer || !versioned.value_or(false)) co_return std::string();
  co_return std::string(answer->body.contains("<Status>Suspended<") ? "Suspended" : "Enabled");
}

Task<Result<s3::ListedPage>> RemoteBucket::list(std::string prefix, bool versions,
                                                http::Query from) {
  auto page = co_await client_.list(std::move(prefix), versions, std::move(from));
  if (!page && page.error().is(Code::kInvalid)) page.error().code = Code::kNotFound;
  co_return page;
}

// The pages begin small, since they also hold the longer keys with this prefix.
Task<Result<std::vector<s3::ListedObject>>> RemoteBucket::list_key(std::string key, bool versions) {
  std::vector<s3::ListedObject> found;
  http::Query from;
  for (uint32_t limit = versions ? 16 : 1;; limit = limits::kListPageMax) {
    CO_TRY(page, co_await client_.list(key, versions, from, limit));
    bool is_past = page.next.empty();
    for (s3::ListedObject& object : page.objects) {
      is_past = is_past || object.key > key || !versions;
      if (object.key == key) found.push_back(std::move(object));
    }
    if (is_past) co_return found;
    from = std::move(page.next);
  }
}

// A store that refuses the question is another store.
Task<Result<bool>> RemoteBucket::is_dogfs() {
  if (!is_dogfs_) {
    const auto asked = co_await lineage();
    if (!asked && (is_transient(asked.error()) || fatal_error())) co_return fail(asked.error());
    if (!asked) is_dogfs_ = false;
  }
  co_return is_dogfs_.value_or(false);
}

Task<Result<S3Answer>> RemoteBucket::read(s3::ListedObject object, http::ByteRange range) {
  S3Request get = request_for_bytes(object);
  const uint64_t end = std::min(range.offset + range.length, object.size);
  if (range.offset == 0 && end == object.size && !may_grow(object))
    get.headers.add("x-amz-checksum-mode", "ENABLED");
  else
    get.headers.add("range", fmt::format("bytes={}-{}", range.offset, end - 1));
  BudgetShare turn;
  if (end > range.offset + limits::kMiB) co_await turn.take(long_reads_, 1);
  const auto check = range_check(object, range.offset);
  co_return co_await client_.ask({.request = std::move(get),
                                  .check = check,
                                  .etag = object.tag,
                                  .is_patient = range.offset > 0});
}

Task<Result<RemoteBucket::VersionTags>> RemoteBucket::tags(s3::ListedObject object) {
  S3Request get = request_for_version(object);
  get.query.emplace_back("tagging", "");
  const auto check = [](const S3Answer& answer) {
    return retry_unless(answer.body.contains("Tagging"), "that is no list of tags");
  };
  CO_TRY(answer, co_await client_.ask({std::move(get), check}));
  auto tags = s3::read_tags(answer.body, kObjectTagsMax);
  if (tags)
    co_return VersionTags{*std::move(tags), std::string(answer.headers.get("x-amz-version-id"))};
  co_return fail(Code::kInvalid, "its tags are refused: {}", metadata::shown(tags.error().message));
}

// Reads one byte, because an answer to HEAD has no error document, and may lack the count of tags.
Task<Result<http::Headers>> RemoteBucket::headers(s3::ListedObject object) {
  S3Request get = request_for_bytes(object);
  if (object.size > 0) get.headers.add("range", "bytes=0-0");
  if (is_dogfs_.value_or(false)) get.headers.add(kLineageHeader, "1");
  const auto check = range_check(object, 0);
  CO_TRY(answer,
         co_await client_.ask({.request = std::move(get), .check = check, .etag = object.tag}));
  co_return std::move(answer.headers);
}

// The answer for a range has no checksum of the whole object.
Task<Result<std::optional<Checksum>>> RemoteBucket::checksum(s3::ListedObject object,
                                                             http::Headers first) {
  if (object.size <= kRemoteRangeBytes) co_return checksum_in_headers(first, object.tag);
  BucketCall head{request_for_bytes(object), kAcceptAnyAnswer, true};
  head.request.method = "HEAD";
  head.request.headers.add("x-amz-checksum-mode", "ENABLED");
  const auto answer = co_await client_.ask(std::move(head));
  if (!answer && answer.error().is(Code::kUnsupported)) co_return std::optional<Checksum>();
  CO_TRY_VOID(answer);
  if (!answer->good()) co_return fail(Code::kNotFound, "the object was deleted meanwhile");
  co_return checksum_in_headers(answer->headers, object.tag);
}

Task<Result<bool>> RemoteBucket::has_retention(s3::ListedObject object) {
  BucketCall call{request_for_version(object), [](const S3Answer& answer) {
                    return retry_unless(answer.body.contains("Retention"), "that is no retention");
                  }};
  call.request.query.emplace_back("retention", "");
  const auto answer = co_await client_.ask(std::move(call));
  if (!answer && !answer.error().is(Code::kNotFound)) co_return fail(answer.error());
  co_return answer.has_value() &&
      (answer->body.contains("GOVERNANCE") || answer->body.contains("COMPLIANCE"));
}

// MinIO has no ACLs, and answers with a fixed document whose owner has no id.
Task<bool> RemoteBucket::uses_acls() {
  const auto acl = co_await setting("acl");
  if (!acl || !acl->contains("<ID>") || acl->contains("<ID></ID>")) co_return false;
  const auto ownership = co_await setting("ownershipControls");
  co_return !ownership || !ownership->contains("BucketOwnerEnforced");
}

Task<Result<bool>> RemoteBucket::has_grants(s3::ListedObject object) {
  BucketCall call{request_for_version(object), [](const S3Answer& answer) {
                    return retry_unless(answer.body.contains("AccessControlPolicy"),
                                        "that is no ACL");
                  }};
  call.request.query.emplace_back("acl", "");
  CO_TRY(answer, co_await client_.ask(std::move(call)));
  const std::string_view acl = answer.body;
  const auto id_at = [acl](size_t at) { return acl.substr(at, acl.find("</ID>", at) - at); };
  const bool names_two_users =
      acl.contains("<ID>") && id_at(acl.find("<ID>")) != id_at(acl.rfind("<ID>"));
  co_return names_two_users || acl.contains("</URI>") ||
      acl.find("</Grant>") != acl.rfind("</Grant>");
}

Task<Result<bool>> RemoteBucket::is_gone(std::string key, std::string version, bool or_bucket) {
  const s3::ListedObject object{.key = std::move(key), .tag = "", .version = std::move(version)};
  BucketCall call{request_for_version(object), kAcceptAnyAnswer};
  call.request.headers.add("range", "bytes=0-0");
  const auto answer = co_await client_.ask(std::move(call));
  // A delete marker refuses the method, and an empty object the range.
  if (answer || answer.error().is(Code::kIo) || answer.error().is(Code::kCorrupt)) co_return false;
  if (answer.error().is(Code::kUnsupported)) co_return false;  // it has a customer key
  if (answer.error().is(Code::kNotFound)) co_return true;
  if (answer.error().is(Code::kInvalid) && or_bucket) co_return true;
  co_return fail(answer.error());
}

Task<Result<std::optional<s3::ListedObject>>> RemoteBucket::find_current(std::string key,
                                                                         bool versions) {
  const auto answer =
      co_await client_.ask({{.method = "HEAD", .path = '/' + key}, kAcceptAnyAnswer, true});
  if (!answer && (is_transient(answer.error()) || fatal_error())) co_return fail(answer.error());
  if (!answer || !answer->good()) co_return std::optional<s3::ListedObject>();
  const int64_t size = http::parse_integer(answer->headers.get("content-length")).value_or(-1);
  if (size < 0) co_return std::optional<s3::ListedObject>();
  auto object = object_in_headers(std::move(key), answer->headers, static_cast<uint64_t>(size));
  if (object && versions) object->version = answer->headers.get("x-amz-version-id");
  co_return object;
}

Task<Result<std::pair<s3::ListedObject, S3Answer>>> RemoteBucket::read_current(std::string key) {
  BucketCall call{{.path = '/' + key}, kAcceptAnyAnswer};
  call.request.headers.add("x-amz-checksum-mode", "ENABLED");
  CO_TRY(answer, co_await client_.ask(std::move(call)));
  auto object = object_in_headers(std::move(key), answer.headers, answer.body.size());
  if (!object || answer.status != 200)
    co_return fail(Code::kPrecondition, "the object has changed meanwhile");
  co_return std::pair(*std::move(object), std::move(answer));
}

Task<Result<OpenedStream>> RemoteBucket::listen(http::Query query) {
  auto opened = co_await client_.listen(std::move(query), kEventStreamSilence);
  if (!opened && opened.error().is(Code::kInvalid)) opened.error().code = Code::kNotFound;
  co_return opened;
}

Task<Result<std::vector<std::string>>> RemoteBucket::lineage() {
  BucketCall head{{.method = "HEAD", .path = ""}, kAcceptAnyAnswer, true};
  head.request.headers.add(kLineageHeader, "1");
  CO_TRY(answer, co_await client_.ask(std::move(head)));
  std::vector<std::string> identities;
  for (const std::string_view identity : http::list_items(answer.headers.get(kLineageHeader)))
    if (identities.size() < kLineageMax)
      identities.emplace_back(identity.substr(0, kIdentityBytesMax));
  is_dogfs_ = !identities.empty();
  co_return identities;
}

Task<Result<std::vector<s3::NativeLine>>> RemoteBucket::list_unfinished(std::string prefix) {
  BucketCall call{{.path = "", .query = {{std::string(kUnfinishedSelector), ""}}},
                  kAcceptAnyAnswer};
  if (!prefix.empty()) call.request.query.emplace_back("prefix", std::move(prefix));
  CO_TRY(answer, co_await client_.ask(std::move(call)));
  std::vector<s3::NativeLine> lines;
  for (std::string_view rest = answer.body; rest.contains('\n');) {
    CO_TRY(line, s3::read_native_line(rest.substr(0, rest.find('\n'))));
    lines.push_back(std::move(line));
    rest.remove_prefix(rest.find('\n') + 1);
  }
  co_return lines;
}

}  // namespace dogfs::nodes
