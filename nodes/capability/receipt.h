#pragma once
// Receipt: the word of a pack's primary that a range of its block is a record of one client. The
// leader makes a user's file of that range only with the receipt. Pure functions.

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

// Under each key of the primary: while it renews its key, the leader may know either.
std::string sign(const Receipt& receipt, NodeId primary, std::span<const crypto::Mac> keys);
// The server that the bytes name; nothing if they are no receipt.
std::optional<NodeId> signer_of(std::string_view bytes);
// Whether the bytes are this receipt, signed under that server's key.
bool proves(std::string_view bytes, const Receipt& receipt, const crypto::Mac& key);

// The name under which a primary remembers the records of a user's writer. Writers choose their own
// ids, so this keeps a user from answering for, or asking about, the records of others.
uint64_t writer_of(const crypto::Key& client, uint64_t writer);

}  // namespace dogfs::capability
