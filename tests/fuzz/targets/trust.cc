// Fuzzes the input that is parsed before authentication: join tokens, recovery keys, states of
// trust, certificates and endorsements. The first byte of an input chooses among them.
#include "core/base/check.h"
#include "core/crypto/signing.h"
#include "core/trust/changes.h"
#include "core/trust/token.h"

#include "tests/fuzz/targets/targets.h"

namespace dogfs::fuzz {
namespace {

const trust::BootstrapSecrets& fuzzed_bootstrap_secrets() {
  static const trust::BootstrapSecrets kFoundation =
      trust::BootstrapSecrets::make({1}, {2}, "ROOT", std::string(40, 's')).value();
  return kFoundation;
}

// `genuine` with the input laid over it, so that the fuzzer gets past checksums and signatures.
std::string overlaid(std::string genuine, std::string_view input) {
  for (; input.size() >= 3; input.remove_prefix(3)) {
    const size_t at = size_t{static_cast<uint8_t>(input[0])} << 8U | static_cast<uint8_t>(input[1]);
    genuine[at % genuine.size()] = input[2];
  }
  if (!input.empty()) genuine.resize(genuine.size() * static_cast<uint8_t>(input[0]) / 256);
  return genuine;
}

bool read_token(std::string_view text) {
  const auto token = trust::JoinToken::parse(text);
  if (token) CHECK(trust::JoinToken::parse(token->text()) == *token);
  return token.has_value();
}

// Parses a join token that has a valid checksum and an arbitrary host name.
bool read_token_for(std::string_view host) {
  return read_token(trust::JoinToken{.servers = {{std::string(host), 1}}}.text());
}

bool read_certificate(std::string_view input) {
  const trust::BootstrapSecrets& foundation = fuzzed_bootstrap_secrets();
  static const std::string kGenuine = trust::certify_server(
      foundation.seed, {.role = trust::Role::kChunk, .key = crypto::public_key({3}), .name = "c"});
  const std::array chain{overlaid(kGenuine, input), foundation.chain.front()};
  const auto certified = trust::verify_chain(chain, std::vector{foundation.fingerprint()});
  if (certified)
    CHECK(certified->server.role == trust::Role::kChunk && certified->server.name == "c" &&
          certified->server.key == crypto::public_key({3}));
  return certified.has_value();
}

bool read_endorsement(std::string_view input) {
  const trust::ClientKey& root = fuzzed_bootstrap_secrets().root_keys.front();
  const auto authority = trust::endorsed_by(root.key, overlaid(root.endorsement, input));
  if (authority) CHECK(*authority == fuzzed_bootstrap_secrets().fingerprint());
  return authority.has_value();
}

bool read_bootstrap_secrets(std::string_view input) {
  const auto read =
      trust::BootstrapSecrets::decode(overlaid(fuzzed_bootstrap_secrets().encode(), input));
  if (read) CHECK(trust::belongs_to(*read, trust::bootstrap_state(*read, trust::Mode::kAllow, {})));
  return read.has_value();
}

bool read_state(std::string_view input) {
  trust::State state =
      trust::bootstrap_state(fuzzed_bootstrap_secrets(), trust::Mode::kRequire, {});
  state.servers[{4}] = {.name = "c"};
  state.tokens[{5}] = {};
  const auto read = trust::State::decode(overlaid(state.encode(), input));
  if (read) CHECK(trust::State::decode(read->encode()) == *read);
  return read.has_value();
}

}  // namespace

bool fuzz_trust(std::string_view bytes) {
  if (bytes.empty()) return false;
  switch (bytes.front()) {
    case 'a': return read_token_for(bytes.substr(1));
    case 'c': return read_certificate(bytes.substr(1));
    case 'e': return read_endorsement(bytes.substr(1));
    case 'f': return read_bootstrap_secrets(bytes.substr(1));
    case 's': return read_state(bytes.substr(1));
    default: return read_token(bytes);
  }
}

}  // namespace dogfs::fuzz
