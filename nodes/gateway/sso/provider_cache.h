#pragma once
// ProviderCache: the provider's discovery document and public keys. They are fetched when they are
// needed, one fetch at a time and at a bounded rate, whatever tokens strangers send. Owned by the
// IdentityProvider; any number of calls at a time.

#include <memory>
#include <optional>
#include <string>

#include "core/oidc/json_web_key_set.h"
#include "nodes/gateway/sso/provider_client.h"

namespace dogfs::nodes {

class ProviderCache {
 public:
  struct Published {
    oidc::ProviderMetadata metadata;
    oidc::JsonWebKeySet keys;
    Instant asked;  // when the fetch began
  };
  using Pointer = std::shared_ptr<const Published>;

  ProviderCache(Env& env, ProviderClient& client, std::string issuer);

  // kUnavailable: the provider cannot be read, and nothing recent enough is cached.
  Task<Result<Pointer>> current();
  // Fetches again if the key is unknown. kDenied; kUnavailable.
  Task<Result<void>> verify(oidc::Signature signature);

 private:
  // Returns after a fetch that began at `since` or later, with its outcome.
  Task<Result<void>> refresh(Instant since);
  Task<Result<Pointer>> fetch();

  Env& env_;
  ProviderClient& client_;
  const std::string issuer_;
  Pointer published_;
  std::optional<Instant> attempted_;  // when the last finished fetch began
  Result<void> outcome_;              // the result of the last finished fetch
  Event idle_;                        // set while no fetch runs
};

}  // namespace dogfs::nodes
