// GetObject, HeadObject and GetObjectAttributes.

#include "nodes/gateway/s3/reads.h"

#include <algorithm>
#include <array>
#include <numeric>

#include "core/http/date.h"
#include "core/http/etag.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "nodes/client/events/follow_labels.h"
#include "nodes/client/read/append_tail.h"
#include "nodes/gateway/http/download.h"
#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/objects/growing_files.h"
#include "nodes/gateway/objects/import_record.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/answers.h"
#include "nodes/gateway/s3/encryption.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/rights.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::ObjectVersion;
using s3::ErrorCode;

constexpr std::string_view kOverridePrefix = "response-";

// The head of an answer, and the bytes that follow.
struct ResponsePlan {
  HttpResponse response;
  http::ByteRange bytes;
  std::optional<Checksum> checksum;  // the checksum of these bytes; a range has none
};

// Anonymous reads may not override headers, or any link could turn a public text into a web page.
Done check_overrides(const S3Call& call) {
  const bool asks = std::ranges::any_of(
      call.query, [](const auto& item) { return item.first.starts_with(kOverridePrefix); });
  if (!asks || !call.caller.anonymous()) return {};
  return s3::refuse(ErrorCode::kInvalidRequest,
                    "The response-* parameters need a signed request, such as a presigned URL");
}

http::Headers object_headers(const S3Call& call, const ObjectVersion& object) {
  http::Headers headers;
  add_headers(object.labels, headers);
  for (const auto& [name, value] : call.query)
    if (name.starts_with(kOverridePrefix)) headers.set(name.substr(kOverridePrefix.size()), value);
  if (!has_unknown_end(object)) headers.set("etag", quoted_etag(object.etag));
  headers.set("last-modified", http::http_date(object.modified.seconds()));
  headers.set("accept-ranges", "bytes");
  if (has_imported_bytes(object)) headers.set("x-amz-replication-status", "REPLICA");
  if (call.headers.has(kLineageHeader) &&
      was_imported_from(FollowRole::of(call.bucket().info.labels).origin_of_copies(), object))
    headers.set(kUnchangedCopyHeader, "true");
  return headers;
}

// A 304 response keeps only the headers of RFC 9110, 15.4.5.
HttpResponse not_modified(const http::Headers& headers) {
  HttpResponse response{.status = 304, .headers = {}};
  for (const std::string_view name :
       {"cache-control", "content-location", "etag", "expires", "last-modified", "vary"})
    if (const auto value = headers.find(name)) response.headers.add(name, *value);
  return response;
}

// Ignores the stored parts if their sizes do not add up: a native command has changed the object.
ObjectParts parts_of_object(const ObjectVersion& object) {
  ObjectParts parts = parts_of(object.labels);
  if (std::accumulate(parts.sizes.begin(), parts.sizes.end(), uint64_t{0}) != object.length)
    return {};
  const auto whole = checksum_of(object.labels);
  if (!whole || whole->first != parts.algorithm) parts.algorithm.reset();
  return parts;
}

// An object that came by one put is its own part 1.
Done select_part(const S3Call& call, const ObjectVersion& object, ResponsePlan& out) {
  TRY(number, call.number("partNumber", 0));
  const ObjectParts parts = parts_of_object(object);
  const size_t count = std::max<size_t>(parts.sizes.size(), 1);
  if (number == 0 || number > limits::kPartsMax)
    return s3::invalid_argument("partNumber", call.parameter("partNumber"),
                                "partNumber must be a number from 1 to 10000");
  if (number > count) {
    auto refusal =
        s3::refuse(ErrorCode::kInvalidPart, "The object has no part {}: it has {}", number, count);
    refusal.error().details = {{"PartNumberRequested", std::to_string(number)},
                               {"ActualPartCount", std::to_string(count)}};
    return refusal;
  }
  if (parts.sizes.empty()) return {};
  out.response.headers.add("x-amz-mp-parts-count", std::to_string(count));
  const auto at = parts.sizes.begin() + number - 1;
  out.bytes = {std::accumulate(parts.sizes.begin(), at, uint64_t{0}), *at};
  out.checksum = parts.checksum(number - 1);
  return {};
}

std::unexpected<s3::Error> unsatisfiable_range(const S3Call& call, uint64_t length) {
  call.add_header("content-range", fmt::format("bytes */{}", length));
  auto refusal = s3::refuse(ErrorCode::kInvalidRange, "The requested range is not satisfiable");
  refusal.error().details = {{"RangeRequested", std::string(call.headers.get("range"))},
                             {"ActualObjectSize", std::to_string(length)}};
  return refusal;
}

