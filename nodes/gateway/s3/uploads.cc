// Uploads in parts, as S3 asks for them and tells of them. What they do is in multipart.h.
#include <algorithm>
#include <map>
#include <numeric>

#include "core/env/nursery.h"
#include "core/http/date.h"
#include "core/namespace/objects/key_path.h"
#include "core/s3/checksum.h"
#include "core/s3/requests.h"
#include "nodes/gateway/objects/multipart.h"
#include "nodes/gateway/objects/object_store.h"
#include "nodes/gateway/s3/acl.h"
#include "nodes/gateway/s3/handlers.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

void write_checksum(s3::XmlWriter& xml, const Labels& labels) {
  if (const auto checksum = checksum_of(labels))
    xml.text(s3::checksum_element(checksum->first), checksum->second);
}

void write_part(s3::XmlWriter& xml, uint64_t number, const metadata::Attributes& part) {
  const auto element = xml.in("Part");
  xml.number("PartNumber", number);
  xml.text("LastModified", http::iso_date(modified_of(part)));
  xml.text("ETag", '"' + tag_of(part) + '"').number("Size", part.length);
  write_checksum(xml, part.inode.labels);
}

Task<Done> answer_completion(S3Call& call) {
  CO_TRY(found, co_await find_object(call, call.key));
  if (const std::string version = version_id(found.attributes); version != "null")
    call.exchange.add_header("x-amz-version-id", version);
  s3::XmlWriter xml("CompleteMultipartUploadResult");
  xml.text("Location", fmt::format("{}/{}/{}", call.exchange.request().origin(), call.bucket,
                                   http::percent_encode(call.key, true)));
  xml.text("Bucket", call.bucket).text("Key", call.key);
  xml.text("ETag", '"' + tag_of(found.attributes) + '"');
  write_checksum(xml, found.attributes.inode.labels);
  if (const auto checksum = checksum_of(found.attributes.inode.labels))
    xml.text("ChecksumType", s3::checksum_type_of(checksum->second));
  co_return co_await call.answer(std::move(xml));
}

s3::Result<uint64_t> part_number(const S3Call& call) {
  TRY(number, call.number("partNumber", 0, UINT32_MAX));
  if (number >= 1 && number <= kPartsMax) return number;
  return s3::refuse(ErrorCode::kInvalidArgument,
                    "Part number must be an integer between 1 and {}, inclusive", kPartsMax);
}

// Each part gets the checksum that the upload was begun with, also if its client sent none.
s3::Result<> expect_checksum(const Upload& upload, ObjectBody::Expected& part) {
  const auto kind = upload.checksum();
  if (!kind) return {};
  const s3::Algorithm sent = part.checksum.value_or(kind->algorithm);
  part.checksum = kind->algorithm;
  if (sent == kind->algorithm) return {};
  return s3::refuse(ErrorCode::kInvalidRequest,
                    "Checksum Type mismatch occurred, expected checksum Type: {}, actual checksum "
                    "Type: {}",
                    s3::checksum_name(kind->algorithm), s3::checksum_name(sent));
}

// "bytes=0-9", all of it: a part that would be shorter than asked for is an error.
s3::Result<std::pair<uint64_t, uint64_t>> copied_range(const S3Call& call, uint64_t size) {
  const std::string_view text = call.headers().get("x-amz-copy-source-range");
  if (text.empty()) return std::pair<uint64_t, uint64_t>(0, size);
  unsigned long long first = 0;
  unsigned long long last = 0;
  char rest = 0;
  const std::string range(text);
  const bool read = std::sscanf(range.c_str(), "bytes=%llu-%llu%c", &first, &last, &rest) == 2;
  if (!read || first > last)
    return s3::refuse(
        ErrorCode::kInvalidArgument,
        "The x-amz-copy-source-range value must be of the form bytes=first-last where "
        "first and last are the zero-based offsets of the first and last bytes to copy");
  if (last >= size)
    return s3::refuse(ErrorCode::kInvalidRange,
                      "Range specified is not valid for source object of size: {}", size);
  return std::pair<uint64_t, uint64_t>(first, last - first + 1);
}

// Up to the first delimiter behind the prefix; empty when the key has none.
std::string common_prefix(const std::string& key, size_t prefix_size, std::string_view delimiter) {
  const size_t at = delimiter.empty() ? key.npos : key.find(delimiter, prefix_size);
  return at == key.npos ? "" : key.substr(0, at + delimiter.size());
}

}  // namespace

