#pragma once
// The model of TLS: three messages over the stream, as in TLS 1.3, after which each side has the
// other's credential. A fault can cut the handshake anywhere. Nothing is encrypted, and no
// certificate chain is verified. The key of a credential is derived from the seed, so nobody shows
// a key without having it. Owned by the network of one process; the guarantees are those of
// Network.

#include <memory>
#include <string>

#include "core/env/network.h"

namespace dogfs::sim {

class Process;

class ModelledTls {
 public:
  explicit ModelledTls(Process& process) : process_(process) {}

  Task<Result<Stream>> start(Stream stream, std::shared_ptr<const TlsIdentity> self);
  Task<Result<Stream>> accept(Stream stream, Network::IdentitySource self);

 private:
  std::string message_of(std::shared_ptr<const TlsIdentity> self);
  Stream with_proof(Stream stream, TlsProof proof);

  Process& process_;
  std::shared_ptr<const TlsIdentity> last_;  // cached: deriving a key takes longer than a handshake
  std::string last_message_;
};

}  // namespace dogfs::sim