s3::Result<ResponsePlan> select_bytes(const S3Call& call, const ObjectVersion& object) {
  TRY_VOID(to_s3_error(check_needs_no_end(object, call.headers)));
  const auto whole = checksum_of(object.labels);
  ResponsePlan out{{200, object_headers(call, object)}, {0, object.length}, whole};
  http::Headers& headers = out.response.headers;
  const http::CacheValidators there{object.etag, object.modified.seconds()};
  const http::PreconditionResult verdict = http::evaluate_read_preconditions(call.headers, there);
  if (verdict == http::PreconditionResult::kPreconditionFailed)
    return read_condition_failed(call, object);
  if (verdict == http::PreconditionResult::kNotModified)
    return ResponsePlan{not_modified(headers), {}, {}};
  const auto asked = http::requested_range(call.headers, there, object.length);
  const bool of_part = call.has("partNumber");
  if (of_part && (asked.range || asked.unsatisfiable))
    return s3::refuse(ErrorCode::kInvalidRequest, "Ask for a Range or a partNumber, not for both");
  if (asked.unsatisfiable) return unsatisfiable_range(call, object.length);
  if (of_part) TRY_VOID(select_part(call, object, out));
  if (asked.range) out.bytes = *asked.range;
  if (asked.range && out.bytes.length < object.length) out.checksum.reset();
  if (whole && out.checksum &&
      http::lower_case(call.headers.get("x-amz-checksum-mode")) == "enabled") {
    headers.add(s3::checksum_header(out.checksum->first), out.checksum->second);
    headers.add("x-amz-checksum-type", s3::checksum_type_of(whole->second));
  }
  if ((asked.range || of_part) && out.bytes.length > 0) {
    out.response.status = 206;
    headers.add("content-range", content_range_of(object, out.bytes));
  }
  return out;
}

// The number of tags and the lock, for callers who may read them.
Task<> add_protected_headers(S3Call& call, ObjectVersion& object, http::Headers& headers) {
  const size_t tags = tags_of(object.labels).size();
  if (tags > 0 && co_await may_show(call, "s3:GetObjectTagging", object)) {
    headers.set("x-amz-tagging-count", std::to_string(tags));
    // `mc mirror --watch` asks for the tags themselves in this way, which only MinIO has.
    if (call.headers.has("x-amz-tagging-directive"))
      headers.set("x-amz-tagging", tags_as_query(object.labels));
  }
  const auto hold =
      find_label(object.labels, metadata::LabelKind::kXattr, metadata::kLegalHoldLabel);
  if (hold && co_await may_show(call, "s3:GetObjectLegalHold", object))
    headers.set("x-amz-object-lock-legal-hold", *hold);
  const auto retention = metadata::retention_of(object.labels);
  if (!retention || !co_await may_show(call, "s3:GetObjectRetention", object)) co_return;
  headers.set("x-amz-object-lock-mode", retention_mode_name(retention->mode));
  headers.set("x-amz-object-lock-retain-until-date", http::iso_date(retention->until));
}

struct ObjectRead {
  ObjectVersion object;
  ResponsePlan selection;
};

Task<s3::Result<ObjectRead>> begin_reading(S3Call& call) {
  CO_TRY_VOID(check_overrides(call));
  CO_TRY(object, co_await find_object(call, call.has("partNumber")));
  const Done unlocked = unlock_object(call, object);
  // A missing part is reported in preference to a wrong customer key.
  if (ResponsePlan part; !unlocked && call.has("partNumber"))
    CO_TRY_VOID(select_part(call, object, part));
  CO_TRY_VOID(unlocked);
  CO_TRY(selection, select_bytes(call, object));
  add_encryption_headers(call,
                         encryption_of(object.encryption, object.labels, call.request.encryption));
  co_await add_protected_headers(call, object, selection.response.headers);
  if (call.request.version.empty())
    add_expiration_header(call, object.labels, object.length, object.modified);
  co_return ObjectRead{std::move(object), std::move(selection)};
}

// The memory that an object's labels take, which can be large with a long list of parts.
uint64_t memory_of_labels(const ObjectVersion& object) {
  uint64_t bytes = 0;
  for (const auto& label : object.labels) bytes += label.value.size();
  return bytes;
}

// The page of parts that the headers ask for.
Done write_object_parts(const S3Call& call, s3::XmlWriter& xml, const ObjectParts& parts) {
  TRY(most, call.number("x-amz-max-parts", limits::kListPageMax));
  TRY(marker, call.number("x-amz-part-number-marker", 0));
  const size_t count = parts.sizes.size();
  const size_t end = std::min(marker + std::min<size_t>(most, limits::kListPageMax), count);
  const auto element = xml.in("ObjectParts");
  xml.number("PartsCount", count).number("PartNumberMarker", marker).number("MaxParts", most);
  xml.number("NextPartNumberMarker", std::max<size_t>(marker, end));
  xml.flag("IsTruncated", end < count);
  for (size_t i = marker; i < end; ++i) {
    const auto part = xml.in("Part");
    xml.number("PartNumber", i + 1).number("Size", parts.sizes[i]);
    write_checksum(xml, parts.checksum(i));
  }
  return {};
}

