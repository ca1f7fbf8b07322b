// Multipart uploads.

#include <algorithm>

#include "core/http/date.h"
#include "nodes/access/decision.h"
#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/objects/completion.h"
#include "nodes/gateway/objects/object_file_source.h"
#include "nodes/gateway/s3/answers.h"
#include "nodes/gateway/s3/condition_keys.h"
#include "nodes/gateway/s3/copy_source.h"
#include "nodes/gateway/s3/encryption.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/new_object.h"
#include "nodes/gateway/s3/request_body.h"
#include "nodes/gateway/s3/rights.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

// The id of an upload's initiator, unless that is the root key; empty for an anonymous caller.
constexpr std::string_view kInitiatorLabel = "s3.initiator";

Labels labels_of_upload(const S3Call& call) {
  std::string query;
  for (const http::Header& header : call.headers)
    if (s3::is_acl_header(header) || header.name == kStorageClassHeader ||
        header.name == "x-amz-website-redirect-location" ||
        (header.name.starts_with(s3::kEncryptionHeader) && !s3::is_secret_header(header.name)))
      query += fmt::format("{}{}={}", query.empty() ? "" : "&", header.name,
                           http::percent_encode(header.value));
  Labels labels = call.labels;
  if (!query.empty())
    set_label(labels, metadata::LabelKind::kXattr, kFirstHeadersLabel, std::move(query));
  if (!call.caller.root)
    set_label(labels, metadata::LabelKind::kXattr, kInitiatorLabel, call.caller.id);
  return labels;
}

void take_first_headers(S3Call& call, const Labels& labels) {
  const auto query = find_label(labels, metadata::LabelKind::kXattr, kFirstHeadersLabel);
  for (const auto& [name, value] : http::parse_query(query.value_or("")).value_or(http::Query()))
    call.headers.set(name, value);
}

s3::Result<std::string> upload_id(const S3Call& call) {
  std::string id = call.parameter("uploadId");
  if (!id.empty() && id.size() <= limits::kNameBytesMax) return id;
  return s3::refuse(ErrorCode::kNoSuchUpload, "The specified multipart upload does not exist");
}

s3::Result<uint32_t> part_number(const S3Call& call) {
  const uint32_t number = call.number("partNumber", 0).value_or(0);
  if (number >= 1 && number <= limits::kPartsMax) return number;
  return s3::invalid_argument("partNumber", call.parameter("partNumber"),
                              "partNumber must be a number from 1 to 10000");
}

// The later steps of an upload are authorised with the ACL, the tags, the lock and the encryption
// that it was begun with, so a policy that demands these allows them. A caller who is denied learns
// nothing of the lookup.
Task<s3::Result<metadata::BegunUpload>> admit_upload(S3Call& call, ObjectRequest& lookup) {
  CO_TRY(id, upload_id(call));
  auto found = co_await call.objects.list_parts(lookup, id, 0, 0);
  if (found) {
    lookup.upload = found->upload;
    call.labels = found->upload.labels;
    take_first_headers(call, call.labels);
  } else if (const auto object = co_await call.objects.find(lookup)) {
    // A repeated completion is authorised with the first headers, too, and the object's tags.
    if (find_label(object->labels, metadata::LabelKind::kXattr, metadata::kUploadLabel) == id) {
      take_first_headers(call, object->labels);
      call.labels = object->labels;
      std::erase_if(call.labels, [](const metadata::Label& label) {
        return label.kind != metadata::LabelKind::kTag;
      });
    }
  }
  CO_TRY_VOID(co_await call.objects.admit(call.request));
  CO_TRY_VOID(found);
  co_return std::move(found->upload);
}

