#pragma once
// SecurityOperator: the simulated administrator of a secure cluster. The operator hands out join
// tokens, turns on required authentication, renews certificates, replaces and retires the
// certificate authority, and revokes chunk servers. The leader's reports go into the TrustHistory.
//
// Owned by a run or a drill; it works on a host of its own that no fault touches. In an open
// cluster it does nothing.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "nodes/client/security_admin.h"
#include "sim/run/cluster/cluster.h"

namespace dogfs::sim {

class ErrorJudge;

class SecurityOperator {
 public:
  // Credentials that a server once held, kept so that intruders can use them as stolen.
  struct StolenCredentials {
    std::string server;
    trust::Role role = trust::Role::kChunk;
    trust::ServerCredentials credentials;
    bool pinned = false;       // the trust state listed this key
    bool confirmed = false;    // the key was confirmed as a node's key
    uint64_t ended_since = 0;  // the first trust state version seen in which the key is invalid
  };

  SecurityOperator(World& world, Cluster& cluster, ErrorJudge* errors);

  // Starts handing out join tokens.
  void start();
  // Starts requiring authentication at `move_at`. Changes keys about once per `every` (0: never).
  void begin_changes(Duration move_at, Duration every);
  // Call when faults end. No new change starts, and permanently broken servers are not awaited.
  void heal() { healed_ = true; }
  // Describes what is still pending since the faults ended: servers without a certificate or the
  // current trust state, or a security mode other than `require`. Returns "" if nothing is.
  std::string unsettled() const;

  const trust::State& state() const { return report_.state; }
  const std::map<crypto::Key, StolenCredentials>& stolen_credentials() const { return loot_; }
  // The bootstrap secrets of each certificate authority, by its key.
  const std::map<crypto::Key, trust::BootstrapSecrets>& secrets_by_authority() const {
    return secrets_by_authority_;
  }
  void count(Tally& tally) const;

 private:
  Task<> main(Env& env);
  Task<> observe(Env& env, nodes::SecurityAdmin& admin);
  void take(nodes::SecurityReport report);
  void copy_server_credentials();
  Task<> hand_out_tokens(Env& env, nodes::SecurityAdmin& admin);
  bool lost_its_key(const Keyring::Server& server) const;
  bool lost_its_first_key(const Keyring::Server& server) const;
  bool lost_its_token(const Keyring::Server& server) const;
  void restart(Host& host);
  Task<> make_changes(Env& env, nodes::SecurityAdmin& admin);
  Task<> install(Env& env, nodes::SecurityAdmin& stranger);
  Task<> require(Env& env, nodes::SecurityAdmin& admin);
  bool all_are_certified() const;
  bool is_awaited(const Keyring::Server& server) const;
  Task<> change_something(Env& env, nodes::SecurityAdmin& admin);
  void note_step(OperatorStep step, const std::string& figure);
  void expose_joining();
  Task<> replace_authority(nodes::SecurityAdmin& admin);

  World& world_;
  Cluster& cluster_;
  Keyring& keyring_;
  ErrorJudge* const errors_;  // may be null
  Host* host_ = nullptr;
  bool changes_ = false;
  bool healed_ = false;
  Instant move_at_;
  Duration every_{};
  uint64_t first_epoch_ = 0;
  nodes::SecurityReport report_;
  std::set<std::string> settled_;
  std::map<crypto::Key, StolenCredentials> loot_;
  std::set<crypto::Key> given_up_keys_;  // keys whose servers were given a new join token
  std::set<crypto::Key> spent_tokens_;   // digests of tokens whose servers have a confirmed key
  std::map<crypto::Key, trust::BootstrapSecrets> secrets_by_authority_;
  Tally counts_;
  Duration report_asked_{};  // the Cluster::age() at which `report_` was requested
};

}  // namespace dogfs::sim
