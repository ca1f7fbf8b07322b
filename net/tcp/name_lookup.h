#pragma once
// NameLookup: resolves host names through the operating system (/etc/hosts, DNS). Each name gets a
// thread of its own, so an unresponsive DNS server delays neither other names nor the program's
// exit. A NameCache keeps the answers. Owned by the process's network; one thread.

#include <memory>
#include <string>
#include <vector>

#include <boost/asio/ip/address.hpp>

#include "core/base/error.h"
#include "core/env/env.h"
#include "core/env/name_cache.h"
#include "net/blocking_pool.h"

namespace dogfs::net {

using Addresses = std::vector<asio::ip::address>;

// Blocks. Returns at least one address, in the order to try them. kNotFound: there is no such name.
// kUnavailable: the lookup failed for now. Errors include the system's reason.
Result<Addresses> look_up(const std::string& host);

class NameLookup {
 public:
  explicit NameLookup(std::shared_ptr<Gate> gate);

  // Whether the host is numeric, or has a cached answer.
  bool knows(const std::string& host) const;
  Task<Result<Addresses>> find(Env& env, std::string host);

 private:
  NameCache::Collect ask(const std::string& host, OperationRef op);

  BlockingPool threads_;
  NameCache cache_;
};

}  // namespace dogfs::net
