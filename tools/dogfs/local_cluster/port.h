#pragma once
// Ports of loopback, for servers of a local cluster. What is true of a port may be over a moment
// later: the server that cannot listen says so, too.

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/env/network.h"

namespace dogfs::tool {

// Whether a server could listen there now.
bool port_is_free(uint16_t port);
// Whether somebody takes connections there.
bool port_answers(uint16_t port);
// For a server that is about to start: one that was killed a moment ago may still be about to
// leave its port. kExists if it stays taken.
Result<void> wait_until_vacated(std::string_view server, const Address& address);

// The port of a stopped server looks free. So a user's clusters get their ports in turn, and
// /var/tmp/dogfs-next-port-UID says where to go on. While an allocator exists, the user's other
// ones wait. If that file cannot be used, ports start at a random place.
class PortAllocator {
 public:
  PortAllocator();
  ~PortAllocator();
  PortAllocator(const PortAllocator&) = delete;
  PortAllocator& operator=(const PortAllocator&) = delete;

  // `count` free ones, none of `avoided`. They are below the range from which outgoing connections
  // take theirs (32768 and up on Linux), or a restarted server could find its port taken.
  // kUnavailable.
  Result<std::vector<uint16_t>> take(size_t count, const std::set<uint16_t>& avoided = {});

 private:
  int record_;  // locked; -1: there is none
};

}  // namespace dogfs::tool
