#pragma once
// Receipt: a signed statement of a pack's primary that a range of its block is a record of one
// client. The leader needs the receipt to make a user's file of that range. Pure functions.

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/crypto/mac.h"
#include "core/ec/stripe.h"

namespace dogfs::capability {

struct Receipt {
  BlockId block;
  ec::ByteRange range;
  crypto::Key client{};
};

// Signs under each key of the primary, because during a renewal the leader may know either key.
std::string sign(const Receipt& receipt, NodeId primary, std::span<const crypto::Mac> keys);
// Returns the server that claims to have signed the receipt; nothing if the bytes are malformed.
std::optional<NodeId> signer_of(std::string_view bytes);
// Whether the bytes are this receipt, signed under that server's key.
bool verify_receipt(std::string_view bytes, const Receipt& receipt, const crypto::Mac& key);

// The name under which a primary remembers the records of a user's writer. Writers choose their own
// ids, so this keeps a user from answering for, or asking about, the records of others.
uint64_t writer_of(const crypto::Key& client, uint64_t writer);

}  // namespace dogfs::capability
