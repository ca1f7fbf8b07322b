#include "core/oidc/provider_token.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "core/http/headers.h"
#include "core/oidc/encoding.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::oidc {
namespace {

constexpr size_t kSubjectBytesMax = 255;  // OpenID Connect Core, section 2
constexpr size_t kNameBytesMax = 128;
constexpr int64_t kTimeMax = 253'402'300'799;  // the end of the year 9999

Result<nlohmann::json> read_part(std::string_view text, std::string_view subject) {
  auto object = read_object(text, subject);
  if (!object) object.error().code = Code::kDenied;
  return object;
}

// A provider also signs other kinds of tokens for the same client, such as logout tokens.
Result<void> check_kind(const ProviderToken& token, const nlohmann::json& claims, bool of_login) {
  const bool plain = token.type.empty() || token.type == "jwt";
  if ((plain || (token.type == "at+jwt" && !of_login)) && !claims.contains("events")) return {};
  return fail(Code::kDenied, "the token is of another kind than an ID token");
}

Result<void> check_audience(const nlohmann::json& claims, const TokenRules& rules) {
  const auto trusted = [&](const std::string& party) {
    return party == rules.client_id || std::ranges::count(rules.audiences, party) > 0;
  };
  const std::vector<std::string> audiences = string_list_member(claims, "aud");
  if (audiences.empty() || audiences.size() != claims.at("aud").size())
    return fail(Code::kDenied, "the token names no audience");
  if (const auto other = std::ranges::find_if_not(audiences, trusted); other != audiences.end())
    return fail(Code::kDenied,
                "the token's audience {} is neither the gateway's client id nor one of its "
                "--oidc-audiences",
                quoted_for_message(*other));
  if (rules.nonce && std::ranges::count(audiences, rules.client_id) == 0)
    return fail(Code::kDenied, "the token's audience is not the gateway's client id");
  const std::string party = text_member(claims, "azp");
  if (claims.contains("azp") && (rules.nonce ? party != rules.client_id : !trusted(party)))
    return fail(Code::kDenied, "the token was issued to another client, {} (azp)",
                quoted_for_message(party));
  return {};
}

Result<int64_t> time_claim(const nlohmann::json& claims, std::string_view name) {
  const auto found = claims.find(name);
  if (found != claims.end() && found->is_number() && *found >= 0 && *found <= kTimeMax)
    return found->get<int64_t>();
  return fail(Code::kDenied, "the token's claim {} is missing or is no time", name);
}

Result<void> check_times(const nlohmann::json& claims, int64_t now) {
  TRY(expires, time_claim(claims, "exp"));
  TRY(issued, time_claim(claims, "iat"));
  TRY(not_before, claims.contains("nbf") ? time_claim(claims, "nbf") : issued);
  if (now >= expires + kLeewaySeconds)
    return fail(Code::kDeadline, "the token expired at {}, and the gateway's time is {}",
                http::iso_date(expires), http::iso_date(now));
  const int64_t begins = std::max(issued, not_before);
  if (begins > now + kLeewaySeconds)
    return fail(Code::kDenied,
                "the token is not valid before {}, and the gateway's time is {}; check the clocks",
                http::iso_date(begins), http::iso_date(now));
  return {};
}

bool is_printable(std::string_view text, size_t bytes_max) {
  return !text.empty() && text.size() <= bytes_max && std::ranges::none_of(text, [](char c) {
    return static_cast<unsigned char>(c) < ' ' || c == '\x7f';
  });
}

// Reads the groups at a dotted claim path. Claim names may contain dots themselves, as URLs do, so
// the longest name that leads to groups wins.
std::vector<std::string> groups_in(const nlohmann::json& claims, std::string_view path) {
  if (claims.contains(path)) return string_list_member(claims, path);
  for (size_t dot = path.rfind('.'); dot != path.npos && dot > 0; dot = path.rfind('.', dot - 1)) {
    const auto inner = claims.find(path.substr(0, dot));
    if (inner == claims.end()) continue;
    if (auto groups = groups_in(*inner, path.substr(dot + 1)); !groups.empty()) return groups;
  }
  return {};
}

}  // namespace

Result<ProviderToken> read_token(std::string_view text) {
  const auto malformed = [] {
    return fail(Code::kDenied,
                "the token is not a signed JSON Web Token of at most {} bytes; send the "
                "provider's ID token",
                kTokenBytesMax);
  };
  if (text.size() > kTokenBytesMax || std::ranges::count(text, '.') != 2) return malformed();
  const size_t first = text.find('.');
  const size_t second = text.rfind('.');
  const auto head = from_base64url(text.substr(0, first));
  auto claims = from_base64url(text.substr(first + 1, second - first - 1));
  auto bytes = from_base64url(text.substr(second + 1));
  if (!head || !claims || !bytes) return malformed();
  TRY(header, read_part(*head, "the token's header"));
  TRY_VOID(check_algorithm(text_member(header, "alg")));
  if (header.contains("crit"))
    return fail(Code::kDenied, "the token demands extensions (crit), and none is supported");
  std::string type = http::lower_case(text_member(header, "typ"));
  if (type.starts_with("application/")) type.erase(0, type.find('/') + 1);
  return ProviderToken{.signature = {.algorithm = text_member(header, "alg"),
                                     .key_id = text_member(header, "kid"),
                                     .signed_text = std::string(text.substr(0, second)),
                                     .bytes = *std::move(bytes)},
                       .type = std::move(type),
                       .claims = *std::move(claims)};
}

Result<void> check_claims(const ProviderToken& token, const TokenRules& rules, int64_t now) {
  TRY(claims, read_part(token.claims, "the token's payload"));
  TRY_VOID(check_kind(token, claims, rules.nonce.has_value()));
  if (const std::string issuer = text_member(claims, "iss"); issuer != rules.issuer)
    return fail(Code::kDenied, "the token's issuer is {}, not {}", quoted_for_message(issuer),
                rules.issuer);
  TRY_VOID(check_audience(claims, rules));
  TRY_VOID(check_times(claims, now));
  if (rules.nonce && !s3::equal_secrets(text_member(claims, "nonce"), *rules.nonce))
    return fail(Code::kDenied, "the token belongs to another login: its nonce differs");
  return {};
}

Result<SsoIdentity> read_person(std::string_view claims, const ClaimNames& names) {
  TRY(object, read_part(claims, "the provider's description of the person"));
  SsoIdentity person{
      .subject = text_member(object, "sub"),
      .name = text_member(object, names.name.empty() ? "preferred_username" : names.name),
      .groups = groups_in(object, names.groups)};
  if (!is_printable(person.subject, kSubjectBytesMax))
    return fail(Code::kDenied, "the claim sub must be a text of 1 to {} bytes", kSubjectBytesMax);
  if (person.name.empty() && names.name.empty()) person.name = text_member(object, "email");
  if (!is_printable(person.name, kNameBytesMax)) person.name = person.subject;
  return person;
}

}  // namespace dogfs::oidc
