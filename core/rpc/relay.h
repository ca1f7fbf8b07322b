#pragma once
// The messages of a relayed call (README.md). A caller sends Method::kRelay to a metadata server,
// which sends Method::kRelayed to the target. In both, the message is that of the request itself,
// and the bulk bytes are one of the values below. Pure functions; input is untrusted, and malformed
// bytes give kInvalid.

#include <optional>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/env/network.h"
#include "core/rpc/handshake.h"
#include "core/rpc/method.h"
#include "core/rpc/types.h"

namespace dogfs::rpc {

// Tells the relaying server which method to call, and on which server.
struct RelayOrder {
  Method method{};
  Address target;
};
Buffer encode_relay_order(const RelayOrder& order);
Result<RelayOrder> decode_relay_order(const Buffer& bytes);

// The original caller's connection details, which a relay forwards to the target. They include no
// role, because the target authorises the caller by its own trust state.
struct RelayedIdentity {
  Method method{};
  Peer peer;
  Greeting greeting{};
  std::optional<TlsProof> proof{};
};
Buffer encode_voucher(const RelayedIdentity& voucher);
Result<RelayedIdentity> decode_voucher(const Buffer& bytes);

// The target's error travels as a reply, so that the caller can tell it from a relay failure.
Reply wrap_outcome(Result<Reply> outcome);
// The inner result is the target's. The outer error is the relay's: kUnknown; or kUnavailable or
// kTooLarge, and then the request was surely not executed.
Result<Result<Reply>> unwrap_outcome(Result<Reply> relayed);

}  // namespace dogfs::rpc
