#include "nodes/gateway/s3/request_body.h"

#include <algorithm>

#include "core/s3/checksums/checksum.h"

namespace dogfs::nodes::s3api {
namespace {

using s3::ErrorCode;

bool is_sha256(std::string_view text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// x-amz-content-sha256 is a digest, or names how the body is cut into chunks.
s3::Result<ObjectBody::Expected> read_framing(const S3Call& call) {
  const s3::Authorization& authorization = call.signature.authorization;
  const std::string& payload = authorization.payload;
  ObjectBody::Expected out;
  out.length = call.exchange.request().length;
  if (is_sha256(payload)) out.payload = payload;
  if (out.payload || payload == "UNSIGNED-PAYLOAD") return out;
  const bool is_signed = payload == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" ||
                         payload == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER";
  if (!is_signed && payload != "STREAMING-UNSIGNED-PAYLOAD-TRAILER")
    return s3::invalid_argument("x-amz-content-sha256", payload,
                                "x-amz-content-sha256 must be UNSIGNED-PAYLOAD, STREAMING-... or a "
                                "SHA-256 in 64 hexadecimal digits");
  out.chunked = true;
  if (is_signed)
    out.signing = s3::ChunkSigning{.key = call.signature.key,
                                   .time = authorization.time,
                                   .scope = authorization.scope.text(),
                                   .before = authorization.signature};
  const int64_t length =
      http::parse_integer(call.headers.get("x-amz-decoded-content-length")).value_or(-1);
  if (length < 0)
    return s3::refuse(ErrorCode::kMissingContentLength,
                      "A body in chunks needs the header x-amz-decoded-content-length");
  out.length = length;
  return out;
}

Done read_content_md5(const http::Headers& headers, ObjectBody::Expected& out) {
  const auto md5 = headers.find("content-md5");
  if (!md5) return {};
  out.md5 = s3::from_base64(*md5);
  if (out.md5 && out.md5->size() == 16) return {};
  return s3::with_detail(
      s3::refuse(ErrorCode::kInvalidDigest, "Content-MD5 must be 16 bytes in base64"),
      "Content-MD5", *md5);
}

// A request may name a checksum algorithm without a value. The checksum is then only computed.
Done read_named_algorithm(const http::Headers& headers, ObjectBody::Expected& out) {
  for (const std::string_view name : {"x-amz-sdk-checksum-algorithm", "x-amz-checksum-algorithm"}) {
    if (headers.get(name).empty()) continue;
    TRY(algorithm, s3::read_algorithm(headers.get(name)));
    if (!out.checksum) out.checksum = algorithm;
  }
  return {};
}

// The memory for parsing an XML document: its text, the parser's copy, the values read from it, and
// up to two nodes for each tag.
uint64_t document_memory(uint64_t bytes) {
  constexpr uint64_t kMarkMemory = 128;
  constexpr uint64_t kMarkBytesMin = 5;  // the least bytes per tag, as in "<a/>x"
  return 4 * bytes + kMarkMemory * std::min<uint64_t>(bytes / kMarkBytesMin, s3::kXmlMarksMax);
}

std::unexpected<s3::Error> document_too_long(size_t bytes_max) {
  return s3::refuse(ErrorCode::kMaxMessageLengthExceeded,
                    "The body of this request may have {} bytes at most", bytes_max);
}

}  // namespace

// A checksum is in a header, or x-amz-trailer announces it. A value that is no checksum at all is
// refused as a mismatch.
Done read_digests(const http::Headers& headers, ObjectBody::Expected& out) {
  using metadata::kChecksumHeader;
  for (const http::Header& header : headers) {
    const bool trailer = header.name == "x-amz-trailer";
    const std::string name = trailer ? http::lower_case(header.value) : header.name;
    const auto algorithm = name.starts_with(kChecksumHeader)
                               ? s3::parse_checksum_name(name.substr(kChecksumHeader.size()))
                               : std::nullopt;
    if (!algorithm && trailer)
      return s3::refuse(ErrorCode::kNotImplemented,
                        "The trailer {} is not supported. Name one checksum, such as "
                        "x-amz-checksum-crc32.",
                        http::percent_encode(name));
    if (!algorithm) continue;
    if (out.checksum)
      return s3::refuse(ErrorCode::kInvalidRequest,
                        "A request may have only one x-amz-checksum-* header");
    out.checksum = algorithm;
    out.checksum_follows = trailer;
    if (!trailer) out.checksum_value = header.value;
  }
  TRY_VOID(read_named_algorithm(headers, out));
  return read_content_md5(headers, out);
}

s3::Result<ObjectBody::Expected> expected_bytes(const S3Call& call) {
  if (!call.exchange.request().declares_body())
    return s3::refuse(ErrorCode::kMissingContentLength, "The request needs a Content-Length");
  TRY(out, read_framing(call));
  TRY_VOID(read_digests(call.headers, out));
  if (out.length.value_or(0) <= kObjectBytesMax) return out;
  return s3::with_detail(s3::refuse(ErrorCode::kEntityTooLarge,
                                    "An object may have {} bytes at most", kObjectBytesMax),
                         "MaxSizeAllowed", std::to_string(kObjectBytesMax));
}

Task<s3::Result<std::string>> read_document(S3Call& call, size_t bytes_max, uint64_t more) {
  CO_TRY(expected, read_framing(call));
  // The checksums of CompleteMultipartUpload are those of the object.
  CO_TRY_VOID(call.has("uploadId") ? read_content_md5(call.headers, expected)
                                   : read_digests(call.headers, expected));
  const uint64_t length = expected.length.value_or(bytes_max);
  if (length > bytes_max) co_return document_too_long(bytes_max);
  CO_TRY_VOID(co_await call.reserve(document_memory(length) + more));
  ObjectBody body(call.env, call.exchange, std::move(expected));
  for (std::string text;;) {
    const auto bytes = co_await body.read(bytes_max);
    if (!bytes) co_return std::unexpected(body.refusal().value_or(to_s3_error(bytes.error())));
    if (bytes->empty()) co_return text;
    text += bytes->text();
    if (text.size() > bytes_max) co_return document_too_long(bytes_max);
  }
}

Task<s3::Result<std::string>> admit_document(S3Call& call, size_t bytes_max) {
  CO_TRY_VOID(co_await call.objects.admit(call.request));
  co_return co_await read_document(call, bytes_max);
}

}  // namespace dogfs::nodes::s3api