// Performs a step that calls admit_upload(). The upload may have ended before the bucket got the
// settings that deny the step. Then the upload and the denial never existed at the same moment, so
// the step is authorised again without the upload's headers.
Task<Done> with_upload(S3Call& call, Task<Done> (*step)(S3Call&, ObjectRequest&)) {
  http::Headers headers = call.headers;
  ObjectRequest lookup{call.bucket_name(), call.key()};
  Done done = co_await step(call, lookup);
  if (done || done.error().code != ErrorCode::kAccessDenied || !lookup.upload ||
      !call.request.bucket || call.request.bucket->info.stamp == lookup.bucket->info.stamp)
    co_return done;
  const auto found = co_await call.objects.list_parts(lookup, lookup.upload->id, 0, 0);
  if (found) co_return done;
  call.headers = std::move(headers);
  call.labels.clear();
  CO_TRY_VOID(co_await call.objects.admit_with_fresh_settings(call.request));
  co_return std::unexpected(found.error());
}

// Makes the upload's initiator known to the policies that authorise the call.
Task<> guard_with_initiator(S3Call& call, std::string id) {
  if (call.caller.root) co_return;
  ObjectRequest lookup{call.bucket_name(), call.key()};
  const auto found = co_await call.objects.list_parts(lookup, std::move(id), 0, 0);
  if (!found) co_return;
  const Labels& labels = found->upload.labels;
  AccessFacts facts = operation_facts(call);
  facts.add(kInitiatorFact, find_label(labels, metadata::LabelKind::kXattr, kInitiatorLabel)
                                .value_or(lookup.bucket->acl_of(labels).owner));
  call.request.admitted = false;
  call.request.admit = [&call, facts](ObjectRequest& request) {
    return check_rights(call, request, facts);
  };
}

// Each part gets the checksum that the upload was begun with, also if the client sent none.
Done expect_checksum(const metadata::BegunUpload& upload, ObjectBody::Expected& part) {
  const auto kind = checksum_kind_of(upload);
  const bool sent = part.checksum_value || part.checksum_follows;
  if (kind && sent && part.checksum != kind->algorithm)
    return s3::refuse(ErrorCode::kInvalidRequest,
                      "The upload was begun with the checksum algorithm {}, and this part has "
                      "another",
                      s3::algorithm_name(kind->algorithm));
  part.checksum = kind ? kind->algorithm : part.checksum.value_or(s3::Algorithm::kCrc64Nvme);
  return {};
}

Task<s3::Result<ChangedVersion>> store_part(S3Call& call, metadata::BegunUpload upload,
                                            ByteSource& bytes, ObjectBody::Expected expected) {
  CO_TRY(number, part_number(call));
  if (expected.length.value_or(0) > kPartBytesMax)
    co_return s3::with_detail(
        s3::refuse(ErrorCode::kEntityTooLarge, "A part may have {} bytes at most", kPartBytesMax),
        "MaxSizeAllowed", std::to_string(kPartBytesMax));
  expected.bounds.most = kPartBytesMax;
  CO_TRY_VOID(expect_checksum(upload, expected));
  PutOptions transfer = put_options(call.exchange.request(), expected.length);
  ObjectBody body(call.env, bytes, std::move(expected));
  call.request.upload = upload;
  CO_TRY(part, co_await call.objects.put_part(call.request, upload.id, number, body,
                                              std::move(transfer)));
  add_encryption_headers(call, part.encryption);
  co_return part;
}

// "bytes=0-9". Unlike with Range, a range that reaches past the end is an error.
s3::Result<http::ByteRange> copied_range(const S3Call& call, uint64_t size) {
  constexpr std::string_view kHeader = "x-amz-copy-source-range";
  constexpr std::string_view kUnit = "bytes=";
  const std::string_view text = call.headers.get(kHeader);
  if (text.empty()) return http::ByteRange{0, size};
  const size_t dash = text.find('-');
  int64_t first = -1;
  int64_t last = -1;
  if (text.starts_with(kUnit) && dash != std::string_view::npos) {
    first = http::parse_integer(text.substr(kUnit.size(), dash - kUnit.size())).value_or(-1);
    last = http::parse_integer(text.substr(dash + 1)).value_or(-1);
  }
  if (first < 0 || first > last)
    return s3::invalid_argument(kHeader, text,
                                "x-amz-copy-source-range must be bytes=FIRST-LAST, with the "
                                "offsets of the first and the last byte");
  if (std::cmp_greater_equal(last, size))
    return s3::with_detail(
        s3::refuse(ErrorCode::kInvalidRange,
                   "The range reaches past the source, which has {} bytes", size),
        "RangeRequested", text);
  return http::ByteRange{static_cast<uint64_t>(first), static_cast<uint64_t>(last - first + 1)};
}

