#include "nodes/transport/clock/clock_calls.h"

#include <chrono>
#include <cstdint>

#include "core/base/coding.h"
#include "core/env/env.h"
#include "core/rpc/server.h"

namespace dogfs::nodes {

std::string encode_time(WallTime time) { return Encoder().i64(time.nanoseconds).bytes(); }

Result<WallTime> decode_time(std::string_view bytes) {
  constexpr Duration kLatest = std::chrono::years(230);  // so that arithmetic cannot overflow
  Decoder in(bytes);
  const int64_t nanoseconds = in.i64();
  if (!in.at_end() || nanoseconds < 0 || nanoseconds > kLatest.count())
    return fail(Code::kInvalid, "a server sent an impossible time; check its clock");
  return WallTime{nanoseconds};
}

std::string encode_cluster_time(ClusterTime time) {
  return encode_time(time.stamp) + encode_time(time.trusted);
}

Result<ClusterTime> decode_cluster_time(std::string_view bytes) {
  TRY(stamp, decode_time(bytes.substr(0, sizeof(int64_t))));
  TRY(trusted, decode_time(bytes.substr(sizeof(int64_t))));
  return ClusterTime{stamp, trusted};
}

void serve_clock(Env& env, rpc::Server& server) {
  server.handle_directly(rpc::Method::kReadClock, [&env](const rpc::Call&, rpc::Responder respond) {
    respond(rpc::Reply{Buffer::take(encode_time(env.wall_now())), {}});
  });
}

}  // namespace dogfs::nodes
