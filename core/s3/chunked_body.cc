#include "core/s3/chunked_body.h"

#include <algorithm>
#include <charconv>

namespace dogfs::s3 {
namespace {

constexpr size_t kLineMax = 1024;
constexpr size_t kTrailerLinesMax = 32;
constexpr std::string_view kTrailerSignature = "x-amz-trailer-signature";

std::unexpected<Error> malformed_chunk_error(std::string_view why) {
  return refuse(ErrorCode::kIncompleteBody, "The aws-chunked body is malformed: {}", why);
}

std::unexpected<Error> wrong_signature() {
  return refuse(ErrorCode::kSignatureDoesNotMatch,
                "The signature of a chunk of the body does not match its bytes");
}

}  // namespace

Result<> ChunkedBody::add(const Buffer& bytes, std::vector<Buffer>& out) {
  for (size_t at = 0; at < bytes.size();) {
    if (state_ == State::kEnded) state_ = State::kTrailer;
    if (state_ == State::kData) {
      const size_t length = std::min<uint64_t>(left_, bytes.size() - at);
      Buffer piece = bytes.slice(at, length);
      if (sum_) sum_->add(piece.text());
      out.push_back(std::move(piece));
      at += length;
      left_ -= length;
      if (left_ == 0) state_ = State::kDataEnd;
      continue;
    }
    const std::string_view rest = bytes.text().substr(at);
    const size_t end = rest.find('\n');
    line_ += rest.substr(0, std::min(end, rest.size()));
    if (line_.size() > kLineMax) return malformed_chunk_error("a line does not end");
    if (end == rest.npos) return {};
    at += end + 1;
    if (line_.ends_with('\r'))
      line_.pop_back();
    else if (state_ != State::kTrailer)
      return malformed_chunk_error("a line ends without a carriage return");
    if (auto taken = take_line(); !taken) return taken;
    line_.clear();
  }
  return {};
}

Result<> ChunkedBody::take_line() {
  switch (state_) {
    case State::kSize: return begin_chunk();
    case State::kDataEnd:
      if (!line_.empty()) return malformed_chunk_error("a chunk is longer than its size");
      return end_chunk();
    default: return take_trailer();
  }
}

Result<> ChunkedBody::begin_chunk() {
  constexpr std::string_view kExtension = ";chunk-signature=";
  const char* end = line_.data() + line_.size();
  const auto [rest, error] = std::from_chars(line_.data(), end, left_, 16);
  if (error != std::errc()) return malformed_chunk_error("a chunk has no size");
  const std::string_view extension(rest, end);
  signature_.clear();
  if (extension.starts_with(kExtension)) signature_ = extension.substr(kExtension.size());
  if (signing_) sum_ = Digest::make(Algorithm::kSha256);
  if (left_ > 0) {
    state_ = State::kData;
    return {};
  }
  if (auto ended = end_chunk(); !ended) return ended;
  left_ = kTrailerLinesMax;
  state_ = State::kTrailer;
  return {};
}

Result<> ChunkedBody::end_chunk() {
  state_ = State::kSize;
  if (!signing_) return {};
  const std::string to_sign = fmt::format(
      "AWS4-HMAC-SHA256-PAYLOAD\n{}\n{}\n{}\n{}\n{}", signing_->time, signing_->scope,
      signing_->before, to_hex(Digest::of(Algorithm::kSha256, "")), to_hex(sum_->end()));
  signing_->before = to_hex(hmac_sha256(signing_->key, to_sign));
  if (!equal_secrets(signing_->before, signature_)) return wrong_signature();
  return {};
}

Result<> ChunkedBody::take_trailer() {
  if (left_ == 0) return malformed_chunk_error("too many lines follow the last chunk");
  --left_;
  if (!line_.empty()) {
    const size_t colon = line_.find(':');
    if (colon == line_.npos) return malformed_chunk_error("a trailer is not a header");
    if (trailers_.has(kTrailerSignature))
      return malformed_chunk_error("a trailer follows the signature");
    const std::string name = http::lower_case(line_.substr(0, colon));
    const std::string value(http::trimmed(std::string_view(line_).substr(colon + 1)));
    if (trailers_.find(name).value_or(value) != value)
      return malformed_chunk_error("a trailer has two values");
    trailers_.add(name, value);
    if (name != kTrailerSignature)
      trailer_text_ += name + ':' + value + '\n';
    else if (auto checked = check_trailer_signature(); !checked)
      return checked;
  }
  if (!signing_ || trailer_text_.empty() || trailers_.has(kTrailerSignature))
    state_ = State::kEnded;
  return {};
}

Result<> ChunkedBody::check_trailer_signature() {
  if (!signing_ || trailer_text_.empty()) return {};
  const std::string to_sign =
      fmt::format("AWS4-HMAC-SHA256-TRAILER\n{}\n{}\n{}\n{}", signing_->time, signing_->scope,
                  signing_->before, to_hex(Digest::of(Algorithm::kSha256, trailer_text_)));
  if (!equal_secrets(to_hex(hmac_sha256(signing_->key, to_sign)), trailers_.get(kTrailerSignature)))
    return wrong_signature();
  return {};
}

}  // namespace dogfs::s3
