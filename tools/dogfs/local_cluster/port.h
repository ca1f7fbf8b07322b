#pragma once
// Ports of loopback, for servers of a local cluster. A port's state may change right after a check,
// so a server that cannot listen also reports that.

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/env/network.h"

namespace dogfs::tool {

// Whether a server could listen on this port now.
bool port_is_free(uint16_t port);
// Whether any process accepts connections on this port.
bool port_answers(uint16_t port);
// Waits for a server's port to become free before a start, because a process that was just killed
// may still hold it. kExists if the port stays taken.
Result<void> wait_until_vacated(std::string_view server, const Address& address);

// Allocates ports sequentially across a user's clusters, since a stopped server's port looks free.
// /var/tmp/dogfs-next-port-UID holds the next port. While an allocator exists, the user's other
// allocators wait. If that file cannot be used, ports start at a random place.
class PortAllocator {
 public:
  PortAllocator();
  ~PortAllocator();
  PortAllocator(const PortAllocator&) = delete;
  PortAllocator& operator=(const PortAllocator&) = delete;

  // Returns `count` free ports, none of `avoided`. They are below the range from which outgoing
  // connections take theirs (32768 and up on Linux), or a restarted server could find its port
  // taken. kUnavailable.
  Result<std::vector<uint16_t>> take(size_t count, const std::set<uint16_t>& avoided = {});

 private:
  int record_;  // descriptor of the locked next-port file, or -1
};

}  // namespace dogfs::tool
