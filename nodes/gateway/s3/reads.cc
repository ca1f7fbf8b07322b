// Objects read: whole, in part, or only what is known of them.

#include <algorithm>
#include <array>
#include <numeric>

#include "core/http/date.h"
#include "core/http/etag.h"
#include "core/http/range.h"
#include "core/namespace/path.h"
#include "core/s3/checksum.h"
#include "nodes/gateway/http/transfer_options.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/objects/object_versions.h"
#include "nodes/gateway/s3/handlers.h"
#include "nodes/gateway/s3/lifecycle.h"
#include "nodes/gateway/s3/locks.h"

namespace dogfs::nodes::s3api {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

// What an answer says, and which bytes it has.
struct Selection {
  HttpResponse response;
  http::ByteRange bytes;
};

void add_validators(const metadata::Attributes& attributes, http::Headers& headers) {
  if (const std::string version = version_id(attributes); version != "null")
    headers.add("x-amz-version-id", version);
  headers.add("etag", '"' + tag_of(attributes) + '"');
  headers.add("last-modified", http::http_date(modified_of(attributes)));
}

// A presigned URL may say under which name and type the object is saved.
void override_headers(const S3Call& call, http::Headers& headers) {
  constexpr std::string_view kOverride = "response-";
  constexpr std::array<std::string_view, 6> kMay = {
      "content-type",  "content-language",    "expires",
      "cache-control", "content-disposition", "content-encoding"};
  for (const std::string_view name : kMay)
    if (const auto value = http::find(call.query, fmt::format("{}{}", kOverride, name)))
      headers.set(name, *value);
}

// Parts that do not make up the bytes are those of bytes that were there before.
ObjectParts parts_of_object(const metadata::Attributes& attributes) {
  ObjectParts parts = parts_of(attributes.inode.labels);
  const uint64_t sum = std::accumulate(parts.sizes.begin(), parts.sizes.end(), uint64_t{0});
  const bool has_tag = find_label(attributes.inode.labels, LabelKind::kHeader, "etag").has_value();
  return has_tag && sum == attributes.length ? parts : ObjectParts();
}

struct SelectedPart {
  http::ByteRange bytes;
  std::optional<Checksum> checksum;
};

// The n-th part of an object that came in parts. Others have one.
s3::Result<SelectedPart> select_part(const S3Call& call, const metadata::Attributes& attributes,
                                     http::Headers& headers) {
  TRY(number, call.number("partNumber", 1, 10'000));
  const ObjectParts parts = parts_of_object(attributes);
  const size_t count = std::max<size_t>(parts.sizes.size(), 1);
  if (number == 0 || number > count)
    return s3::refuse(ErrorCode::kInvalidPart, "The object has no part {}: it has {}", number,
                      count);
  if (parts.sizes.empty())
    return SelectedPart{{0, attributes.length}, checksum_of(attributes.inode.labels)};
  headers.add("x-amz-mp-parts-count", std::to_string(count));
  const auto at = parts.sizes.begin() + static_cast<ptrdiff_t>(number - 1);
  return SelectedPart{{std::accumulate(parts.sizes.begin(), at, uint64_t{0}), *at},
                      parts.checksum(number - 1)};
}

// If-Range: a part of what the client has already, or all that is there now.
http::RangeAnswer asked_range(const S3Call& call, const http::Validators& there, uint64_t size) {
  const auto known = call.headers().find("if-range");
  if (known && !http::names_tag(*known, there.tag) &&
      http::parse_http_date(*known) != there.modified)
    return {};
  return http::parse_range(call.headers().get("range"), size);
}

// Who checks what it reads wants to know the checksum; of a range there is none.
void add_checksum_headers(const S3Call& call, const metadata::Attributes& attributes,
                          const std::optional<Checksum>& checksum, http::Headers& headers) {
  const auto whole = checksum_of(attributes.inode.labels);
  if (!checksum || !whole ||
      http::lower_case(call.headers().get("x-amz-checksum-mode")) != "enabled")
    return;
  headers.add(fmt::format("{}{}", kChecksumHeader, s3::checksum_name(checksum->first)),
              checksum->second);
  headers.add("x-amz-checksum-type", s3::checksum_type_of(whole->second));
}

s3::Result<Selection> select(const S3Call& call, const metadata::Attributes& attributes) {
  Selection out;
  http::Headers& headers = out.response.headers;
  add_validators(attributes, headers);
  const http::Validators there{.tag = tag_of(attributes), .modified = modified_of(attributes)};
  const http::Verdict verdict = http::judge_read(call.headers(), there);
  if (verdict == http::Verdict::kPreconditionFailed)
    return s3::refuse(ErrorCode::kPreconditionFailed,
                      "At least one of the pre-conditions you specified did not hold");
  if (verdict == http::Verdict::kNotModified) {
    out.response.status = 304;
    return out;
  }
  add_headers(attributes.inode.labels, headers);
  override_headers(call, headers);
  headers.add("accept-ranges", "bytes");
  const uint64_t size = attributes.length;
  out.bytes = {0, size};
  const auto asked = asked_range(call, there, size);
  if (asked.range && call.has("partNumber"))
    return s3::refuse(ErrorCode::kInvalidRequest,
                      "Cannot specify both Range header and partNumber query parameter");
  if (asked.unsatisfiable)
    return s3::refuse(ErrorCode::kInvalidRange, "The requested range is not satisfiable");
  std::optional<Checksum> checksum;
  if (call.has("partNumber")) {
    TRY(part, select_part(call, attributes, headers));
    out.bytes = part.bytes;
    checksum = part.checksum;
  } else if (asked.range) {
    out.bytes = *asked.range;
  } else {
    checksum = checksum_of(attributes.inode.labels);
  }
  add_checksum_headers(call, attributes, checksum, headers);
  if (asked.range || (out.bytes.length > 0 && out.bytes.length < size)) {
    out.response.status = 206;
    headers.add("content-range", fmt::format("bytes {}-{}/{}", out.bytes.offset,
                                             out.bytes.offset + out.bytes.length - 1, size));
  }
  return out;
}

// Begins the answer with the first bytes: until then the client can be told of an error.
class AnswerSink final : public ByteSink {
 public:
  AnswerSink(HttpExchange& exchange, Selection selection)
      : exchange_(exchange), selection_(std::move(selection)) {}

  Task<Result<void>> write(Buffer bytes) override {
    if (!exchange_.answered())
      CO_TRY_VOID(co_await exchange_.begin(selection_.response, selection_.bytes.length));
    co_return co_await exchange_.write(std::move(bytes));
  }

 private:
  HttpExchange& exchange_;
  const Selection selection_;
};

s3::Result<uint64_t> number_in_header(const S3Call& call, std::string_view name,
                                      uint64_t otherwise) {
  const std::string text(call.headers().get(name));
  if (text.empty()) return otherwise;
  if (text.size() < 10 && text.find_first_not_of("0123456789") == text.npos)
    return std::strtoull(text.c_str(), nullptr, 10);
  return s3::refuse(ErrorCode::kInvalidArgument, "{} must be a number", name);
}

// A page of them, as the headers ask.
s3::Result<> write_parts(const S3Call& call, s3::XmlWriter& xml, const ObjectParts& parts) {
  constexpr uint64_t kPageMax = 1000;
  TRY(most, number_in_header(call, "x-amz-max-parts", kPageMax));
  TRY(marker, number_in_header(call, "x-amz-part-number-marker", 0));
  const uint64_t count = parts.sizes.size();
  const uint64_t end = std::min(marker + std::min(most, kPageMax), count);
  const auto element = xml.in("ObjectParts");
  xml.number("PartsCount", count).number("PartNumberMarker", marker).number("MaxParts", most);
  xml.number("NextPartNumberMarker", std::max(marker, end)).flag("IsTruncated", end < count);
  for (uint64_t i = marker; i < end; ++i) {
    const auto part = xml.in("Part");
    xml.number("PartNumber", i + 1).number("Size", parts.sizes[i]);
    if (const auto checksum = parts.checksum(i))
      xml.text(s3::checksum_element(checksum->first), checksum->second);
  }
  return {};
}

// Also tells what the object's own labels do not: its lock and its expiry, or that it is missing
// because of a delete marker.
Task<s3::Result<FoundObject>> find_to_read(S3Call& call) {
  auto found = co_await find_object(call, call.key);
  if (found) {
    const metadata::Attributes& there = found->attributes;
    co_await add_lock_headers(call, there.inode.labels);
    co_await add_expiration_header(call, there.inode.labels, there.length, modified_of(there));
    co_return found;
  }
  bool marker = found.error().code == ErrorCode::kMethodNotAllowed;
  if (!marker && found.error().code != ErrorCode::kNoSuchKey) co_return found;
  CO_TRY(bucket, co_await call.access->bucket(call.bucket));
  if (!marker && bucket.versioned) {
    CO_TRY(former, co_await former_versions(call, call.key));
    marker = !former.empty() && is_marker(former.front().attributes);
  }
  call.exchange.add_header("x-amz-delete-marker", marker ? "true" : "false");
  co_return found;
}

}  // namespace

Task<Done> head_object(S3Call& call) {
  CO_TRY(found, co_await find_to_read(call));
  CO_TRY(selection, select(call, found.attributes));
  if (selection.response.status != 304)
    selection.response.headers.add("content-length", std::to_string(selection.bytes.length));
  (void)co_await call.exchange.answer(std::move(selection.response), {});
  co_return Done();
}

// The file that was found is read, even if another takes its place meanwhile. When it is gone
// before the first byte, the other one is the answer.
Task<Done> get_object(S3Call& call) {
  constexpr int kAttemptsMax = 5;
  for (int i = 0;; ++i) {
    CO_TRY(found, co_await find_to_read(call));
    CO_TRY(selection, select(call, found.attributes));
    const http::ByteRange bytes = selection.bytes;
    if (selection.response.status == 304 || bytes.length == 0) {
      (void)co_await call.exchange.answer(std::move(selection.response), {});
      co_return Done();
    }
    AnswerSink sink(call.exchange, std::move(selection));
    CO_TRY(options, translate(co_await get_options(call.exchange, found.file(), bytes)));
    const auto read = co_await call.client.get(found.path, sink, std::move(options));
    if (read || call.exchange.answered()) {
      if (!read) call.exchange.request().note->error = code_name(read.error().code);
      if (!read && !read.error().is(Code::kClosed))
        call.env.log().warning("s3: {} broke off, {}", metadata::shown(found.path), read.error());
      co_return Done();
    }
    if (!read.error().is(Code::kNotFound) || i == kAttemptsMax)
      co_return std::unexpected(translate(read.error()));
  }
}

Task<Done> get_attributes(S3Call& call) {
  CO_TRY(found, co_await find_object(call, call.key));
  const std::string asked = http::lower_case(call.headers().get("x-amz-object-attributes"));
  if (asked.empty())
    co_return s3::refuse(ErrorCode::kInvalidArgument,
                         "The header x-amz-object-attributes must name at least one attribute");
  const auto wants = [&](std::string_view name) { return asked.find(name) != asked.npos; };
  const metadata::Attributes& attributes = found.attributes;
  s3::XmlWriter xml("GetObjectAttributesResponse");
  if (wants("etag")) xml.text("ETag", tag_of(attributes));
  const auto checksum = checksum_of(attributes.inode.labels);
  if (wants("checksum") && checksum) {
    const auto element = xml.in("Checksum");
    xml.text(s3::checksum_element(checksum->first), checksum->second);
    xml.text("ChecksumType", s3::checksum_type_of(checksum->second));
  }
  const ObjectParts parts = parts_of_object(attributes);
  if (wants("objectparts") && !parts.sizes.empty()) CO_TRY_VOID(write_parts(call, xml, parts));
  if (wants("storageclass")) xml.text("StorageClass", "STANDARD");
  if (wants("objectsize")) xml.number("ObjectSize", attributes.length);
  HttpResponse response;
  response.headers.add("content-type", "application/xml");
  add_validators(attributes, response.headers);
  (void)co_await call.exchange.answer(std::move(response), std::move(xml).end());
  co_return Done();
}

}  // namespace dogfs::nodes::s3api
