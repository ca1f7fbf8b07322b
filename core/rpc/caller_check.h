#pragma once
// CallerCheck: identifies the caller on one connection, and decides whether a request may be
// served. It asks the node's Trust again whenever that has changed, so a revocation holds for open
// connections, too. Belongs to a Session, which also makes a check for the caller of each relayed
// request.

#include "core/env/env.h"
#include "core/rpc/handshake.h"

namespace dogfs::rpc {

class CallerCheck {
 public:
  // The arguments must outlive the check. `peer` gets the principal. `proof` is null without TLS.
  CallerCheck(Env& env, const TlsProof* proof, const Greeting& greeting, Peer& peer)
      : env_(env), proof_(proof), greeting_(greeting), peer_(peer) {}

  // Identifies the caller. Call it after the handshake.
  void identify();
  // Audits the handshake itself, because a client with an unknown key hangs up without a request.
  void audit_login();
  // Authorises a call. Gives kDenied, or kUnavailable if the caller will reconnect with its key.
  Result<void> admit(Method method);
  // Returns true once if the caller has a key and should be asked to reconnect with it.
  bool take_upgrade();
  // Whether the caller is authenticated. At a chunk server, an accepted capability is enough.
  bool is_proven(bool was_served) const;

 private:
  bool is_about_to_upgrade() const;
  void audit_refusal(std::string_view action, std::string_view detail);
  Error refusal(Method method) const;

  Env& env_;
  const TlsProof* const proof_;
  const Greeting& greeting_;
  Peer& peer_;
  uint64_t generation_ = 0;
  bool upgrade_sent_ = false;
  bool refusal_logged_ = false;
};

}  // namespace dogfs::rpc