// Tells the client when a lifecycle rule will abort the upload.
void add_abort_headers(const S3Call& call, WallTime begun) {
  const auto& lifecycle = call.bucket().lifecycle;
  if (!lifecycle) return;
  const s3::LifecycleExpiry expiry = lifecycle->expiry_of_upload(call.key(), begun.seconds());
  if (expiry.rule.empty()) return;
  call.add_header("x-amz-abort-date", http::http_date(expiry.at));
  call.add_header("x-amz-abort-rule-id", http::percent_encode(expiry.rule));
}

// Reads the headers of CompleteMultipartUpload. The list of parts comes later, from the body.
s3::Result<Completion> completion_in_headers(const S3Call& call) {
  TRY(conditions, write_conditions(call));
  Completion out{.parts = {},
                 .conditions = std::move(conditions),
                 .checksum_type = std::string(call.headers.get("x-amz-checksum-type"))};
  ObjectBody::Expected digests;
  TRY_VOID(read_digests(call.headers, digests));
  if (digests.checksum && digests.checksum_value)
    out.checksum = {*digests.checksum, *digests.checksum_value};
  if (const auto size = call.headers.find("x-amz-mp-object-size")) {
    const int64_t length = http::parse_integer(*size).value_or(-1);
    if (length < 0)
      return s3::invalid_argument("x-amz-mp-object-size", *size, "The size must be a number");
    out.length = length;
  }
  return out;
}

Task<Done> store_sent_part(S3Call& call, ObjectRequest& lookup) {
  CO_TRY_VOID(part_number(call));
  CO_TRY(upload, co_await admit_upload(call, lookup));
  CO_TRY(expected, expected_bytes(call));
  CO_TRY(part, co_await store_part(call, upload, call.exchange, std::move(expected)));
  call.add_header("etag", quoted_etag(part.etag));
  if (part.checksum)
    call.add_header(s3::checksum_header(part.checksum->first), part.checksum->second);
  co_return co_await call.answer(200);
}

Task<Done> store_copied_part(S3Call& call, ObjectRequest& lookup) {
  CO_TRY_VOID(part_number(call));
  CO_TRY(upload, co_await admit_upload(call, lookup));
  CO_TRY(source, co_await find_copy_source(call));
  CO_TRY(range, copied_range(call, source.object.length));
  CO_TRY_VOID(co_await call.reserve(std::min(6 * range.length, kUploadMemory + kDownloadMemory)));
  const auto snapshot_use = call.objects.use_snapshot_of(source.request);
  ObjectFileSource bytes(call.objects.reader_of(source.request), source.object.file, range.offset,
                         range.length, source.request.encryption.customer_key);
  bytes.expect(source.request.bucket->name, source.object);
  ObjectBody::Expected expected;
  expected.length = range.length;
  CO_TRY(part, co_await store_part(call, upload, bytes, std::move(expected)));
  add_source_version_header(call, source);
  s3::XmlWriter xml("CopyPartResult");
  xml.text("LastModified", xml_time(part.modified)).text("ETag", quoted_etag(part.etag));
  write_checksum(xml, part.checksum);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> join_parts(S3Call& call, ObjectRequest& lookup) {
  constexpr uint64_t kPartMemory = 600;  // bytes of memory that a completion needs per part
  CO_TRY(id, upload_id(call));
  // A repeated completion finds no upload, and still succeeds.
  const auto upload = co_await admit_upload(call, lookup);
  if (!upload && upload.error().code != ErrorCode::kNoSuchUpload) CO_TRY_VOID(upload);
  CO_TRY(completion, completion_in_headers(call));
  // Reserve memory for the most parts: all uploaded parts are read, however few the request lists.
  CO_TRY(body, co_await read_document(call, s3::kXmlBytesMax, kPartMemory * limits::kPartsMax));
  CO_TRY(parts, s3::read_completion(body));
  completion.parts = std::move(parts);
  CO_TRY(object, co_await call.objects.complete_upload(call.request, id, std::move(completion)));
  add_new_object_headers(call, object);
  s3::XmlWriter xml("CompleteMultipartUploadResult");
  xml.text("Location", object_url(call)).text("Bucket", call.bucket_name());
  xml.text("Key", s3::xml_text(call.key())).text("ETag", quoted_etag(object.etag));
  write_typed_checksum(xml, object.checksum);
  co_return co_await call.answer(std::move(xml));
}

}  // namespace

