#include "nodes/gateway/http/idle_timeout_stream.h"

#include "core/base/limits.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

// Limits the socket's unsent bytes. While a kernel drained megabytes, the upload would seem
// stalled.
constexpr size_t kUnsentRequestBytesMax = 128 * limits::kKiB;

}  // namespace

Task<Result<Stream>> connect_patiently(Env& env, Address address, Duration limit) {
  if (!env.network().knows(address.host)) {
    const auto found =
        co_await within(env, waits::kNameLookUp, env.network().resolve(address.host));
    if (!found && found.error().is(Code::kDeadline))
      co_return fail(Code::kUnavailable,
                     "no name server answers for {}; check this machine's resolver", address.host);
    if (!found) co_return fail(found.error());
  }
  CO_TRY(stream, co_await within(env, limit, env.network().connect(std::move(address))));
  stream.room(kUnsentRequestBytesMax);
  co_return std::move(stream);
}

void IdleTimeoutStream::renew() {
  if (!expired()) limit_.emplace(env_, stream_, silence_);
}

}  // namespace dogfs::nodes
