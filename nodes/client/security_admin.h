#pragma once
// SecurityAdmin: an operator's calls to inspect and change a cluster's security. Its owner runs
// run() beside the calls; one thread. The Env's trust is that of the root key, or of an admin.
//
// Each change is one log entry, and may be asked for again after kUnknown. With `dry_run` nothing
// changes. Errors: those of MetadataCalls::ask; kDenied; kPrecondition when the plan names somebody
// who would be locked out and `force` is not set; kUnsupported below cluster version 12.

#include <string>
#include <vector>

#include "core/proto/admin_messages.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "core/trust/bootstrap_secrets.h"
#include "core/trust/token.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::proto {
class ChangeTrustRequest;
}  // namespace dogfs::proto

namespace dogfs::nodes {

struct SecurityReport {
  using Server = proto::TrustedServer;
  ClusterId cluster;
  trust::State state;           // without wrapped seeds; version 0: the cluster was never secure
  std::vector<Server> servers;  // the servers in the cluster map that are not gone
  std::vector<proto::UnauthenticatedCaller> callers;
  WallTime now;  // the cluster's time, by which tokens expire

  // Whether the server has yet to apply the last change. A locked-out server never will.
  bool is_awaited(const Server& server) const;
  // Whether all servers that are not locked out have applied the last change.
  bool settled() const;
};

struct SecurityPlan {
  std::vector<std::string> lines;       // the steps, as text for the operator
  std::vector<std::string> locked_out;  // one line for each party that would be locked out
};

struct SecurityStep {
  bool dry_run = false;
  bool force = false;
};

using GatewayCertificate = proto::CertifyGatewayReply;

class SecurityAdmin {
 public:
  SecurityAdmin(Env& env, MetadataCallOptions options, ClusterId cluster = {},
                Duration limit = waits::kOperation);
  Task<> run() { return calls_.run(); }

  // Anybody may request the report while the cluster does not require authentication.
  Task<Result<SecurityReport>> report();

  // Gives a cluster that never was secure its authority and root key, and sets Mode::kAllow: call
  // it with Trust::for_first_contact. The servers then fetch certificates by themselves. Repeat it
  // until report() is settled, because a new leader may lack the secret. With the result of
  // next_bootstrap_secrets() it brings in a new authority, and all servers renew their keys.
  Task<Result<SecurityPlan>> install(trust::BootstrapSecrets foundation, SecurityStep step = {});
  Task<Result<SecurityPlan>> set_mode(trust::Mode mode, SecurityStep step = {});

  // These fetch the secrets for a new recovery file. Both need the root key, and change nothing.
  Task<Result<trust::BootstrapSecrets>> bootstrap_secrets();
  Task<Result<trust::BootstrapSecrets>> next_bootstrap_secrets();
  // Makes the cluster distrust all certificate authorities but the newest.
  Task<Result<SecurityPlan>> retire_authorities(SecurityStep step = {});
  // The old root key stops working at once. Only the root key may ask.
  Task<Result<SecurityPlan>> replace_root_key(std::string access_key, std::string secret,
                                              SecurityStep step = {});

  Task<Result<trust::JoinToken>> create_token(trust::Role role, Duration lifetime);
  Task<Result<SecurityPlan>> revoke_token(std::string id, SecurityStep step = {});
  // Has a server replace its key and certificate; an empty name means all servers.
  Task<Result<SecurityPlan>> renew(std::string server, SecurityStep step = {});
  // Locks a server out without removing it, as after a theft: by its name, or a key's fingerprint.
  Task<Result<SecurityPlan>> revoke(std::string server, SecurityStep step = {});

  // HTTPS (core/trust/https_authority.h). The certificates that clients trust, in PEM.
  Task<Result<std::string>> https_authorities();
  // Issues a gateway's HTTPS certificate; only gateways may ask. The returned chain is empty if
  // `issuers` are still the cluster's issuers.
  Task<Result<GatewayCertificate>> certify_gateway(std::string public_key,
                                                   std::vector<std::string> names,
                                                   std::string issuers);

 private:
  Task<Result<proto::ChangeTrustReply>> ask(proto::ChangeTrustRequest request);
  Task<Result<SecurityPlan>> change(proto::ChangeTrustRequest request, SecurityStep step);
  Task<Result<trust::BootstrapSecrets>> fetch_bootstrap_secrets(bool next);

  Env& env_;
  const Duration limit_;
  rpc::Client rpc_;
  MetadataCalls calls_;
};

}  // namespace dogfs::nodes
