#pragma once
// Keyring: the credentials of a cluster, as its owner keeps them: the root key, the bootstrap
// secrets, and a join token for each server that needs one. Every process that is not a server gets
// its access key from here when it boots. Owned by the Cluster; in an open cluster it does nothing.

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "core/trust/trust.h"
#include "nodes/server/trust_options.h"
#include "sim/check/trust/access_attempts.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs {
class Env;
}

namespace dogfs::sim {

class Host;
class World;

class Keyring {
 public:
  static constexpr const char* kWorker = "dana";  // the user of ordinary clients

  Keyring(World& world, const ClusterShape& shape);
  Keyring(const Keyring&) = delete;
  Keyring& operator=(const Keyring&) = delete;

  static trust::ClientCredentials root();
  static trust::ClientCredentials credentials_of(const std::string& user);
  static std::shared_ptr<trust::Trust> trust_of(const trust::ClientCredentials& credentials);

  bool secure() const { return security_ != Security::kOff; }
  // The cluster's original bootstrap secrets. Requires a secure run.
  const trust::BootstrapSecrets& bootstrap_secrets() const { return *bootstrap_secrets_; }
  // The recovery file from which the founders create the cluster from now on.
  void recover_with(trust::BootstrapSecrets file) { recovery_file_ = std::move(file); }
  TrustHistory& history() { return history_; }
  const TrustHistory& history() const { return history_; }

  // Register a host as a server, or give it a client's credentials. Other hosts get the root key.
  void add_server(Host& host, trust::Role role, std::vector<std::string> directories);
  void assign(const Host& host, trust::ClientCredentials credentials);

  // Returns a server's trust options at startup. With an empty disk, first awaits a join token.
  Task<nodes::TrustOptions> options_for(Env& env, Host& host, bool founds);

  struct Server {
    Host* host = nullptr;
    trust::Role role = trust::Role::kChunk;
    std::vector<std::string> directories;
    std::optional<trust::JoinToken> token{};
    bool waits = false;      // the server is waiting for a join token
    bool unmounted = false;  // the disk was missing at the server's last start
    bool remounted = false;  // some earlier start was without its disk
    // The server's key may have been invalidated, so it may be refused and given a new token.
    bool exposed = false;
    Duration token_expires = Duration::max();  // by Cluster::age()
  };
  std::map<std::string, Server>& servers() { return servers_; }
  const std::map<std::string, Server>& servers() const { return servers_; }
  void expose(const std::string& server);
  // Call once the cluster has a certificate authority: new servers then need join tokens.
  void begin_tokens() { issues_tokens_ = true; }

 private:
  void install_credentials(const Host& host, Env& env) const;

  World& world_;
  const Security security_;
  const Duration capability_period_;
  std::optional<trust::BootstrapSecrets> bootstrap_secrets_;
  std::optional<trust::BootstrapSecrets> recovery_file_;
  bool issues_tokens_;
  std::map<std::string, Server> servers_;
  std::map<std::string, trust::ClientCredentials> assigned_;
  TrustHistory history_;
};

// Returns the in-memory trust state of the host's server; null if it is down or uncertified.
trust::Trust* certified_trust(Host& host);

}  // namespace dogfs::sim