Task<Done> create_upload(S3Call& call) {
  CO_TRY(labels, labels_of(call.headers()));
  CO_TRY(id, co_await begin_upload(call, std::move(labels)));
  s3::XmlWriter xml("InitiateMultipartUploadResult");
  xml.text("Bucket", call.bucket).text("Key", call.key).text("UploadId", id);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> upload_part(S3Call& call) {
  CO_TRY(number, part_number(call));
  CO_TRY(upload, co_await find_open_upload(call));
  CO_TRY(expected, ObjectBody::expected(call));
  if (expected.length.value_or(0) > kPartBytesMax)
    co_return s3::refuse(ErrorCode::kEntityTooLarge, "A part may have {} bytes at most",
                         kPartBytesMax);
  CO_TRY_VOID(expect_checksum(upload, expected));
  ObjectBody body(call.env, call.exchange, std::move(expected));
  CO_TRY_VOID(co_await store_part(call, upload, number, body));
  http::Headers headers;
  headers.add("etag", '"' + body.md5() + '"');
  add_checksum(body, headers);
  co_return co_await call.answer(200, std::move(headers));
}

Task<Done> copy_part(S3Call& call) {
  CO_TRY(number, part_number(call));
  CO_TRY(upload, co_await find_open_upload(call));
  CO_TRY(source, co_await find_copy_source(call));
  CO_TRY(range, copied_range(call, source.object.attributes.length));
  CO_TRY_VOID(translate(co_await call.exchange.reserve(kUploadMemory + kDownloadMemory)));
  FileSource bytes(call.client, source.object.file(), range.first, range.second);
  ObjectBody::Expected expected;
  expected.length = range.second;
  CO_TRY_VOID(expect_checksum(upload, expected));
  ObjectBody body(call.env, bytes, std::move(expected));
  CO_TRY_VOID(co_await store_part(call, upload, number, body));
  s3::XmlWriter xml("CopyPartResult");
  xml.text("LastModified", http::iso_date(call.env.wall_now().nanoseconds / 1'000'000'000));
  xml.text("ETag", '"' + body.md5() + '"');
  if (const auto& checksum = body.checksum())
    xml.text(s3::checksum_element(checksum->first), checksum->second);
  co_return co_await call.answer(std::move(xml));
}

Task<Done> list_parts(S3Call& call) {
  CO_TRY(upload, co_await find_upload(call));
  CO_TRY(most, call.number("max-parts", 1000, INT32_MAX));
  CO_TRY(marker, call.number("part-number-marker", 0, INT32_MAX));
  CO_TRY(parts, co_await read_parts(call, upload.path));
  most = std::min<uint64_t>(most, 1000);
  s3::XmlWriter xml("ListPartsResult");
  xml.text("Bucket", call.bucket).text("Key", call.key).text("UploadId", upload.id);
  xml.number("PartNumberMarker", marker).number("MaxParts", most).text("StorageClass", "STANDARD");
  write_upload_owner(call, xml, upload.labels);
  uint64_t told = 0;
  uint64_t last = marker;
  auto part = parts.upper_bound(marker);
  for (; part != parts.end() && told < most; ++part, ++told) {
    write_part(xml, part->first, part->second);
    last = part->first;
  }
  xml.number("NextPartNumberMarker", last).flag("IsTruncated", part != parts.end());
  co_return co_await call.answer(std::move(xml));
}

Task<Done> complete_upload(S3Call& call) {
  CO_TRY(text, co_await call.read_xml());
  CO_TRY(asked, s3::read_completion(text));
  CO_TRY_VOID(co_await join_upload(call, std::move(asked), std::nullopt));
  co_return co_await answer_completion(call);
}

Task<Done> abort_upload(S3Call& call) {
  CO_TRY(upload, co_await find_upload(call));
  CO_TRY_VOID(co_await remove_upload(call, upload.id));
  co_return co_await call.answer(204);
}

// In the order of keys, those of one key by id. All are read for that: they are few.
Task<Done> list_uploads(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  CO_TRY(most, call.number("max-uploads", 1000, INT32_MAX));
  const std::string prefix = call.parameter("prefix");
  const std::pair marker(call.parameter("key-marker"), call.parameter("upload-id-marker"));
  CO_TRY(uploads, co_await open_uploads(call, prefix));
  s3::XmlWriter xml("ListMultipartUploadsResult");
  xml.text("Bucket", call.bucket).text("KeyMarker", marker.first);
  xml.text("UploadIdMarker", marker.second).text("Prefix", prefix).number("MaxUploads", most);
  // Without an id the marker stands for all uploads of its key.
  const auto behind = marker.second.empty() ? std::pair(marker.first, std::string("~")) : marker;
  auto next = marker.first.empty() ? uploads.begin() : uploads.upper_bound(behind);
  const std::string delimiter = call.parameter("delimiter");
  if (!delimiter.empty()) xml.text("Delimiter", delimiter);
  std::vector<std::string> prefixes;
  std::pair<std::string, std::string> last = marker;  // a key with its id, or a common prefix
  for (uint64_t told = 0; next != uploads.end(); ++next) {
    const std::string common = common_prefix(next->first.first, prefix.size(), delimiter);
    if (!common.empty() && common == last.first) continue;
    if (told++ == std::min<uint64_t>(most, 1000)) break;
    last = common.empty() ? next->first : std::pair(common, std::string());
    if (!common.empty()) {
      prefixes.push_back(common);
      continue;
    }
    const auto element = xml.in("Upload");
    xml.text("Key", last.first).text("UploadId", last.second).text("StorageClass", "STANDARD");
    write_upload_owner(call, xml, next->second.inode.labels);
    xml.text("Initiated", http::iso_date(modified_of(next->second)));
  }
  for (const std::string& common : prefixes) {
    const auto element = xml.in("CommonPrefixes");
    xml.text("Prefix", common);
  }
  xml.flag("IsTruncated", next != uploads.end());
  if (next != uploads.end() && most > 0)
    xml.text("NextKeyMarker", last.first).text("NextUploadIdMarker", last.second);
  co_return co_await call.answer(std::move(xml));
}

}  // namespace dogfs::nodes::s3api
