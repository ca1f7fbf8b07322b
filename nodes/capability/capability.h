#pragma once
// Capability: the leader's permission for one client to do certain operations on one shard at one
// chunk server. It is signed under that server's key, so the server checks it without asking
// anybody. Plain values and pure functions; README.md draws the format.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/chunk/shard_file.h"
#include "core/crypto/mac.h"
#include "core/ec/stripe.h"
#include "core/namespace/api/inode.h"
#include "core/trust/principal.h"

namespace dogfs::capability {

// Why the client has access to the shard. The numbers are part of the wire format.
enum class Kind : uint8_t {
  kBlock = 1,   // the client's file contains the whole block
  kPart = 2,    // the client's file contains a part of the block
  kTail = 3,    // the block is the open end of the client's file
  kUpload = 4,  // the block was allocated for the client's upload
  kAppend = 5,  // the client opened the block for appends
  kTicket = 6,  // signed under the metadata servers' key; the leader exchanges it for a kUpload
};

enum class Operation : uint8_t { kRead, kStat, kRebuild, kWrite, kAppend, kLength, kSeal };
std::string_view operation_name(Operation operation);
bool allows(Kind kind, Operation operation);

struct Capability {
  Kind kind = Kind::kBlock;
  chunk::ShardName shard;
  ec::ByteRange range;  // the bytes of the shard that may be read or written
  uint64_t epoch = 0;
  std::string terms;  // further conditions on a request; made by one of the functions below
  bool operator==(const Capability&) const = default;
};

// These build Capability::terms: for kUpload and kTicket, kTail and kAppend, a rebuildable kPart.
std::string upload_terms(const ec::StripeShape& shape, const chunk::ShardOrigin& origin);
std::string log_terms(metadata::FileHandle file, Epoch epoch);
std::string encode_range_terms(ec::ByteRange of_block, std::string_view places);
// The range of the block that encode_range_terms() encoded; empty for other terms.
ec::ByteRange range_from_terms(std::string_view terms);

// The key of a caller who gets capabilities and receipts; nothing for servers, the root key, and
// callers without a key.
std::optional<crypto::Key> holder_of(const trust::Principal& caller);

std::string sign(const Capability& capability, const crypto::Mac& key, const crypto::Key& client);
// Decodes the bytes without verifying them. Nothing if they are not a capability.
std::optional<Capability> decode_unverified(std::string_view bytes);
// kDenied, with the cause, unless the bytes were signed under one of the keys for this client.
Result<Capability> verify(std::string_view bytes, std::span<const crypto::Mac> keys,
                          const crypto::Key& client);

// A keyed substitute for a shard's checksum, which would leak bytes of other files in the shard.
uint32_t mask_checksum(const crypto::Mac& key, const chunk::ShardName& shard, uint32_t checksum);

}  // namespace dogfs::capability
