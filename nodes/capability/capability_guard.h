#pragma once
// CapabilityGuard: checks the capabilities of one request at a chunk server. It asks nobody and
// reads no clock. Made for each request; the Trust outlives it.

#include <optional>
#include <string>
#include <string_view>

#include "nodes/capability/capability.h"

namespace dogfs::trust {
class Trust;
}

namespace dogfs::capability {

// The access that a request makes, which its capability must allow.
struct CapabilityUse {
  Operation operation = Operation::kRead;
  chunk::ShardName shard;
  ec::ByteRange range{};  // a range of the shard; for kRebuild, of the block
  // Must match Capability::terms. For kRebuild: the encoded shard locations. Unused by kRead,
  // kStat.
  std::string_view terms{};
};

class CapabilityGuard {
 public:
  // `trust` is null in a cluster that runs without authentication.
  CapabilityGuard(const trust::Trust* trust, const trust::Principal& caller)
      : trust_(trust), client_(holder_of(caller)), checks_(caller.role == trust::Role::kStranger) {}

  // The capability, if it allows this use; nothing for a caller who needs none. kDenied says which
  // part of the proof is wrong.
  Result<std::optional<Capability>> check(std::string_view capability,
                                          const CapabilityUse& use) const;

  // Whether the caller must present capabilities to this server.
  bool checks() const { return checks_; }
  // The client's key, from holder_of(). It is set even before the cluster requires capabilities.
  const std::optional<crypto::Key>& client() const { return client_; }
  // Whether `hidden` is the mask_checksum() of this checksum under any key of this server.
  bool hides(uint32_t hidden, const chunk::ShardName& shard, uint32_t checksum) const;
  // Masks the checksum with the key that signed the capability. Returns 0 for an invalid
  // capability.
  uint32_t hide(std::string_view capability, const chunk::ShardName& shard,
                uint32_t checksum) const;

 private:
  std::span<const crypto::Mac> keys() const;

  const trust::Trust* trust_;
  std::optional<crypto::Key> client_;
  bool checks_;
};

// The checks of CapabilityGuard::check() after the signature check, at a server whose epoch is
// `epoch`.
Result<void> check_use(const Capability& capability, const CapabilityUse& use, uint64_t epoch);

}  // namespace dogfs::capability
