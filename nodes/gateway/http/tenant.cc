#include "nodes/gateway/http/tenant.h"

#include "core/base/check.h"

namespace dogfs::nodes {

void TenantUsage::add(const Tenant& tenant, uint64_t amount) {
  if (amount == 0) return;
  amounts_[tenant] += amount;
  if (tenant.anonymous()) anonymous_ += amount;
}

void TenantUsage::remove(const Tenant& tenant, uint64_t amount) {
  if (amount == 0) return;
  const auto found = amounts_.find(tenant);
  CHECK(found != amounts_.end() && found->second >= amount);
  found->second -= amount;
  if (found->second == 0) amounts_.erase(found);
  if (tenant.anonymous()) anonymous_ -= amount;
}

TenantUsage::Load TenantUsage::load(const Tenant& tenant) const {
  const auto found = amounts_.find(tenant);
  const uint64_t own = found == amounts_.end() ? 0 : found->second;
  return {.of_user = tenant.anonymous() ? anonymous_ : own, .of_tenant = own};
}

bool TenantUsage::exceeds(const Tenant& holder, const Tenant& claimant, uint64_t amount) const {
  if (holder.user == claimant.user)
    return load(holder).of_tenant > load(claimant).of_tenant + amount;
  return load(holder).of_user > load(claimant).of_user + amount;
}

}  // namespace dogfs::nodes
