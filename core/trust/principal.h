#pragma once
// Principal: who is at the other end of a connection, as far as that was proved. Plain values.
// Only Trust (trust.h) makes a principal; a caller never says who it is.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/crypto/key.h"

namespace dogfs::trust {

// The cluster's security mode. The numbers are stored, so they never change.
enum class Mode : uint8_t {
  kOff = 0,      // no caller is authenticated
  kAllow = 1,    // servers and clients with keys use TLS, and everybody else is still served
  kRequire = 2,  // only authenticated callers are served
};
std::string_view mode_name(Mode mode);

// The role of a peer. The numbers are stored, so they never change.
enum class Role : uint8_t {
  kNobody = 0,  // has no key, or a revoked key, in a cluster that requires authentication
  kMetadata = 1,
  kChunk = 2,
  kGateway = 3,
  kAdmin = 4,
  kUser = 5,
  // Showed a key that this server does not know. Chunk servers know no users, so every user is a
  // stranger there, and needs a capability.
  kStranger = 6,
  kUnchecked = 7,  // unauthenticated, in a cluster that allows that
};
std::string_view role_name(Role role);

// A set of roles.
class Roles {
 public:
  constexpr Roles() = default;
  constexpr Roles(Role role) : bits_(1U << static_cast<uint8_t>(role)) {}  // NOLINT: a set of one
  constexpr bool has(Role role) const { return (bits_ & Roles(role).bits_) != 0; }
  constexpr bool empty() const { return bits_ == 0; }
  friend constexpr Roles operator|(Roles a, Roles b) {
    a.bits_ |= b.bits_;
    return a;
  }
  bool operator==(const Roles&) const = default;

 private:
  uint32_t bits_ = 0;
};
constexpr Roles operator|(Role a, Role b) { return Roles(a) | Roles(b); }

struct Principal {
  Role role = Role::kUnchecked;
  std::optional<crypto::Key> key{};  // the public key of a peer that uses TLS
  NodeId node{};                     // servers only; 0 until a new chunk server has registered
  std::string name{};                // the name of the server or user
  // Every server knows this key or its certificate: a server, or the root key. Any other caller
  // needs capabilities at chunk servers, whatever the role.
  bool pinned = false;

  // Describes the peer for messages, such as "the chunk server chunk-2" or "the user alice".
  std::string to_string() const;
};

}  // namespace dogfs::trust