// Returns the requested attribute names in lower case.
s3::Result<std::vector<std::string>> requested_attributes(const S3Call& call) {
  constexpr std::string_view kHeader = "x-amz-object-attributes";
  constexpr std::array<std::string_view, 5> kKnown = {"etag", "checksum", "objectparts",
                                                      "storageclass", "objectsize"};
  std::vector<std::string> names;
  for (const auto& item : http::list_items(call.headers.get(kHeader)))
    names.push_back(http::lower_case(item));
  const auto known = [&](const std::string& name) { return std::ranges::count(kKnown, name) > 0; };
  if (!names.empty() && std::ranges::all_of(names, known)) return names;
  return s3::invalid_argument(kHeader, call.headers.get(kHeader),
                              "x-amz-object-attributes must list some of ETag, Checksum, "
                              "ObjectParts, StorageClass and ObjectSize");
}

}  // namespace

Task<s3::Result<ObjectVersion>> find_object(S3Call& call, bool with_parts) {
  if (with_parts) CO_TRY_VOID(co_await call.reserve(kListingMemory));
  auto found = co_await call.objects.find(call.request, with_parts);
  if (!found && found.error().code == ErrorCode::kNoSuchKey) {
    // The access check may have found the delete marker before the lookup did.
    const auto& seen = call.request.seen;
    const bool marker = seen && *seen && (*seen)->delete_marker;
    call.add_header("x-amz-delete-marker", marker ? "true" : "false");
  }
  if (found) add_version_header(call, found->version);
  if (!found || !found->delete_marker) co_return found;
  call.add_header("x-amz-delete-marker", "true");
  if (call.request.version.empty())
    co_return s3::refuse(ErrorCode::kNoSuchKey, "The specified key does not exist.");
  call.add_header("last-modified", http::http_date(found->modified.seconds()));
  co_return s3::refuse(ErrorCode::kMethodNotAllowed, "This version is a delete marker");
}

Task<Done> head_object(S3Call& call) {
  CO_TRY(reading, co_await begin_reading(call));
  HttpResponse& response = reading.selection.response;
  if (response.status != 304)
    response.headers.add("content-length", std::to_string(reading.selection.bytes.length));
  co_return co_await call.answer(response.status, std::move(response.headers));
}

// The version that was found is read to its end. If it is gone before the first byte, its successor
// is the answer.
Task<Done> get_object(S3Call& call) {
  constexpr int kAttemptsMax = 8;
  const http::Headers common = *call.exchange.request().of_answer;
  call.request.wanted = wanted_bytes(call.headers);
  call.request.revalidates = revalidates(call.headers);
  call.request.trace = call.exchange.request().number;
  for (int i = 0; i < kAttemptsMax; ++i) {
    *call.exchange.request().of_answer = common;
    CO_TRY(reading, co_await begin_reading(call));
    const auto& [object, selection] = reading;
    if (selection.bytes.length == 0)
      co_return co_await call.answer(selection.response.status, selection.response.headers);
    GetOptions options = get_options(call.exchange.request(), selection.bytes);
    options.customer_key = call.request.encryption.customer_key;
    Download sink(call.env, call.exchange,
                  {selection.response, selection.bytes.length, memory_of_labels(object)});
    const auto read = co_await call.objects.read(call.request, object, sink, std::move(options));
    if (read) co_return Done();
    if (call.exchange.answered()) {
      call.exchange.request().note->error = code_name(read.error().code);
      if (!read.error().is(Code::kClosed))
        call.env.log().warning("s3: the download of {} broke off, {}",
                               metadata::shown(call.exchange.request().note->path), read.error());
      co_return Done();
    }
    if (!read.error().is(Code::kNotFound)) co_return std::unexpected(to_s3_error(read.error()));
  }
  co_return s3::refuse(ErrorCode::kSlowDown, "Other requests keep replacing this key; try again");
}

Task<Done> get_attributes(S3Call& call) {
  CO_TRY(names, requested_attributes(call));
  const auto wants = [&](std::string_view name) { return std::ranges::count(names, name) > 0; };
  CO_TRY(object, co_await find_object(call, wants("objectparts")));
  CO_TRY_VOID(unlock_object(call, object));
  s3::XmlWriter xml("GetObjectAttributesResponse");
  if (wants("etag")) xml.text("ETag", object.etag);
  if (const auto checksum = checksum_of(object.labels); checksum && wants("checksum")) {
    const auto element = xml.in("Checksum");
    write_typed_checksum(xml, checksum);
  }
  const ObjectParts parts = parts_of_object(object);
  if (wants("objectparts") && !parts.sizes.empty())
    CO_TRY_VOID(write_object_parts(call, xml, parts));
  if (wants("storageclass")) xml.text("StorageClass", storage_class_of(object.labels));
  if (wants("objectsize")) xml.number("ObjectSize", object.length);
  call.add_header("last-modified", http::http_date(object.modified.seconds()));
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
