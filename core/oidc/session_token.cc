#include "core/oidc/session_token.h"

#include <nlohmann/json.hpp>

#include "core/crypto/mac.h"
#include "core/oidc/encoding.h"
#include "core/s3/acl.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::oidc {
namespace {

constexpr std::string_view kTokenPrefix = "dogfs1";
constexpr size_t kPersonIdBytes = 16;

}  // namespace

// An issuer contains no space, so different pairs of issuer and subject hash different texts.
std::string person_id(std::string_view issuer, std::string_view subject) {
  const std::string digest =
      s3::Digest::of(s3::Algorithm::kSha256, fmt::format("{} {}", issuer, subject));
  return std::string(s3::kPersonPrefix) + s3::to_hex(digest.substr(0, kPersonIdBytes));
}

bool is_session_token(std::string_view text) { return text.starts_with(kTokenPrefix); }

SessionSeal::SessionSeal(std::string_view root_secret, std::string_view issuer,
                         std::string_view client_id)
    : key_(crypto::derive(root_secret, "dogfs session tokens", person_id(issuer, client_id))) {}

std::string SessionSeal::seal(const TemporaryKey& key, const crypto::Nonce& nonce) const {
  const nlohmann::json content = {
      {"key", key.access_key},       {"secret", key.secret}, {"ends", key.ends},
      {"id", key.person_id},         {"name", key.name},     {"groups", key.groups},
      {"session", key.session_name}, {"policy", key.policy}};
  return std::string(kTokenPrefix) +
         to_base64url(crypto::wrap(key_, nonce, kTokenPrefix, content.dump()));
}

std::optional<TemporaryKey> SessionSeal::open(std::string_view token) const {
  if (!is_session_token(token)) return std::nullopt;
  const auto sealed = from_base64url(token.substr(kTokenPrefix.size()));
  const auto text = sealed ? crypto::unwrap(key_, kTokenPrefix, *sealed) : std::nullopt;
  if (!text) return std::nullopt;
  const auto content = read_object(*text, "the session token");
  if (!content || !content->contains("ends") || !content->at("ends").is_number_integer())
    return std::nullopt;
  return TemporaryKey{.access_key = text_member(*content, "key"),
                      .secret = text_member(*content, "secret"),
                      .ends = content->at("ends").get<int64_t>(),
                      .person_id = text_member(*content, "id"),
                      .name = text_member(*content, "name"),
                      .groups = string_list_member(*content, "groups"),
                      .session_name = text_member(*content, "session"),
                      .policy = text_member(*content, "policy")};
}

}  // namespace dogfs::oidc
