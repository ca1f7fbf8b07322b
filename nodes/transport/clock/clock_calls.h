#pragma once
// The messages of the calls about time. A time is its nanoseconds since 1970, as eight bytes;
// a ClusterTime is two of those. The requests are empty.

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/base/time.h"

namespace dogfs {
class Env;
}
namespace dogfs::rpc {
class Server;
}

namespace dogfs::nodes {

std::string encode_time(WallTime time);
// Decodes a time. kInvalid for malformed bytes, and for a time before 1970 or after 2200.
Result<WallTime> decode_time(std::string_view bytes);
std::string encode_cluster_time(ClusterTime time);
Result<ClusterTime> decode_cluster_time(std::string_view bytes);

// Answers kReadClock with the machine's wall clock.
void serve_clock(Env& env, rpc::Server& server);

}  // namespace dogfs::nodes
