#pragma once
// Tenant: the unit among which memory and connections are shared out. Each user is a tenant. All
// anonymous clients together count as one user, and share that part by their addresses. Plain
// values.

#include <compare>
#include <cstdint>
#include <map>
#include <string>

namespace dogfs::nodes {

struct Tenant {
  std::string user;  // empty: anonymous, or not authenticated yet
  std::string host;  // set only for anonymous clients

  static Tenant of(const std::string& user, const std::string& host) {
    return {.user = user, .host = user.empty() ? host : ""};
  }
  bool anonymous() const { return user.empty(); }
  auto operator<=>(const Tenant&) const = default;
};

// How much of one resource each tenant holds.
class TenantUsage {
 public:
  // The amount that a tenant and its user hold. Light loads are served first, heavy evicted first.
  struct Load {
    uint64_t of_user = 0;
    uint64_t of_tenant = 0;
    auto operator<=>(const Load&) const = default;
  };

  void add(const Tenant& tenant, uint64_t amount);
  // `amount` must not exceed what was added for this tenant.
  void remove(const Tenant& tenant, uint64_t amount);

  Load load(const Tenant& tenant) const;
  // Whether `holder` has more than `claimant` would have with `amount` more.
  bool exceeds(const Tenant& holder, const Tenant& claimant, uint64_t amount) const;

 private:
  std::map<Tenant, uint64_t> amounts_;
  uint64_t anonymous_ = 0;
};

}  // namespace dogfs::nodes
