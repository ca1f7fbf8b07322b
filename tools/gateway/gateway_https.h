#pragma once
// GatewayHttps: the certificate of one thread of a gateway, from files or from the cluster's
// authority. The key of a certificate from the cluster never leaves memory. After a failed renewal
// the old certificate stays in use. Owned by the thread; it outlives the Gateway.

#include <string>
#include <vector>

#include "core/env/nursery.h"
#include "net/tls/tls_context.h"
#include "nodes/client/client.h"
#include "nodes/client/security_admin.h"

namespace dogfs::tool {

struct HttpsPlan {
  std::string certificate;  // `certificate` and `key` are paths of files
  std::string key;
  std::vector<std::string> names;  // the host names for a certificate that the cluster issues

  bool enabled() const { return !certificate.empty() || !names.empty(); }
};

// The names of this machine, and of the address that the gateway listens on.
std::vector<std::string> names_of_machine(std::string host);

// The names by which clients reach a gateway: `given`, its domains, and those of its address.
// kInvalid.
Result<std::vector<std::string>> https_names(std::vector<std::string> given, const Address& listen,
                                             const std::vector<std::string>& domains);

class GatewayHttps {
 public:
  GatewayHttps(Env& env, HttpsPlan plan, const nodes::ClientOptions& cluster);

  // Obtains the first certificate, waiting for the cluster if needed, and starts a renewal task in
  // `children`.
  Task<Result<void>> start(Nursery& children);
  net::TlsServer& server() { return server_; }

 private:
  Task<Result<void>> renew();
  Task<> keep_current();
  void report_problem(const Error& error);

  Env& env_;
  const HttpsPlan plan_;
  net::TlsServer server_;
  nodes::SecurityAdmin cluster_;
  std::string issuers_;  // the issuers of the current certificate
  Instant next_complaint_ = Instant::min();
};

}  // namespace dogfs::tool
