#pragma once
// How a server gets its certificate. With neither a token nor bootstrap secrets it belongs to an
// open cluster, or has its certificate already.

#include <optional>

#include "core/trust/bootstrap_secrets.h"
#include "core/trust/token.h"

namespace dogfs::nodes {

struct TrustOptions {
  // The join token; ignored once the server has joined. The servers that it lists are tried, too.
  std::optional<trust::JoinToken> token{};
  // For a metadata server that creates or restores a secure cluster, and so certifies itself.
  // Ignored once the server has a certificate.
  std::optional<trust::BootstrapSecrets> foundation{};
  // A capability is valid for one to two such periods, as long as the cluster has a leader.
  Duration capability_period = std::chrono::minutes(10);
};

}  // namespace dogfs::nodes
