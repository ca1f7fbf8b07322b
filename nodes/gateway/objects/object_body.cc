#include "nodes/gateway/objects/object_body.h"

#include <algorithm>
#include <charconv>

#include "core/env/compute.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {
namespace {

using s3::Algorithm;
using s3::ErrorCode;

// A put that finds out that a directory is missing has read no more than this.
constexpr uint64_t kKeptMax = limits::kPackedBytesMax + limits::kMiB;
constexpr size_t kComputedHere = 16 * limits::kKiB;  // shorter ones are not worth another thread
constexpr uint64_t kObjectBytesMax = 5ull << 40;     // 5 TiB, as S3 has it

std::optional<uint64_t> number(std::string_view text) {
  uint64_t value = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, value);
  if (text.empty() || error != std::errc() || rest != end) return std::nullopt;
  return value;
}

bool is_sha256(std::string_view text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

// "STREAMING-..." names how the body is cut into chunks.
s3::Result<> read_payload(const S3Call& call, ObjectBody::Expected& out) {
  const std::string& payload = call.authorization.payload;
  if (payload == "UNSIGNED-PAYLOAD") return {};
  if (is_sha256(payload)) {
    out.payload = payload;
    return {};
  }
  const bool is_signed = payload == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" ||
                         payload == "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER";
  if (!is_signed && payload != "STREAMING-UNSIGNED-PAYLOAD-TRAILER")
    return s3::refuse(
        ErrorCode::kInvalidArgument,
        "x-amz-content-sha256 must be UNSIGNED-PAYLOAD, STREAMING-... or a SHA-256 in "
        "64 hexadecimal digits");
  out.chunked = true;
  if (is_signed)
    out.signing = s3::ChunkSigning{.key = call.signing_key,
                                   .time = call.authorization.time,
                                   .scope = call.authorization.scope.text(),
                                   .before = call.authorization.signature};
  const auto length = number(call.headers().get("x-amz-decoded-content-length"));
  if (!length)
    return s3::refuse(ErrorCode::kMissingContentLength,
                      "You must provide the x-amz-decoded-content-length HTTP header.");
  out.length = length;
  return {};
}

// Of a request that completes an upload they speak of the object, not of the body.
bool has_digests_of_body(const S3Call& call) {
  return call.exchange.request().method != "POST" || !call.has("uploadId");
}

}  // namespace

// A checksum is in a header, or x-amz-trailer promises it. One that is no checksum at all is
// refused as one that does not match.
s3::Result<> ObjectBody::read_digests(const http::Headers& headers, Expected& out) {
  for (const http::Header& header : headers) {
    const bool trailer = header.name == "x-amz-trailer";
    const std::string name = http::lower_case(trailer ? header.value : header.name);
    const auto algorithm = name.starts_with(kChecksumHeader)
                               ? s3::parse_checksum_name(name.substr(kChecksumHeader.size()))
                               : std::nullopt;
    if (!algorithm && trailer)
      return s3::refuse(ErrorCode::kNotImplemented,
                        "The trailer {} is not supported. Use a checksum of the type CRC32, "
                        "CRC32C, CRC64NVME, SHA1 or SHA256.",
                        http::percent_encode(name));
    if (!algorithm) continue;  // such as x-amz-checksum-algorithm
    if (out.checksum)
      return s3::refuse(
          ErrorCode::kInvalidRequest,
          "Expecting a single x-amz-checksum- header. Multiple checksum Types are not "
          "allowed.");
    out.checksum = algorithm;
    out.checksum_follows = trailer;
    if (!trailer) out.checksum_value = header.value;
  }
  if (const auto md5 = headers.find("content-md5")) {
    out.md5 = s3::from_base64(*md5);
    if (!out.md5 || out.md5->size() != 16)
      return s3::refuse(ErrorCode::kInvalidDigest, "The Content-MD5 you specified was invalid.");
  }
  return {};
}

s3::Result<ObjectBody::Expected> ObjectBody::expected(const S3Call& call) {
  Expected out;
  out.length = call.exchange.request().length;
  TRY_VOID(read_payload(call, out));
  if (has_digests_of_body(call)) TRY_VOID(read_digests(call.headers(), out));
  if (out.length.value_or(0) > kObjectBytesMax)
    return s3::refuse(ErrorCode::kEntityTooLarge,
                      "Your proposed upload exceeds the maximum allowed object size");
  return out;
}

void ObjectBody::Sums::add(std::string_view bytes) const {
  for (const auto* sum : {&md5, &payload, &checksum})
    if (*sum) (*sum)->add(bytes);
}

