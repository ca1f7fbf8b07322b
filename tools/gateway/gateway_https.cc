#include "tools/gateway/gateway_https.h"

#include <algorithm>
#include <array>
#include <memory>

#include <fmt/ranges.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <unistd.h>

#include "core/base/outcome.h"
#include "core/http/date.h"
#include "core/trust/https_authority.h"

namespace dogfs::tool {
namespace {

constexpr Duration kCertificateCheckEvery = 3s;
constexpr Duration kCertificateComplaintEvery = 10min;
constexpr int64_t kRenewSecondsBefore = to_ms(trust::kHttpsLifetime) / 1000 * 2 / 3;
constexpr size_t kInterfaceNamesMax = 32;

std::vector<std::string> interface_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner(first, freeifaddrs);
  std::vector<std::string> found;
  for (const ifaddrs* at = first; at != nullptr && found.size() < kInterfaceNamesMax;
       at = at->ifa_next) {
    if (at->ifa_addr == nullptr) continue;
    const socklen_t size =
        at->ifa_addr->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(at->ifa_addr, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) ==
        0)
      found.emplace_back(text.data());
  }
  return found;
}

}  // namespace

// Omits names that no certificate can have, such as addresses with a zone.
std::vector<std::string> names_of_machine(std::string host) {
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  const bool everywhere = host == "0.0.0.0" || host == "::";
  std::vector<std::string> names = everywhere ? interface_addresses() : std::vector{host};
  names.insert(names.end(), {"localhost", "127.0.0.1", "::1"});
  if (std::array<char, NI_MAXHOST> own{}; ::gethostname(own.data(), own.size() - 1) == 0)
    names.emplace_back(own.data());
  std::erase_if(names,
                [](const std::string& name) { return !trust::check_https_names({&name, 1}); });
  return names;
}

Result<std::vector<std::string>> https_names(std::vector<std::string> given, const Address& listen,
                                             const std::vector<std::string>& domains) {
  for (const std::string& domain : domains) given.insert(given.end(), {domain, "*." + domain});
  std::ranges::move(names_of_machine(listen.host), std::back_inserter(given));
  std::ranges::sort(given);
  given.erase(std::ranges::unique(given).begin(), given.end());
  if (const auto checked = trust::check_https_names(given); !checked)
    return fail(checked.error().in("--tls-names or --domain"));
  return given;
}

GatewayHttps::GatewayHttps(Env& env, HttpsPlan plan, const nodes::ClientOptions& cluster)
    : env_(env),
      plan_(std::move(plan)),
      server_(env, plan_.certificate, plan_.key),
      cluster_(env,
               {.servers = cluster.metadata,
                .members = std::make_shared<nodes::KnownMembers>(cluster.metadata, cluster.saved)},
               cluster.cluster) {}

Task<Result<void>> GatewayHttps::start(Nursery& children) {
  if (plan_.names.empty())
    CO_TRY_VOID(server_.load());
  else
    children.spawn(cluster_.run());
  while (!plan_.names.empty()) {
    const auto renewed = co_await renew();
    if (renewed) break;
    const Error& error = renewed.error();
    if (!is_transient(error)) co_return fail(error.in("--tls-from-cluster"));
    report_problem(error);
    co_await env_.sleep(kCertificateCheckEvery);
  }
  children.spawn(keep_current());
  co_return Result<void>();
}

Task<Result<void>> GatewayHttps::renew() {
  const int64_t now = env_.wall_now().seconds();
  const bool due = now < server_.begins() || server_.expires() - now < kRenewSecondsBefore;
  const crypto::Key seed = env_.secret_key();
  auto issued = co_await cluster_.certify_gateway(trust::https_public_key(seed), plan_.names,
                                                  due ? "" : issuers_);
  if (!issued && issued.error().is(Code::kUnsupported))
    co_return fail(
        Code::kUnsupported,
        "the metadata leader is too old to certify gateways; upgrade the metadata servers");
  CO_TRY_VOID(issued);
  if (issued->chain.empty()) co_return Result<void>();
  const auto used = server_.use(issued->chain, trust::https_key(seed).get(), issued->issuers);
  // Either side's clock may be wrong, and may be corrected, so the gateway asks again.
  if (!used)
    co_return fail(Code::kUnavailable,
                   "{}; the certificate is dated by the cluster's time, so check that too: dogfs "
                   "admin clock",
                   used.error().message);
  issuers_ = issued->issuers;
  env_.log().info("tls: the cluster has certified {} until {}", fmt::join(plan_.names, ", "),
                  http::iso_date(server_.expires()));
  co_return Result<void>();
}

Task<> GatewayHttps::keep_current() {
  for (;;) {
    co_await env_.sleep(kCertificateCheckEvery);
    server_.refresh();
    if (plan_.names.empty()) continue;
    if (const auto renewed = co_await renew(); !renewed) report_problem(renewed.error());
  }
}

void GatewayHttps::report_problem(const Error& error) {
  if (env_.now() < next_complaint_) return;
  next_complaint_ = env_.now() + kCertificateComplaintEvery;
  env_.log().warning("tls: the cluster gives no certificate, and is asked again: {}", error);
}

}  // namespace dogfs::tool
