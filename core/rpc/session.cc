#include "core/rpc/session.h"

#include <algorithm>

#include "core/base/error_coding.h"
#include "core/env/compute.h"
#include "core/env/deadline.h"
#include "core/env/nursery.h"
#include "core/rpc/overload.h"
#include "core/rpc/relay.h"

namespace dogfs::rpc {
namespace {

constexpr Duration kCheckTransfersEvery = 250ms;

}  // namespace

Session::Session(Server& server, Stream stream, uint64_t arrival)
    : env_(server.env_),
      server_(server),
      connection_(server.env_, std::move(stream), server.options_, server.stats_),
      outbox_(server.env_),
      caller_(server.env_, connection_.proof(), connection_.greeting(), peer_),
      arrival_(arrival),
      self_(std::make_shared<Session*>(this)) {}

Session::~Session() {
  *self_ = nullptr;
  server_.calls_ -= calls();
}

Task<> Session::run() {
  const std::string from = connection_.peer().to_string();
  Identity self = server_.identity_;
  self.leads = server_.leads_ && server_.leads_();
  auto greeted = co_await connection_.welcome(std::move(self));
  if (!greeted) {
    ++server_.stats_.endings[static_cast<size_t>(greeted.error().reason)];
    if (greeted.error().reason == Reason::kLost)  // somebody looked whether anybody is here
      env_.log().debug("rpc: {} left without a word", from);
    else
      env_.log().info("rpc: {} is turned away, {}", from, greeted.error().to_string());
    co_return;
  }
  peer_ = std::move(*greeted);
  caller_.identify();
  caller_.audit_login();
  note_proof(false);
  outbox_.restart(peer_.window);
  co_await nursery(env_, [this](Nursery& children) { return serve(children); });
}

Task<> Session::serve(Nursery& children) {
  children_ = &children;
  const Ending ending = co_await connection_.run(outbox_, *this);
  children_ = nullptr;
  // That a client went home is no news.
  const bool usual = !peer_.identity.node && ending.reason == Reason::kLost;
  const LogLevel level = usual ? LogLevel::kDebug : LogLevel::kInfo;
  if (env_.log().enabled(level))
    env_.log().write(
        level, fmt::format("rpc: the connection from {} (node {}) ended, {}",
                           peer_.address.to_string(), peer_.identity.node, ending.to_string()));
}

std::optional<Ending> Session::receive(Frame frame) {
  switch (frame.header.type) {
    case FrameType::kRequest: return request(std::move(frame));
    case FrameType::kOneWay: return one_way(std::move(frame));
    case FrameType::kCancel: return cancel(frame.header.call);
    default:
      return Ending{Reason::kProtocol,
                    fmt::format("a {} frame for a server", frame_type_name(frame.header.type))};
  }
}

void Session::congested() {
  connection_.pong(Pong::kReceiving, std::exchange(reported_request_, last_request_));
  if (server_.arrival_handlers_.empty()) return;
  auto frame = connection_.arriving();
  if (!frame || frame->header.type != FrameType::kRequest) return;
  const auto handler = server_.arrival_handlers_.find(static_cast<Method>(frame->header.method));
  if (handler != server_.arrival_handlers_.end() && admit(handler->first))
    handler->second({.method = handler->first, .peer = peer_, .message = frame->message});
}

const Peer& Session::caller_of(const Frame& frame) const {
  const auto relayed = relayed_.find(frame.header.call);
  const bool is_relayed = relayed != relayed_.end() && frame.header.type == FrameType::kRequest;
  return is_relayed ? relayed->second : peer_;
}

Call Session::make_call(Frame frame) const {
  Call call{.method = static_cast<Method>(frame.header.method),
            .peer = caller_of(frame),
            .message = std::move(frame.message),
            .bulk = std::move(frame.bulk),
            .bulk_crc = frame.bulk_crc,
            .bulk_pieces = std::move(frame.bulk_pieces)};
  if (frame.header.deadline_ms != 0)
    call.deadline = env_.now() + std::min<Duration>(limits::kCallDeadlineMax,
                                                    frame.header.deadline_ms * Duration(1ms));
  if (call.method == Method::kShardBegin || call.method == Method::kShardWrite)
    call.inflow = connection_.inflow();
  if (call.method == Method::kRelay) {
    RelayedIdentity voucher{.peer = peer_, .greeting = connection_.greeting()};
    if (const TlsProof* proof = connection_.proof()) voucher.proof = *proof;
    call.voucher = std::make_shared<const RelayedIdentity>(std::move(voucher));
  }
  return call;
}

Result<void> Session::admit(Method method) {
  auto admitted = caller_.admit(method);
  if (!admitted && admitted.error().is(Code::kDenied)) ++server_.denied_;
  // A full queue means a peer that does not read: then the connection is about to end.
  if (caller_.take_upgrade()) (void)outbox_.push_control({.type = FrameType::kUpgrade});
  return admitted;
}

Result<void> Session::check_relay() {
  TRY_VOID(admit(Method::kRelayed));
  if (peer_.principal.role == trust::Role::kMetadata || server_.is_relay_(peer_.identity.node))
    return {};
  return fail(Code::kDenied, "only metadata servers may relay requests");
}

// Turns a relayed request into the request of its true caller, who is checked as on a connection of
// its own. Leaves any other request as it is.
Result<void> Session::unwrap_relayed(Frame& frame) {
  if (static_cast<Method>(frame.header.method) != Method::kRelayed || !server_.is_relay_) return {};
  TRY_VOID(check_relay());
  TRY(voucher, decode_voucher(frame.bulk));
  // A relay that has proved nothing would gain the rights of any key that it names.
  if (voucher.proof && peer_.principal.role == trust::Role::kUnchecked)
    return fail(Code::kDenied, "a relay without a certificate cannot vouch for a key");
  frame.header.method = static_cast<uint16_t>(voucher.method);
  frame.bulk = {};
  frame.bulk_crc = {};
  frame.bulk_pieces.clear();
  Peer& peer = relayed_[frame.header.call] = std::move(voucher.peer);
  const TlsProof* proof = voucher.proof ? &*voucher.proof : nullptr;
  CallerCheck caller(env_, proof, voucher.greeting, peer);
  caller.identify();
  auto admitted = caller.admit(voucher.method);
  if (!admitted && admitted.error().is(Code::kDenied)) ++server_.denied_;
  return admitted;
}

void Session::note_proof(bool was_served) {
  if (arrival_ != 0 && caller_.is_proven(was_served))
    server_.unproven_.erase(std::exchange(arrival_, 0));
}

std::optional<Ending> Session::request(Frame frame) {
  const uint64_t id = frame.header.call;
  last_request_ = id;
  const uint64_t cost = frame_cost(frame.header);
  if (calls_.contains(id) || direct_.contains(id) || queued_.contains(id))
    return Ending{Reason::kProtocol, fmt::format("call {} is under way already", id)};
  if (outbox_.size() > 2 * limits::kCallsPerConnectionMax)
    return Ending{Reason::kProtocol, "requests are sent and their responses not read"};
  if (auto unwrapped = unwrap_relayed(frame); !unwrapped) {
    respond(id, fail(std::move(unwrapped).error()));
    connection_.consumed(cost);
    return std::nullopt;
  }
  const auto method = static_cast<Method>(frame.header.method);
  if (!server_.direct_handlers_.contains(method) && !server_.handlers_.contains(method)) {
    respond(id, fail(Code::kUnsupported,
                     "request {} is not served here: this server is of another kind, or older",
                     frame.header.method));
    connection_.consumed(cost);
    return std::nullopt;
  }
  if (auto admitted = relayed_.contains(id) ? Result<void>() : admit(method); !admitted) {
    respond(id, fail(std::move(admitted).error()));
    connection_.consumed(cost);
    return std::nullopt;
  }
  const RequestPriority urgency = request_priority_of(method, caller_of(frame));
  // The requests of clients must leave room for heartbeats.
  const size_t calls_max = server_.bounds_.calls * (urgency == RequestPriority::kFirst ? 2 : 1);
  if (server_.calls_ >= calls_max || calls() >= limits::kCallsPerConnectionMax) {
    ++server_.stats_.calls_busy;
    respond(id, fail(overload_refusal().in(fmt::format("{} requests are open", server_.calls_))));
    connection_.consumed(cost);
    return std::nullopt;
  }
  ++server_.stats_.calls;
  ++server_.calls_;
  if (server_.queue_.admits_now(urgency)) {
    begin(id, make_call(std::move(frame)), cost);
    return std::nullopt;
  }
  queued_.emplace(id, Queued{make_call(std::move(frame)), cost});
  server_.queue_.add(self_, id, urgency);
  return std::nullopt;
}

bool Session::begin_queued(uint64_t id) {
  auto queued = queued_.extract(id);
  if (queued) begin(id, std::move(queued.mapped().call), queued.mapped().cost);
  return !queued.empty();
}

void Session::refuse_queued(uint64_t id) {
  if (drop_queued(id)) respond(id, fail(overload_refusal()));
}

bool Session::drop_queued(uint64_t id) {
  const auto queued = queued_.extract(id);
  if (!queued) return false;
  --server_.calls_;
  connection_.consumed(queued.mapped().cost);
  return true;
}

void Session::begin(uint64_t id, Call call, uint64_t cost) {
  env_.compute().acts_on(call.message.size());
  env_.compute().serves_request();
  if (server_.transferring_.contains(call.method)) watch(env_.now() + kCheckTransfersEvery);
  const auto direct = server_.direct_handlers_.find(call.method);
  if (direct != server_.direct_handlers_.end())
    return begin_directly(direct->second, id, std::move(call), cost);
  if (take_shortcut(id, call, cost)) return;
  watch(call.deadline);
  const Handler& handler = server_.handlers_.at(call.method);
  calls_.emplace(id, std::make_unique<Running>(env_, handler, std::move(call), cost));
  waiting_.push_back(id);
  if (!has_room()) calls_.at(id)->held_back = true;
  start_waiting();
}

// Not ahead of calls that wait, and only while there is room for the response.
bool Session::take_shortcut(uint64_t id, const Call& call, uint64_t cost) {
  const auto shortcut = server_.shortcuts_.find(call.method);
  if (shortcut == server_.shortcuts_.end() || !waiting_.empty() || !has_room()) return false;
  const Instant begun = env_.now();
  auto reply = begun < call.deadline ? shortcut->second(call) : std::nullopt;
  if (!reply) return false;
  ++server_.shortcuts_taken_;
  server_.answered_[call.method].add(env_.now() - begun, false);
  --server_.calls_;
  respond(id, *std::move(reply));
  connection_.consumed(cost);
  return true;
}

// Its answer may come before this returns.
void Session::begin_directly(const DirectHandler& handler, uint64_t id, Call call, uint64_t cost) {
  direct_.emplace(id, Direct{cost, call.deadline, call.method, env_.now()});
  watch(call.deadline);
  if (has_room() && waiting_direct_.empty())
    handler(std::move(call), Responder(self_, id));
  else
    waiting_direct_.push_back({id, handler, std::move(call)});
}

void Session::answer_directly(uint64_t id, Result<Reply> result) {
  const auto place = direct_.find(id);
  if (place == direct_.end()) return;
  const uint64_t cost = place->second.cost;
  server_.answered_[place->second.method].add(env_.now() - place->second.begun, !result);
  direct_.erase(place);
  --server_.calls_;
  respond(id, std::move(result));
  connection_.consumed(cost);
}

// One alarm serves the deadlines of all calls: most never come up, so nothing is kept in their
// order.
void Session::watch(Instant deadline) {
  if (deadline >= next_look_) return;
  next_look_ = deadline;
  look_.emplace(env_, deadline, [this] { end_overdue(); });
}

// False: the call's time runs whatever other transfers do.
bool Session::extend_for_transfers(uint64_t id, Method method, Instant begun, Instant& deadline) {
  const auto link = server_.transferring_.find(method);
  const Instant now = env_.now();
  if (link == server_.transferring_.end() || deadline == kNever || now - begun > waits::kShardCheck)
    return false;
  if (link->second->may_be_full(now)) {
    deadline += now - std::max(begun, transfers_checked_);
    connection_.pong(Pong::kWorking, id);
  }
  return true;
}

void Session::end_overdue() {
  const Instant now = env_.now();
  Instant earliest = kNever;
  const auto is_overdue = [&](Instant deadline) {
    if (deadline > now) earliest = std::min(earliest, deadline);
    return deadline <= now;
  };
  if (!has_room())
    for (const uint64_t id : waiting_) calls_.at(id)->held_back = true;
  bool transfers = false;
  for (const auto& [id, running] : calls_) {
    transfers |= extend_for_transfers(id, running->method, running->begun, running->deadline);
    if (!running->held_back && is_overdue(running->deadline)) running->scope.cancel();
  }
  std::vector<uint64_t> overdue;
  for (auto& [id, direct] : direct_) {
    transfers |= extend_for_transfers(id, direct.method, direct.begun, direct.deadline);
    if (is_overdue(direct.deadline)) overdue.push_back(id);
  }
  transfers_checked_ = now;
  if (transfers) earliest = std::min(earliest, now + kCheckTransfersEvery);
  next_look_ = kNever;
  watch(earliest);
  for (const uint64_t id : overdue)
    answer_directly(
        id, fail(Code::kUnknown,
                 "the request ran out of time on the server; it may have been carried out"));
}

std::optional<Ending> Session::one_way(Frame frame) {
  const uint64_t cost = frame_cost(frame.header);
  const auto handler = server_.one_way_handlers_.find(static_cast<Method>(frame.header.method));
  if (handler == server_.one_way_handlers_.end() || !admit(handler->first)) {
    ++server_.stats_.one_ways_dropped;
    connection_.consumed(cost);
    return std::nullopt;
  }
  env_.compute().acts_on(frame.message.size());
  handler->second(make_call(std::move(frame)));
  connection_.consumed(cost);
  return std::nullopt;
}

std::optional<Ending> Session::cancel(uint64_t id) {
  relayed_.erase(id);
  if (drop_queued(id)) return std::nullopt;
  if (const auto direct = direct_.find(id); direct != direct_.end()) {
    connection_.consumed(direct->second.cost);
    direct_.erase(direct);
    --server_.calls_;
    return std::nullopt;
  }
  const auto place = calls_.find(id);
  if (place == calls_.end()) return std::nullopt;  // it ended while the cancel was under way
  place->second->cancelled = true;
  place->second->scope.cancel();
  const auto waiting = std::ranges::find(waiting_, id);
  if (waiting == waiting_.end()) return std::nullopt;  // run_call sees it
  waiting_.erase(waiting);
  finish(id);
  return std::nullopt;
}

// Requests wait, holding their credit, while too many handlers run, or while the peer does not take
// the responses that there are: so unsent responses stay bounded, too.
void Session::start_waiting() {
  while (!waiting_direct_.empty() && has_room()) {
    WaitingDirect next = std::move(waiting_direct_.front());
    waiting_direct_.pop_front();
    if (direct_.contains(next.id)) next.handler(std::move(next.call), Responder(self_, next.id));
  }
  while (children_ != nullptr && !waiting_.empty() &&
         handlers_ < server_.bounds_.handlers_per_connection && has_room()) {
    const uint64_t id = waiting_.front();
    waiting_.pop_front();
    ++handlers_;
    children_->spawn(run_call(id));
  }
}

Task<> Session::run_call(uint64_t id) {
  Running& running = *calls_.at(id);
  if (std::exchange(running.held_back, false) && running.deadline != kNever) {
    running.call.deadline = running.deadline += env_.now() - running.begun;
    watch(running.deadline);
  }
  if (env_.now() < running.deadline) {
    co_await running.scope.run(run_handler(running));
  } else {
    running.result = fail(Code::kUnavailable,
                          "the request waited in the server until its time was over; try again");
  }
  --handlers_;
  finish(id);
  start_waiting();
}

// A handler that is cancelled, or reads from a closed stream, leaves no result.
Task<> Session::run_handler(Running& running) {
  try {
    running.result = co_await running.handler(std::move(running.call));
  } catch (const boost::system::system_error& error) {
    if (error.code() != asio::error::operation_aborted) throw;
  }
}

void Session::finish(uint64_t id) {
  const auto place = calls_.find(id);
  const std::unique_ptr<Running> running = std::move(place->second);
  calls_.erase(place);
  --server_.calls_;
  if (!running->cancelled) {
    if (!running->result)
      running->result =
          fail(Code::kUnknown,
               "the request ran out of time on the server; it may have been carried out");
    server_.answered_[running->method].add(env_.now() - running->begun, !*running->result);
    respond(id, std::move(*running->result));
  }
  connection_.consumed(running->cost);
}

void Session::respond(uint64_t id, Result<Reply> result) {
  if (result && (result->message.size() > limits::kFrameMessageBytesMax ||
                 result->bulk.size() > limits::kFrameBulkBytesMax))
    result = fail(Code::kTooLarge, "a reply of {} + {} bytes; the most is {} + {}",
                  result->message.size(), result->bulk.size(), limits::kFrameMessageBytesMax,
                  limits::kFrameBulkBytesMax);
  if (!result && is_overload(result.error())) server_.queue_.note_refusal();
  if (relayed_.erase(id) > 0) result = wrap_outcome(std::move(result));
  Outgoing response{
      .header = {.type = FrameType::kResponse, .call = id}, .message = {}, .bulk = {}};
  if (result) {
    note_proof(true);
    response.message = std::move(result->message);
    response.bulk = std::move(result->bulk);
    response.bulk_crc = result->bulk_crc;
    response.stored = std::move(result->stored);
  } else {
    response.header.code = static_cast<uint16_t>(result.error().code);
    response.header.deadline_ms = encode_reason(result.error());
    response.message = Buffer::copy(
        std::string_view(result.error().message).substr(0, limits::kErrorTextBytesMax));
  }
  outbox_.push(std::move(response));
}

}  // namespace dogfs::rpc
