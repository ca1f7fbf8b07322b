#include "core/trust/token.h"

#include "core/base/coding.h"
#include "core/base/saved_text.h"
#include "core/base/sha256.h"

namespace dogfs::trust {
namespace {

constexpr std::string_view kChunkPrefix = "dogfs1-chunk-";
constexpr std::string_view kMetadataPrefix = "dogfs1-meta-";
constexpr size_t kCheckBytes = 4;
constexpr size_t kTokenLettersMax = 16384;
constexpr size_t kIdBytes = 6;

std::string check_of(std::string_view prefix, std::string_view body) {
  return std::string(Sha256::of(std::string(prefix).append(body)).view().substr(0, kCheckBytes));
}

// Strips the characters that an editor, a shell or a mail program adds to a token.
Result<std::string> strip_token_text(std::string_view text) {
  TRY(lines, parse_text_lines(text));
  std::string letters;
  for (const NumberedLine& line : lines)
    letters += without_comment(line.text.substr(0, line.text.find('#')));
  std::erase_if(letters, [](char c) { return std::string_view(" \t\r\n\"'").contains(c); });
  return letters.substr(letters.rfind('=') + 1);  // skips a "NAME=" prefix
}

}  // namespace

std::string JoinToken::text() const {
  const std::string_view prefix = role == Role::kMetadata ? kMetadataPrefix : kChunkPrefix;
  std::string body = Encoder().raw(crypto::view(secret)).raw(crypto::view(authority)).bytes();
  for (const Address& server : servers) body += server.to_string() + ',';
  return std::string(prefix) + crypto::to_hex(body + check_of(prefix, body));
}

Result<JoinToken> JoinToken::parse(std::string_view text) {
  TRY(letters, strip_token_text(text.substr(0, kTokenLettersMax)));
  JoinToken token;
  if (letters.starts_with(kMetadataPrefix)) token.role = Role::kMetadata;
  const std::string_view prefix = token.role == Role::kMetadata ? kMetadataPrefix : kChunkPrefix;
  if (text.size() > kTokenLettersMax || !letters.starts_with(prefix))
    return fail(Code::kInvalid,
                "this is no join token, which begins with {} or {} in plain text; dogfs admin "
                "token create makes one",
                kChunkPrefix, kMetadataPrefix);
  const auto damaged = [] {
    return fail(Code::kInvalid, "the join token is cut or mistyped; copy all of it again");
  };
  const std::string bytes = crypto::from_hex(letters.substr(prefix.size())).value_or("");
  if (bytes.size() < 2 * crypto::kKeyBytes + kCheckBytes) return damaged();
  std::string_view body = std::string_view(bytes).substr(0, bytes.size() - kCheckBytes);
  if (!bytes.ends_with(check_of(prefix, body))) return damaged();
  for (crypto::Key* key : {&token.secret, &token.authority}) {
    *key = crypto::key_from(body.substr(0, crypto::kKeyBytes)).value_or(crypto::Key{});
    body.remove_prefix(crypto::kKeyBytes);
  }
  while (!body.empty()) {
    const size_t end = body.find(',');
    auto server = Address::parse(body.substr(0, end));
    if (!server || end == std::string_view::npos) return damaged();
    token.servers.push_back(std::move(*server));
    body.remove_prefix(end + 1);
  }
  return token;
}

crypto::Key token_digest(const crypto::Key& secret) {
  return Sha256::of(std::string("DogFS join token ").append(crypto::view(secret))).bytes;
}

std::string token_id(const crypto::Key& digest) {
  return crypto::to_hex(crypto::view(digest).substr(0, kIdBytes));
}

}  // namespace dogfs::trust
