#include "nodes/capability/capability_guard.h"

#include <algorithm>

#include "core/trust/trust.h"

namespace dogfs::capability {
namespace {

// `asked` comes from the wire, so its end may overflow.
bool covers(ec::ByteRange given, ec::ByteRange asked) {
  return asked.offset >= given.offset && asked.length <= given.length &&
         asked.offset - given.offset <= given.length - asked.length;
}

bool satisfies_capability_terms(const Capability& capability, const CapabilityUse& use) {
  if (use.operation == Operation::kRead || use.operation == Operation::kStat) return true;
  if (use.operation != Operation::kRebuild) return capability.terms == use.terms;
  return capability.terms == encode_range_terms(range_from_terms(capability.terms), use.terms);
}

}  // namespace

Result<void> check_use(const Capability& capability, const CapabilityUse& use, uint64_t epoch) {
  if (capability.shard != use.shard)
    return fail(Code::kDenied, "the capability is for another block or shard: {}, not {}",
                chunk::describe(capability.shard), chunk::describe(use.shard));
  if (!allows(capability.kind, use.operation))
    return fail(Code::kDenied, "the capability does not allow the operation {}",
                operation_name(use.operation));
  const bool rebuilds = use.operation == Operation::kRebuild;
  const bool ranged =
      rebuilds || use.operation == Operation::kRead || use.operation == Operation::kWrite;
  const ec::ByteRange given = rebuilds ? range_from_terms(capability.terms) : capability.range;
  if (ranged && !covers(given, use.range))
    return fail(Code::kDenied, "the capability is for another range: {} bytes at {}, not {} at {}",
                given.length, given.offset, use.range.length, use.range.offset);
  if (!satisfies_capability_terms(capability, use))
    return fail(Code::kDenied, "the capability is for another file, layout or placement of {}",
                chunk::describe(use.shard));
  if (epoch > 0 && capability.epoch < epoch - 1)
    return fail(Code::kDenied,
                "the capability has expired: it is of epoch {}, and this is epoch {}",
                capability.epoch, epoch);
  return {};
}

std::span<const crypto::Mac> CapabilityGuard::keys() const {
  return trust_ == nullptr ? std::span<const crypto::Mac>() : trust_->capability_keys();
}

Result<std::optional<Capability>> CapabilityGuard::check(std::string_view capability,
                                                         const CapabilityUse& use) const {
  if (!checks_) return std::nullopt;
  if (trust_ == nullptr || !client_) return fail(Code::kDenied, "the caller has proved no key");
  TRY(verified, verify(capability, keys(), *client_));
  TRY_VOID(check_use(verified, use, trust_->capability_epoch()));
  return verified;
}

bool CapabilityGuard::hides(uint32_t hidden, const chunk::ShardName& shard,
                            uint32_t checksum) const {
  return std::ranges::any_of(keys(), [&](const crypto::Mac& key) {
    return mask_checksum(key, shard, checksum) == hidden;
  });
}

uint32_t CapabilityGuard::hide(std::string_view capability, const chunk::ShardName& shard,
                               uint32_t checksum) const {
  for (const crypto::Mac& key : keys())
    if (client_ && verify(capability, {&key, 1}, *client_))
      return mask_checksum(key, shard, checksum);
  return 0;
}

}  // namespace dogfs::capability
