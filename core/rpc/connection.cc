#include "core/rpc/connection.h"

#include <algorithm>
#include <utility>

#include "core/env/deadline.h"
#include "core/env/nursery.h"
#include "core/rpc/batch.h"
#include "core/rpc/link_estimate.h"
#include "core/rpc/progress/peer_wait.h"
#include "core/trust/trust.h"

namespace dogfs::rpc {
namespace {

// Endings that we decide and the peer can still be told of.
bool worth_telling(const Ending& ending) {
  return !ending.by_peer && ending.reason < Reason::kSilent;
}

Ending peers_goodbye(const Frame& frame) {
  return Ending{static_cast<Reason>(frame.header.code), std::string(frame.message.text()), true};
}

Greeting servers_greeting(const trust::Trust* trust, const TlsProof* proof) {
  if (trust == nullptr) return {};
  return {.security = trust->mode(),
          .endorsement = proof != nullptr ? trust->endorsement_for(proof->key) : ""};
}

}  // namespace

Connection::Connection(Env& env, Stream stream, const Options& options, Stats& stats)
    : env_(env),
      stream_(std::move(stream)),
      options_(options),
      stats_(stats),
      reader_(env, stream_, stats),
      ended_(env),
      reader_done_(env),
      writer_done_(env) {}

Task<std::optional<Ending>> Connection::write_now(Outgoing frame) {
  frame.header.message_bytes = static_cast<uint32_t>(frame.message.size());
  Batch batch;
  batch.add(frame);
  co_return co_await send_rest(batch);
}

void Connection::note_sent(Batch& batch, size_t bytes) {
  batch.sent(bytes);
  stats_.bytes_sent += bytes;
  if (batch.is_sent()) batch.count_in(stats_);
}

Task<std::optional<Ending>> Connection::send_rest(Batch& batch) {
  while (!batch.is_sent()) {
    if (batch.needs_room()) {
      const auto [error] = co_await stream_.async_wait_for_room(kErrorAsValue);
      if (error) co_return Ending{Reason::kLost, error.message()};
    }
    if (batch.is_at_file()) {
      note_sent(batch, batch.write_at_once(stream_));
      continue;
    }
    const auto [error, count] = co_await stream_.async_write_some(batch.unsent(), kErrorAsValue);
    if (error) co_return Ending{Reason::kLost, error.message()};
    note_sent(batch, count);
  }
  co_return std::nullopt;
}

Task<std::expected<Peer, Ending>> Connection::read_hello(FrameType expected, Identity self) {
  auto frame = co_await reader_.next();
  if (!frame) co_return std::unexpected(frame.error());
  if (frame->header.type == FrameType::kGoodbye) co_return std::unexpected(peers_goodbye(*frame));
  if (frame->header.type != expected)
    co_return std::unexpected(
        Ending{Reason::kProtocol,
               fmt::format("a {} frame where a {} belongs", frame_type_name(frame->header.type),
                           frame_type_name(expected))});
  auto peer = decode_hello(frame->message, &greeting_);
  if (!peer) co_return std::unexpected(peer.error());
  if (auto mismatch = find_mismatch(self, peer->identity))
    co_return std::unexpected(std::move(*mismatch));
  peer->address = stream_.peer();
  reader_.grant(options_.window);
  ++stats_.connections;
  co_return std::move(*peer);
}

Task<std::expected<Peer, Ending>> Connection::greet(Identity self) {
  is_client_ = true;
  const Outgoing hello{
      .header = {.type = FrameType::kHello},
      .message = encode_hello(self, options_.window,
                              {.has_key = env_.trust() != nullptr,
                               .is_server = env_.trust() != nullptr && env_.trust()->is_server()}),
      .bulk = {}};
  if (auto failed = co_await write_now(hello)) co_return std::unexpected(std::move(*failed));
  const Instant sent = env_.now();
  auto peer = co_await read_hello(FrameType::kHelloReply, std::move(self));
  ping_took_ = env_.now() - sent;
  if (!peer && worth_telling(peer.error())) co_await turn_away(peer.error());
  co_return peer;
}

Task<std::expected<Peer, Ending>> Connection::welcome(Identity self) {
  const Deadline limit(env_, stream_, options_.silent_limit);
  auto peer = co_await answer_hello(std::move(self));
  if (!peer && limit.expired())
    co_return std::unexpected(Ending{
        Reason::kSilent, fmt::format("no handshake within {} ms", to_ms(options_.silent_limit))});
  co_return peer;
}

Task<std::expected<Peer, Ending>> Connection::answer_hello(Identity self) {
  auto peer = co_await read_hello(FrameType::kHello, self);
  if (!peer) {
    if (worth_telling(peer.error())) co_await turn_away(peer.error());
    co_return peer;
  }
  // A server's unknown key is not audited as a login, so it must not learn whether the key is good.
  const TlsProof* const login = greeting_.is_server ? nullptr : proof();
  const Outgoing reply{
      .header = {.type = FrameType::kHelloReply},
      .message = encode_hello(self, options_.window, servers_greeting(env_.trust(), login)),
      .bulk = {}};
  if (auto failed = co_await write_now(reply)) co_return std::unexpected(std::move(*failed));
  co_return peer;
}

Task<> Connection::turn_away(Ending ending) {
  const Deadline limit(env_, stream_, options_.linger);
  Outgoing goodbye{
      .header = {.type = FrameType::kGoodbye, .code = static_cast<uint16_t>(ending.reason)},
      .message = Buffer::copy(std::string_view(ending.text).substr(0, limits::kErrorTextBytesMax)),
      .bulk = {}};
  if (co_await write_now(std::move(goodbye))) co_return;
  co_await reader_.drain();
}

void Connection::end(Ending ending) {
  if (!ending_) ending_ = std::move(ending);
  ended_.set();
}

Task<Ending> Connection::run(Outbox& outbox, Receiver& receiver) {
  outbox_ = &outbox;
  co_await nursery(env_, [&](Nursery& children) { return work(children, outbox, receiver); });
  outbox_ = nullptr;
  stream_.close();
  ++stats_.endings[static_cast<size_t>(ending_->reason)];
  co_return *ending_;
}

Task<> Connection::work(Nursery& children, Outbox& outbox, Receiver& receiver) {
  children.spawn(read(outbox, receiver));
  children.spawn(write(outbox, receiver));
  children.spawn(watch(outbox, receiver));
  co_await ended_.wait();
  if (worth_telling(*ending_)) co_await part(outbox);
}

// Lets the writer finish the frame it is in, say goodbye, and gives the peer time to read it: a
// socket that is closed with unread bytes in it resets, and takes the goodbye along.
Task<> Connection::part(Outbox& outbox) {
  const Instant until = env_.now() + options_.linger;
  outbox.push_goodbye(*ending_);
  if (co_await writer_done_.wait_until(until)) co_await reader_done_.wait_until(until);
}

Task<> Connection::read(Outbox& outbox, Receiver& receiver) {
  while (!ending_) {
    auto frame = reader_.next_read();
    if (!frame) {
      const auto [error, count] = co_await stream_.async_read_some(reader_.room(), kErrorAsValue);
      if (auto ending = reader_.came(error, count)) end(*std::move(ending));
      if (!inflow()->take_congestion()) continue;
      congested_ = reader_.heard();
      congested_rate_ = inflow()->rate();
      receiver.congested();
    } else if (!*frame) {
      end(std::move(*frame).error());
    } else if (auto ending = dispatch(*std::move(*frame), outbox, receiver)) {
      end(std::move(*ending));
    } else if (reader_.has_read_ahead() && env_.buggify("other tasks run between two frames")) {
      co_await env_.sleep(Duration());
    }
  }
  co_await reader_.drain();
  reader_done_.set();
}

std::optional<Ending> Connection::dispatch(Frame frame, Outbox& outbox, Receiver& receiver) {
  const FrameHeader& header = frame.header;
  switch (header.type) {
    case FrameType::kRequest:
    case FrameType::kResponse:
    case FrameType::kOneWay:
      stats_.held_bytes_max = std::max(stats_.held_bytes_max, held());
      return receiver.receive(std::move(frame));
    case FrameType::kUpgrade:
    case FrameType::kCancel: return receiver.receive(std::move(frame));
    case FrameType::kCredit:
      if (outbox.grant(header.call)) return std::nullopt;
      return Ending{Reason::kProtocol,
                    fmt::format("{} bytes of credit that were never taken", header.call)};
    case FrameType::kPing:
      if (!is_client_) ping_took_ = header.deadline_ms * Duration(1ms);
      if (pong(Pong::kAnswer)) return std::nullopt;
      return Ending{Reason::kProtocol, "pings are sent and their answers not read"};
    case FrameType::kPong: take_pong(header, receiver); return std::nullopt;
    case FrameType::kGoodbye: return peers_goodbye(frame);
    case FrameType::kHello:
    case FrameType::kHelloReply: return Ending{Reason::kProtocol, "a second handshake"};
  }
  UNREACHABLE();
}

Task<> Connection::write(Outbox& outbox, Receiver& receiver) {
  for (Batch batch; !outbox.said_goodbye(); batch.clear()) {
    while (!outbox.sendable()) co_await outbox.wait();
    while (!batch.full()) {
      const auto frame = outbox.take();
      if (!frame) break;
      batch.add(*frame);
    }
    note_sent(batch, batch.write_at_once(stream_));
    receiver.wrote();
    if (batch.is_sent()) continue;
    if (auto ending = co_await send_rest(batch)) {
      end(*std::move(ending));
      break;
    }
  }
  writer_done_.set();
}

bool Connection::pong(Pong kind, uint64_t call) {
  const uint64_t rate = (inflow()->rate() + kPongRateUnit - 1) / kPongRateUnit;
  return outbox_ != nullptr && outbox_->push_control({.type = FrameType::kPong,
                                                      .call = call,
                                                      .method = std::to_underlying(kind),
                                                      .deadline_ms = static_cast<uint32_t>(
                                                          std::min<uint64_t>(rate, UINT32_MAX))});
}

void Connection::take_pong(const FrameHeader& pong, Receiver& receiver) {
  const bool answers = static_cast<Pong>(pong.method) == Pong::kAnswer;
  if (static_cast<Pong>(pong.method) == Pong::kReceiving) {
    congested_ = reader_.heard();
    congested_rate_ = pong.deadline_ms * kPongRateUnit;
  }
  if (answers && pinged_ && is_client_) ping_took_ = env_.now() - *pinged_;
  receiver.ponged(pong, answers ? std::exchange(pinged_, std::nullopt) : std::nullopt);
}

// Behind a deep queue, TCP takes several long round trips to repeat a lost packet. While other
// connections fill the link, the repetitions get lost too, and TCP doubles its wait each time.
Duration Connection::silent_limit(const Receiver& receiver) const {
  const Instant lately = reader_.heard() - options_.silent_limit;
  // A server cannot see its client's other connections, so it assumes the worst of an uploader.
  const Duration starved =
      !is_client_ && reader_.inflow()->streamed() > lately
          ? waits::kStall
          : std::min(std::max(receiver.link_last_full(), reader_.heard()) - reader_.heard(),
                     waits::kStall);
  const bool was_congested = congested_ > lately;
  const Duration stall = std::max(starved, stall_allowance(was_congested ? congested_rate_ : 0));
  return options_.silent_limit + Wait().over(ping_took_, stall);
}

// A client pings all the time, to measure the round trip. A server pings only a silent client.
Task<> Connection::watch(Outbox& outbox, Receiver& receiver) {
  Instant looked = env_.now();
  const auto next_ping = [&] {
    return is_client_ ? looked + options_.ping_after
                      : std::max(looked, reader_.heard()) + options_.ping_after * 3 / 2;
  };
  for (;;) {
    co_await env_.sleep_until(std::min(next_ping(), reader_.heard() + silent_limit(receiver)));
    const Instant now = env_.now();
    if (const Duration silence = now - reader_.heard(); silence >= silent_limit(receiver)) {
      end(Ending{Reason::kSilent, fmt::format("nothing heard for {} ms", to_ms(silence))});
      co_return;
    }
    if (now < next_ping()) continue;
    // The answer to a ping may wait behind a long frame, or for a full link. Meanwhile the server
    // needs a sign of life.
    if (pinged_ && is_client_ && std::max(reader_.heard(), receiver.link_last_full()) > looked)
      pong(Pong::kReceiving);
    if (!pinged_ && outbox.push_control({.type = FrameType::kPing,
                                         .deadline_ms = static_cast<uint32_t>(to_ms(ping_took_))}))
      pinged_ = now;
    looked = now;
  }
}

void Connection::consumed(uint64_t cost) {
  owed_ += cost;
  if (outbox_ == nullptr || owed_ < options_.window / limits::kCreditReturnShare) return;
  if (outbox_->push_control({.type = FrameType::kCredit, .call = owed_})) {
    reader_.grant(owed_);
    owed_ = 0;
  }
}

}  // namespace dogfs::rpc
