#pragma once
// SignOnLoad: an identity provider that rotates its keys, and a client that trades its tokens for
// temporary credentials, or gets them with an access key. Some tokens are flawed, credentials are
// used at other gateways and after their expiry, and a group and a key are removed meanwhile. The
// client only lists buckets, so the model of the buckets need not know it. Owned by the ObjectLoad,
// outlives the processes.

#include <deque>
#include <optional>
#include <vector>

#include "nodes/gateway/sso/identity_provider.h"
#include "sim/check/floors.h"
#include "sim/check/s3/sign_on_oracle.h"
#include "sim/run/workloads/objects/gateway_connection.h"

namespace dogfs::sim {

class Host;
class World;

class SignOnLoad {
 public:
  // With `expiring_key`, the client also uses an access key before and after its expiry, and often
  // exceeds the policy of a session that began with an access key.
  SignOnLoad(World& world, std::vector<Address> gateways, bool expiring_key);

  static nodes::SsoOptions gateway_options();
  // Creates the user groups, and starts the identity provider and the client.
  Task<> start(Env& env, nodes::Client& client);
  // Asks the client to stop once it has credentials that work.
  void stop() { stopping_ = true; }
  bool ended() const { return ended_; }

  void find_violations(Violations& violations) const { check_sign_ons(history_, violations); }
  void count(Tally& tally) const;

 private:
  struct Credentials {
    nodes::AccessKey key;
    std::string token;
    SignOnRequest rights;  // what the credentials allow, and when they expire
  };

  Task<> run_provider(Env& env);
  Task<> run_client(Env& env);
  Task<> make_expiring_key(Env& env, nodes::Client& client);
  Task<> use_expiring_key(Env& env, Address gateway);
  Task<> overstep_session_policy(Env& env, Address gateway);
  Task<> remove_leavers(Env& env, Address gateway);
  Task<> sign_on(Env& env, Address gateway, SignOnRequest wanted, std::string policy);
  Task<> assume_role(Env& env, Address gateway, SignOnRequest wanted, std::string policy);
  Task<> ask_for_credentials(Env& env, Address gateway, SignOnRequest wanted,
                             nodes::S3Request request);
  Task<bool> use(Env& env, Address gateway, Credentials credentials);
  // Records the request. Returns false if the answer was indefinite or a refusal.
  bool record(SignOnRequest request, const Result<nodes::S3Answer>& answer);
  uint64_t current_key() const;

  World& world_;
  const std::vector<Address> gateways_;
  const bool expiring_key_;
  std::optional<int64_t> key_expires_;  // seconds since 1970
  Host& provider_;
  Host& person_;
  std::deque<Credentials> held_;  // the credentials obtained so far, the newest first
  SignOnHistory history_;
  bool stopping_ = false;
  bool ended_ = false;
};

}  // namespace dogfs::sim
