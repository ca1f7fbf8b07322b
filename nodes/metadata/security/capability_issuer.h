#pragma once
// CapabilityIssuer: the leader's side of capabilities for one request. Outside the state machine,
// it adds capabilities to the answers of authorised requests, and checks a user's claims about
// stored bytes. It does nothing for callers who need no capabilities. Trust and tables outlive it.

#include <optional>
#include <string>
#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "nodes/capability/capability.h"

namespace dogfs::metadata {
class Tables;
}
namespace dogfs::trust {
class Trust;
}

namespace dogfs::capability {

// Proves that the path named the file when this user looked (metadata::Opening). Empty without a
// key.
std::string opening_ticket(const crypto::Mac* key, const crypto::Key& user,
                           metadata::FileHandle file, std::string_view path);

class CapabilityIssuer {
 public:
  // `trust` is null in a cluster that runs without authentication.
  CapabilityIssuer(trust::Trust* trust, const metadata::Tables& tables,
                   const trust::Principal& caller);

  // Call it before an operation is proposed. kDenied: a packed file lacks the receipt for its
  // bytes, or a user tries to take part in deduplication.
  Result<void> check(const metadata::Operation& operation) const;

  // Whether grant() may change the reply to this operation.
  bool grants_for(const metadata::Operation& operation) const;
  void grant(const metadata::Operation& operation, metadata::Reply& reply) const;
  void grant(metadata::Answer& answer) const;

  // A new capability for the shard of a ticket. kDenied: the ticket is not the caller's;
  // kPrecondition: the block is committed or was given up.
  Result<std::string> renew(std::string_view ticket) const;

 private:
  Result<void> check_receipt(const metadata::PackedPayload& put) const;
  void grant_ticket(std::string_view path, metadata::Reply& reply) const;
  void grant_location(metadata::FileLocation& location) const;
  void grant_block(metadata::FileHandle file, metadata::LocatedBlock& block) const;
  void grant_part(const ec::StripeLayout& layout, metadata::LocatedBlock& block) const;
  void grant_upload(metadata::FileHandle file, metadata::PlacedBlock& block) const;
  void grant_append(metadata::AppendOpened& opened) const;
  std::string signed_for(NodeId server, Capability capability) const;

  trust::Trust* trust_;
  const metadata::Tables& tables_;
  std::optional<crypto::Key> client_;  // absent: the caller needs no capabilities
  // Set if the cluster does not require this caller to authenticate. Its key may then be a root key
  // that this server has not heard of yet.
  bool unchecked_;
};

}  // namespace dogfs::capability
