#include "core/rpc/echo.h"

#include <string>
#include <utility>

#include "core/env/deadline.h"
#include "core/rpc/connection.h"
#include "core/rpc/server.h"

namespace dogfs::rpc {
namespace {

// The probe's size: larger than a jumbo frame, but within TCP's initial window.
constexpr size_t kEchoBytes = 10 * limits::kKiB;

Task<Result<void>> exchange_hellos(Env& env, Stream stream) {
  const Options options;
  Stats stats;
  Connection connection(env, std::move(stream), options, stats);
  const auto peer = co_await connection.greet({});
  if (!peer) co_return fail(Code::kUnavailable, "{}", peer.error().to_string());
  co_return Result<void>();
}

}  // namespace

void serve_echo(Server& server) {
  server.handle_directly(Method::kEcho, [](const Call& call, Responder respond) {
    if (call.bulk.size() > kEchoBytes)
      respond(fail(Code::kTooLarge, "an echo of {} bytes; the most is {}", call.bulk.size(),
                   kEchoBytes));
    else
      respond(Reply{{}, call.bulk});
  });
}

Buffer echo_padding() { return Buffer::take(std::string(kEchoBytes, '\0')); }

Task<Result<HelloProbe>> probe_with_hello(Env& env, Address server, Duration limit) {
  const Instant begun = env.now();
  CO_TRY(stream, co_await within(env, limit, env.network().connect(std::move(server))));
  const bool local = stream.is_local();
  CO_TRY_VOID(co_await within(env, limit, exchange_hellos(env, std::move(stream))));
  co_return HelloProbe{.took = env.now() - begun, .local = local};
}

}  // namespace dogfs::rpc
