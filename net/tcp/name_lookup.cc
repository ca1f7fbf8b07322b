#include "net/tcp/name_lookup.h"

#include <algorithm>

#include <netdb.h>

namespace dogfs::net {
namespace {

class LookUpJob final : public Job {
 public:
  explicit LookUpJob(std::string host) : host_(std::move(host)) {}
  void run() noexcept override { found = look_up(host_); }

  Result<Addresses> found;

 private:
  const std::string host_;
};

asio::ip::address ip_of(const sockaddr& socket) {
  if (socket.sa_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(socket);
    return asio::ip::address_v4(ntohl(v4.sin_addr.s_addr));
  }
  const auto& v6 = reinterpret_cast<const sockaddr_in6&>(socket);
  asio::ip::address_v6::bytes_type bytes;
  std::copy_n(v6.sin6_addr.s6_addr, bytes.size(), bytes.begin());
  return asio::ip::address_v6(bytes, v6.sin6_scope_id);
}

}  // namespace

Result<Addresses> look_up(const std::string& host) {
  const addrinfo wanted{.ai_flags = 0,
                        .ai_family = AF_UNSPEC,
                        .ai_socktype = SOCK_STREAM,
                        .ai_protocol = 0,
                        .ai_addrlen = 0,
                        .ai_addr = nullptr,
                        .ai_canonname = nullptr,
                        .ai_next = nullptr};
  addrinfo* found = nullptr;
  if (const int error = getaddrinfo(host.c_str(), nullptr, &wanted, &found); error != 0)
    return fail(error == EAI_NONAME ? Code::kNotFound : Code::kUnavailable, "{}",
                gai_strerror(error));
  Addresses addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    if (each->ai_family != AF_INET && each->ai_family != AF_INET6) continue;
    const auto address = ip_of(*each->ai_addr);
    if (std::ranges::find(addresses, address) == addresses.end()) addresses.push_back(address);
  }
  freeaddrinfo(found);
  if (addresses.empty()) return fail(Code::kUnavailable, "it has no address");
  return addresses;
}

NameLookup::NameLookup(std::shared_ptr<Gate> gate)
    : threads_(NameCache::kLookUpsMax, std::move(gate)),
      cache_([this](const std::string& host, OperationRef op) { return ask(host, op); }) {}

bool NameLookup::knows(const std::string& host) const {
  error_code error;
  asio::ip::make_address(host, error);
  return !error || cache_.knows(host);
}

Task<Result<Addresses>> NameLookup::find(Env& env, std::string host) {
  error_code error;
  const auto numeric = asio::ip::make_address(host, error);
  if (!error) co_return Addresses{numeric};
  CO_TRY(texts, co_await cache_.find(env, std::move(host)));
  Addresses addresses;
  for (const std::string& text : texts)
    if (const auto address = asio::ip::make_address(text, error); !error)
      addresses.push_back(address);
  co_return addresses;
}

NameCache::Collect NameLookup::ask(const std::string& host, OperationRef op) {
  const auto job = std::make_shared<LookUpJob>(host);
  threads_.run(job, 0, op);
  return [job]() -> NameCache::Answer {
    TRY(addresses, std::move(job->found));
    std::vector<std::string> texts;
    for (const asio::ip::address& address : addresses) texts.push_back(address.to_string());
    return texts;
  };
}

}  // namespace dogfs::net
