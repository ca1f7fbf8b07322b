#include "nodes/gateway/auth/session.h"

#include <algorithm>
#include <charconv>

#include "core/http/percent.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::nodes {
namespace {

constexpr int64_t kSessionSeconds = int64_t{12} * 3600;

std::unexpected<Error> session_expired_error() {
  return fail(Code::kDenied, "the session is over: log in again");
}

// Signs with a derived key, so that the signature of a request is never valid for a session.
std::string session_signature(std::string_view secret, std::string_view text) {
  return s3::to_hex(s3::hmac_sha256(s3::hmac_sha256(secret, "dogfs session"), text));
}

}  // namespace

WebSession begin_session(std::string access_key, int64_t now) {
  return {.access_key = std::move(access_key), .ends = now + kSessionSeconds};
}

std::string session_token(const WebSession& session, std::string_view secret) {
  const std::string text =
      fmt::format("{}{}{}.{}", http::percent_encode(session.access_key),
                  session.session_token.empty() ? "" : "!", session.session_token, session.ends);
  return text + '.' + session_signature(secret, text);
}

Result<WebSession> read_session(std::string_view token) {
  const std::string_view text = token.substr(0, token.rfind('.'));
  const size_t end = text.rfind('.');
  if (end == text.npos) return session_expired_error();
  const size_t key_end = std::min(text.find('!'), end);
  const auto access_key = http::percent_decode(text.substr(0, key_end));
  if (!access_key) return session_expired_error();
  WebSession session{.access_key = *access_key};
  if (key_end < end) session.session_token = text.substr(key_end + 1, end - key_end - 1);
  const std::string_view digits = text.substr(end + 1);
  std::from_chars(digits.data(), digits.data() + digits.size(), session.ends);
  return session;
}

Result<void> check_session(std::string_view token, std::string_view secret, int64_t now) {
  TRY(session, read_session(token));
  const size_t dot = token.rfind('.');
  const std::string expected = session_signature(secret, token.substr(0, dot));
  if (s3::equal_secrets(expected, token.substr(dot + 1)) && session.ends > now) return {};
  return session_expired_error();
}

std::string session_cookie(const std::vector<AccessKey>& roots) {
  std::string all;
  for (const AccessKey& key : roots) all += key.id + '\n';
  return "dogfs-" + s3::to_hex(s3::Digest::of(s3::Algorithm::kSha256, all)).substr(0, 8);
}

}  // namespace dogfs::nodes
