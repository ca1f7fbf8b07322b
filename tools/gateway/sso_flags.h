#pragma once
// The options --oidc-* of `dogfs gateway`, and the TLS with which it reaches the provider. The
// command owns the flags, and each thread of the gateway has its own ProviderTlsClients.

#include <map>
#include <string>
#include <vector>

#include "net/tls/tls_context.h"
#include "nodes/gateway/sso/identity_provider.h"

namespace CLI {
class App;
}

namespace dogfs::tool {

struct SsoFlags {
  std::string issuer;
  std::string client_id;
  std::string secret_file;
  std::vector<std::string> groups;
  std::string groups_claim = "groups";
  std::string name_claim;
  std::vector<std::string> scopes;
  std::vector<std::string> audiences;
  std::string max_session = "12h";
  std::string label;
  std::string authorities;

  // The flags outlive the command.
  void add_to(CLI::App& command);
  // The options, except for the client secret and TLS. Fails with kInvalid.
  Result<nodes::SsoOptions> options() const;
  // From the file, or else from DOGFS_OIDC_CLIENT_SECRET; empty: there is none.
  Result<std::string> read_client_secret() const;
};

// A provider's endpoints may be on several hosts. Outlives its streams; one thread.
class ProviderTlsClients {
 public:
  // `authorities`: a file in PEM; empty: those of the system.
  ProviderTlsClients(Env& env, std::string authorities)
      : env_(env), authorities_(std::move(authorities)) {}

  // Gives when the first authority of the file expires. kInvalid: the file cannot be used.
  Result<std::optional<int64_t>> check_authorities() const;
  nodes::ProviderTls hooks();

 private:
  Result<Stream> secure(Stream stream, const std::string& host);

  Env& env_;
  const std::string authorities_;
  std::map<std::string, net::TlsClient> clients_;  // by host
};

}  // namespace dogfs::tool