ObjectBody::ObjectBody(Env& env, ByteSource& source, Expected expected)
    : env_(env), source_(source), expected_(std::move(expected)), sums_(std::make_shared<Sums>()) {
  if (expected_.chunked) chunks_.emplace(expected_.signing);
  sums_->md5 = s3::Digest::make(Algorithm::kMd5);
  if (expected_.payload) sums_->payload = s3::Digest::make(Algorithm::kSha256);
  if (expected_.checksum) sums_->checksum = s3::Digest::make(*expected_.checksum);
}

Task<Result<Buffer>> ObjectBody::read(size_t max) {
  while (ready_.empty() && !ended_ && !refusal_) {
    auto fetched = co_await fetch(max);
    if (!fetched) refusal_ = std::move(fetched).error();
  }
  if (refusal_) co_return fail(Code::kInvalid, "{}", refusal_->message);
  if (ready_.empty()) co_return Buffer();
  Buffer next = ready_.front();
  ready_.pop_front();
  if (next.size() > max) {
    ready_.push_front(next.suffix(max));
    next = next.slice(0, max);
  }
  if (keeps_) kept_.push_back(next);
  co_return next;
}

bool ObjectBody::rewind() {
  if (!keeps_) return false;
  ready_.insert(ready_.begin(), kept_.begin(), kept_.end());
  kept_.clear();
  return true;
}

Task<s3::Result<>> ObjectBody::fetch(size_t max) {
  CO_TRY(bytes, translate(co_await source_.read(max)));
  if (bytes.empty()) {
    ended_ = true;
    co_return check();
  }
  std::vector<Buffer> pieces;
  if (chunks_)
    CO_TRY_VOID(chunks_->add(bytes, pieces));
  else
    pieces.push_back(std::move(bytes));
  co_await add(std::move(pieces));
  if (bytes_ > expected_.bounds.most)
    co_return s3::refuse(ErrorCode::kEntityTooLarge,
                         "Your proposed upload exceeds the maximum allowed size of {} bytes",
                         expected_.bounds.most);
  if (bytes_ > expected_.length.value_or(kObjectBytesMax))
    co_return s3::refuse(ErrorCode::kIncompleteBody,
                         "The body is longer than the length in the request's headers");
  co_return s3::Result<>();
}

Task<> ObjectBody::add(std::vector<Buffer> pieces) {
  size_t bytes = 0;
  for (const Buffer& piece : pieces) bytes += piece.size();
  const auto sum = [sums = sums_, pieces] {
    for (const Buffer& piece : pieces) sums->add(piece.text());
    return true;
  };
  if (bytes < kComputedHere)
    sum();
  else
    co_await offload(env_, bytes, sum);
  for (Buffer& piece : pieces) ready_.push_back(std::move(piece));
  bytes_ += bytes;
  keeps_ = keeps_ && bytes_ <= kKeptMax;
  if (!keeps_) kept_.clear();
}

s3::Result<> ObjectBody::check() {
  if ((chunks_ && !chunks_->ended()) || bytes_ != expected_.length.value_or(bytes_))
    return s3::refuse(ErrorCode::kIncompleteBody,
                      "You did not provide the number of bytes specified by the Content-Length "
                      "HTTP header");
  if (bytes_ < expected_.bounds.least)
    return s3::refuse(ErrorCode::kEntityTooSmall,
                      "Your proposed upload is smaller than the minimum allowed size of {} bytes",
                      expected_.bounds.least);
  const std::string md5 = sums_->md5->end();
  md5_ = s3::to_hex(md5);
  if (expected_.md5 && md5 != *expected_.md5)
    return s3::refuse(ErrorCode::kBadDigest,
                      "The Content-MD5 you specified did not match what we received.");
  if (sums_->payload && s3::to_hex(sums_->payload->end()) != *expected_.payload)
    return s3::refuse(
        ErrorCode::kXAmzContentSha256Mismatch,
        "The provided 'x-amz-content-sha256' header does not match what was computed.");
  return check_checksum();
}

std::optional<std::string> ObjectBody::promised_checksum() const {
  if (!expected_.checksum_follows) return expected_.checksum_value;
  if (!chunks_) return "";
  const std::string name =
      fmt::format("{}{}", kChecksumHeader, s3::checksum_name(*expected_.checksum));
  return std::string(chunks_->trailers().get(name));
}

s3::Result<> ObjectBody::check_checksum() {
  if (!expected_.checksum) return {};
  const std::string found = s3::to_base64(sums_->checksum->end());
  if (found != promised_checksum().value_or(found))
    return s3::refuse(ErrorCode::kBadDigest,
                      "The {} you specified did not match the calculated checksum.",
                      s3::checksum_name(*expected_.checksum));
  checksum_ = {*expected_.checksum, found};
  return {};
}

}  // namespace dogfs::nodes