Task<Done> create_upload(S3Call& call) {
  CO_TRY_VOID(read_new_object(call));
  CO_TRY(kind, s3::read_checksum_kind(call.headers.get("x-amz-checksum-algorithm"),
                                      call.headers.get("x-amz-checksum-type")));
  CO_TRY(id, co_await call.objects.begin_upload(call.request, labels_of_upload(call), kind));
  if (kind) {
    call.add_header("x-amz-checksum-algorithm", s3::algorithm_name(kind->algorithm));
    call.add_header("x-amz-checksum-type", s3::checksum_type(kind->whole));
  }
  add_abort_headers(call, call.env.wall_now());
  add_encryption_headers(call, call.request.encryption);
  s3::XmlWriter xml("InitiateMultipartUploadResult");
  xml.text("Bucket", call.bucket_name()).text("Key", s3::xml_text(call.key())).text("UploadId", id);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> upload_part(S3Call& call) { return with_upload(call, store_sent_part); }

Task<Done> copy_part(S3Call& call) { return with_upload(call, store_copied_part); }

Task<Done> list_parts(S3Call& call) {
  CO_TRY(id, upload_id(call));
  CO_TRY(asked, call.number("max-parts", limits::kListPageMax));
  CO_TRY(marker, call.number("part-number-marker", 0));
  const uint32_t limit = std::min<uint32_t>(asked, limits::kListPageMax);
  co_await guard_with_initiator(call, id);
  CO_TRY_VOID(co_await call.objects.admit(call.request));
  CO_TRY_VOID(co_await call.reserve(kListingMemory / 2));
  CO_TRY(page, co_await call.objects.list_parts(call.request, id, marker, limit));
  add_abort_headers(call, page.upload.begun);
  s3::XmlWriter xml("ListPartsResult");
  xml.text("Bucket", call.bucket_name()).text("Key", s3::xml_text(call.key())).text("UploadId", id);
  xml.number("PartNumberMarker", marker).number("MaxParts", limit);
  xml.number("NextPartNumberMarker", page.parts.empty() ? marker : page.parts.back().number);
  xml.flag("IsTruncated", page.more && limit > 0);
  write_upload_details(xml, call.bucket(), page.upload);
  for (const metadata::UploadedPart& part : page.parts) {
    const auto element = xml.in("Part");
    xml.number("PartNumber", part.number).text("LastModified", xml_time(part.modified));
    xml.text("ETag", quoted_etag(part.etag)).number("Size", part.length);
    write_checksum(xml, checksum_of(part.labels));
  }
  co_return co_await call.answer(std::move(xml));
}

Task<Done> complete_upload(S3Call& call) { return with_upload(call, join_parts); }

Task<Done> abort_upload(S3Call& call) {
  CO_TRY(id, upload_id(call));
  co_await guard_with_initiator(call, id);
  CO_TRY_VOID(co_await call.objects.ensure_aborted(call.request, std::move(id)));
  co_return co_await call.answer(204);
}

}  // namespace dogfs::nodes::s3api
