#include "tools/harness/endpoint/exchange.h"

#include <tuple>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/write.hpp>

#include "core/env/deadline.h"
#include "tools/harness/endpoint/framing.h"

namespace dogfs::sim {
namespace {

constexpr Duration kGatewayAcceptsWithin = 10s;
constexpr Duration kGatewayRepliesWithin = 120s;
constexpr size_t kReplyPieceBytes = 64 << 10;
constexpr int kFirstFinalStatus = 200;

Task<> send_request(Stream& stream, Exchange& exchange) {
  std::ignore = co_await asio::async_write(stream, asio::buffer(exchange.request),
                                           asio::as_tuple(asio::use_awaitable));
}

// Appends received bytes to the reply. Returns false if the connection has ended.
Task<bool> receive_more(Stream& stream, Exchange& exchange) {
  std::string piece(kReplyPieceBytes, '\0');
  const auto [error, count] =
      co_await stream.async_read_some(asio::buffer(piece), asio::as_tuple(asio::use_awaitable));
  exchange.reply.append(piece, 0, count);
  co_return !error;
}

// Reads the final reply. Drops the gateway's "100 Continue", since the endpoint has sent its own.
Task<> receive_reply(Stream& stream, Exchange& exchange) {
  const auto of =
      exchange.method == "HEAD" ? Framing::MessageKind::kReplyToHead : Framing::MessageKind::kReply;
  while (exchange.status == 0) {
    Framing framing(of);
    while (framing.scan(exchange.reply) != Framing::State::kComplete)
      if (!co_await receive_more(stream, exchange)) co_return;
    if (framing.head().status < kFirstFinalStatus) {
      exchange.reply.erase(0, framing.size());
      continue;
    }
    exchange.status = framing.head().status;
    exchange.keeps_alive = framing.head().keeps_alive;
  }
}

// Sends and receives concurrently, since a gateway may reject a request before reading its body.
Task<> exchange_with_gateway(Env& env, Address gateway, std::shared_ptr<Exchange> exchange) {
  auto stream = co_await within(env, kGatewayAcceptsWithin, env.network().connect(gateway));
  if (!stream) co_return;
  const Deadline deadline(env, *stream, kGatewayRepliesWithin);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(send_request(*stream, *exchange));
    return receive_reply(*stream, *exchange);
  });
}

}  // namespace

Task<> ask_gateway(Env& env, Address gateway, std::shared_ptr<Exchange> exchange) {
  // Marks the exchange as ended when the coroutine frame is destroyed, even if it never ran.
  std::shared_ptr<Exchange> ends(exchange.get(),
                                 [exchange](Exchange* ended) { ended->ended = true; });
  return exchange_with_gateway(env, std::move(gateway), std::move(ends));
}

}  // namespace dogfs::sim
