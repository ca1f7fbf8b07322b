#pragma once
// Server: answers calls on the connections of a listener. It belongs to a node, which registers
// handlers and then awaits serve(); both outlive that. One thread.
//
// A handler is a coroutine in its connection's nursery. It is cancelled when its caller cancels or
// its deadline passes (the caller then hears kUnknown), when the connection ends, and with serve().
// What it holds of the request counts against the connection's window until it ends: a slow handler
// slows its caller. A handler must not wait for another call of the same connection.
//
// Direct handlers, shortcuts and the handlers of one-way messages are plain functions, which do not
// wait (README.md, "Kinds of handlers").
//
// Under overload the requests of clients wait, or are refused (request_queue.h).
// A handler sees only callers whose role the rule of its method names (method.h).

#include <functional>
#include <map>
#include <memory>

#include "core/base/metrics.h"
#include "core/env/task.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/own_link.h"
#include "core/rpc/request_queue.h"
#include "core/rpc/types.h"

namespace dogfs {
class Env;
class Event;
class Nursery;
}  // namespace dogfs

namespace dogfs::rpc {

using Handler = std::function<Task<Result<Reply>>(Call)>;
using Shortcut = std::function<std::optional<Reply>(const Call&)>;
using OneWayHandler = std::function<void(Call)>;

class Session;

// Answers one call, once, from the node's thread, at any time: also when the connection or the
// server is gone, and then nobody hears it. One that is dropped without an answer says kUnknown.
class Responder {
 public:
  Responder(std::shared_ptr<Session*> session, uint64_t call)
      : session_(std::move(session)), call_(call) {}
  Responder(Responder&&) noexcept = default;
  Responder& operator=(Responder&&) = delete;
  ~Responder();
  void operator()(Result<Reply> result);

 private:
  std::shared_ptr<Session*> session_;  // null when it has answered; points to null without session
  uint64_t call_;
};
using DirectHandler = std::function<void(Call, Responder)>;

struct ServerBounds {
  // A further one is told: busy. At most what the network can keep.
  size_t connections = limits::kServerConnectionsMax;
  size_t calls = limits::kServerCallsMax;  // further ones are refused; urgent ones at twice this
  size_t handlers_per_connection = limits::kHandlersPerConnectionMax;  // further calls wait
  uint64_t* refused_for_overload = nullptr;  // if given, counts those refusals
};

class Server {
 public:
  Server(Env& env, Identity identity, Options options = {}, ServerBounds bounds = {});
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Before serve(). A method that has no handler is answered with kUnsupported.
  void handle(Method method, Handler handler);
  void handle_directly(Method method, DirectHandler handler);
  void add_shortcut(Method method, Shortcut shortcut);
  void handle_one_way(Method method, OneWayHandler handler);
  // Tells the handler again and again of a request whose bulk is slow to arrive. The call has only
  // its message, whose checksum has not been compared yet, so it is no more than a hint.
  void on_arriving(Method method, OneWayHandler handler) {
    arrival_handlers_[method] = std::move(handler);
  }
  // For a handler that moves bytes to or from other servers, and limits their silence itself. The
  // time of its calls stands still while `link` is congested. The link outlives serve().
  void wait_for_transfers(Method method, const OwnLink& link) { transferring_[method] = &link; }
  // f(Request, Call) -> Task<Result<Answer<Response>>>, protobufs both. Bytes that are no Request
  // are answered with kInvalid. f is copied for each call: capture only pointers.
  template <class Request, class F>
  void handle(Method method, F f) {
    handle(method, Handler([f](Call call) { return typed<Request>(f, std::move(call)); }));
  }
  // Serves Method::kRelayed: the request within reaches its handler with its true caller. Where no
  // proofs are required, `is_relay` says whether the node that a peer claims to be may vouch.
  void accept_relayed(std::function<bool(NodeId)> is_relay) { is_relay_ = std::move(is_relay); }
  // Asked for Identity::leads in each handshake.
  void set_leads(std::function<bool()> leads) { leads_ = std::move(leads); }

  // Until cancelled, or until the listener is closed. Several may run side by side.
  Task<> serve(std::unique_ptr<Listener> listener);

  const Stats& stats() const { return stats_; }
  size_t connections() const { return connections_; }
  size_t calls() const { return calls_; }
  uint64_t shortcuts_taken() const { return shortcuts_taken_; }
  bool is_overloaded() const { return queue_.is_overloaded(); }
  void describe(Metrics& metrics) const;

 private:
  friend class Session;
  template <class Request, class F>
  static Task<Result<Reply>> typed(F f, Call call) {
    Request request;
    CO_TRY_VOID(parse(call.message, request));
    auto answer = co_await f(std::move(request), std::move(call));
    if (!answer) co_return fail(std::move(answer).error());
    co_return Reply{serialize(answer->message), std::move(answer->bulk), answer->bulk_crc,
                    std::move(answer->stored)};
  }
  Task<> accept(Nursery& children, Listener& listener);
  Task<> serve_connection(Stream stream);
  Task<> serve_until_evicted(Nursery& children, Stream stream, Event& over);
  Task<> serve_with_trust(Stream stream, uint64_t arrival, Event& over);
  Task<> turn_away(Stream stream);

  Env& env_;
  const Identity identity_;
  const Options options_;
  ServerBounds bounds_;
  Stats stats_;
  RequestQueue queue_;
  std::map<Method, RequestCounts> answered_;
  size_t connections_ = 0;
  size_t turned_away_ = 0;               // being told that they are too many
  size_t calls_ = 0;                     // begun and not ended, of all connections
  std::map<uint64_t, Event*> unproven_;  // by arrival; the event ends the connection
  uint64_t arrivals_ = 0;
  uint64_t evicted_ = 0;
  uint64_t denied_ = 0;
  uint64_t shortcuts_taken_ = 0;
  std::function<bool(NodeId)> is_relay_;
  std::function<bool()> leads_;
  std::map<Method, Handler> handlers_;
  std::map<Method, DirectHandler> direct_handlers_;
  std::map<Method, Shortcut> shortcuts_;
  std::map<Method, OneWayHandler> one_way_handlers_;
  std::map<Method, OneWayHandler> arrival_handlers_;
  std::map<Method, const OwnLink*> transferring_;
};

}  // namespace dogfs::rpc
