#include "core/trust/bootstrap_secrets.h"

#include "core/crypto/signing.h"
#include "core/trust/key_coding.h"

namespace dogfs::trust {
namespace {

constexpr uint8_t kBootstrapSecretsFormat = 1;
constexpr size_t kRootKeysMax = 2;
constexpr size_t kFieldBytesMax = 1024;

bool is_whole(const BootstrapSecrets& foundation) {
  if (foundation.chain.empty() || foundation.chain.size() > kAuthoritiesMax) return false;
  for (const std::string& certificate : foundation.chain)
    if (certificate.size() > kFieldBytesMax || !certified_key(certificate)) return false;
  for (const ClientKey& root : foundation.root_keys)
    if (root.name.size() > kFieldBytesMax || !endorsed_by(root.key, root.endorsement)) return false;
  return !foundation.root_keys.empty() &&
         certified_key(foundation.chain.front()) == crypto::public_key(foundation.seed);
}

}  // namespace

Result<std::vector<ClientKey>> root_keys_of(std::string_view access_key, std::string_view secret,
                                            const Fingerprint& authority) {
  TRY_VOID(check_secret(secret));
  std::vector<ClientKey> keys;
  for (const KeyUse use : {KeyUse::kClient, KeyUse::kGateway}) {
    const crypto::Key seed = client_seed(access_key, secret, use);
    keys.push_back({.key = crypto::public_key(seed),
                    .role = use == KeyUse::kClient ? Role::kAdmin : Role::kGateway,
                    .name = std::string(kRootName),
                    .endorsement = endorse(seed, authority)});
  }
  return keys;
}

Result<BootstrapSecrets> BootstrapSecrets::make(const crypto::Key& secret, const crypto::Key& seed,
                                                std::string_view root_access_key,
                                                std::string_view root_secret) {
  BootstrapSecrets made{.secret = secret,
                        .seed = seed,
                        .chain = {certify_authority(seed, crypto::public_key(seed))},
                        .root_keys = {}};
  TRY(root_keys, root_keys_of(root_access_key, root_secret, made.fingerprint()));
  made.root_keys = std::move(root_keys);
  return made;
}

Fingerprint BootstrapSecrets::fingerprint() const {
  return fingerprint_of(crypto::public_key(seed));
}

std::string BootstrapSecrets::encode() const {
  Encoder out;
  out.u8(kBootstrapSecretsFormat).raw(crypto::view(secret)).raw(crypto::view(seed));
  write_texts(out, chain);
  for (const ClientKey& root : root_keys) write_root_key(out, root);
  return std::move(out).take();
}

Result<BootstrapSecrets> BootstrapSecrets::decode(std::string_view bytes) {
  Decoder in(bytes);
  if (in.u8() != kBootstrapSecretsFormat)
    return fail(Code::kInvalid, "the authority's keys are damaged, or of a later build");
  BootstrapSecrets read{
      .secret = read_key(in), .seed = read_key(in), .chain = read_texts(in), .root_keys = {}};
  bool known = true;
  while (known && in.ok() && !in.at_end() && read.root_keys.size() < kRootKeysMax) {
    const auto root = read_root_key(in);
    known = root.has_value();
    if (root) read.root_keys.push_back(*root);
  }
  if (!known || !in.at_end() || !is_whole(read))
    return fail(Code::kInvalid, "the authority's keys are damaged or cut short");
  return read;
}

}  // namespace dogfs::trust
