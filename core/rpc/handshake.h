#pragma once
// The handshake's messages, made and judged: who is there, of which cluster, speaking which format
// versions, giving how much credit. Pure functions; core/rpc/connection sends the bytes. A hello is
// believed only as far as it was checked here: credentials stay opaque and are the handlers'
// matter.

#include <expected>
#include <optional>

#include "core/rpc/types.h"

namespace dogfs::rpc {

// What a hello says about TLS and keys. None of it is a proof.
struct Greeting {
  trust::Mode security = trust::Mode::kOff;  // of a server's cluster
  bool has_key = false;                      // a client would speak TLS, if it were asked to
  bool is_server = false;                    // a client's key is no access key
  std::string endorsement{};                 // by the client's key (core/trust/client_key.h)
};

Buffer encode_hello(const Identity& identity, uint64_t window, const Greeting& greeting = {});
// What the peer says, with the version that both speak. Its address is left empty.
std::expected<Peer, Ending> decode_hello(const Buffer& message, Greeting* greeting = nullptr);
// Why the two may not talk: each knows its cluster, and they differ.
std::optional<Ending> find_mismatch(const Identity& self, const Identity& peer);

}  // namespace dogfs::rpc
