#include "nodes/transport/relay/server_paths.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/base/limits.h"
#include "core/env/event.h"
#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"
#include "core/rpc/relay.h"
#include "core/rpc/waits.h"
#include "nodes/transport/relay/relay_race.h"
#include "nodes/transport/relay/reply_race.h"

namespace dogfs::nodes {
namespace {

// A server counts as unresponsive after this multiple of the usual latency. The minimum is shorter
// than any election, and the maximum lets a heartbeat arrive before its chunk server is suspect.
constexpr int kPatienceFactor = 4;
constexpr Duration kPatienceMin = waits::kSilentLeader;
constexpr Duration kPatienceMax = waits::kSearch;
constexpr int kLatencySmoothing = 8;

// Searches for a relay after a failed connection are short and rare: the server is usually down.
constexpr Duration kFailureSearchLimit = waits::kSearch;
constexpr Duration kFailureSearchEvery = 1s;

constexpr Duration kDirectPingEvery = 500ms;
constexpr Duration kDirectPingLimit = waits::kAnswer;
constexpr int kQuickPingsToReturn = 2;

constexpr Duration kRaceEvery = 3s;
// Small pings pass a narrow route quickly, so only a long reply can test it again.
constexpr Duration kNarrowRouteAvoidedFor = 1min;
static_assert(RelayRace::kSlow >= kPatienceMin, "a way that lost a race must not count as quick");

bool can_take_detour(rpc::Method method) { return rpc::may_be_relayed(method); }

// Whether only a leader can answer this method. A deposed leader may still answer the others.
bool is_lost_with_leadership(rpc::Method method) {
  return method == rpc::Method::kMetadataExecute || method == rpc::Method::kMetadataQuery ||
         method == rpc::Method::kHeartbeat;
}

bool is_query(rpc::Method method) {
  return method == rpc::Method::kMetadataQuery || method == rpc::Method::kMetadataStaleQuery;
}

// No session numbers these commands, so a copy that arrives late could undo a later command.
bool is_harmful_when_late(rpc::Method method) {
  using enum rpc::Method;
  return method == kChangeGroup || method == kTransferLeadership || method == kChangeServers ||
         method == kChangeGroups || method == kChangeTrust || method == kChangeRootKey;
}

}  // namespace

struct ServerPaths::Attempt {
  Request request;
  Server& server;
  Instant begun;
  Instant deadline;
  Instant moved;
  Instant in_transit;  // as `moved`, but not for a queue in the server
  Event ended;
  std::optional<Address> relay;
  std::shared_ptr<ReachabilityProbe> inquiry;
  std::unique_ptr<rpc::PendingCall> call;
  std::unique_ptr<RelayRace> race;
  std::unique_ptr<ReplyRace> reply_race;
  std::unique_ptr<rpc::PendingCall> relay_ping;
  bool behind_transfers = false;
  // The last look before bytes began to arrive, and the connection's count of bytes then.
  Instant quiet_until;
  std::optional<uint64_t> received_before;

  bool goes_on(const ServerPaths& ways);
  std::optional<RelayRace::RaceRoute> choose_rival(ServerPaths& ways);
  std::function<void()> waker(ServerPaths& ways);
  void begin_race_if_due(ServerPaths& ways);
  bool waits_for_long_replies(const ServerPaths& ways) const;
  bool avoids_narrow_route(Instant now) const {
    return server.detour && server.detour->pinged > now;
  }
  bool is_on_abandoned_route(const ServerPaths& ways) const;
  bool keeps_relay(ServerPaths& ways);
  void begin_reply_race_if_due(ServerPaths& ways);
  bool is_answered_by_rival(ServerPaths& ways);
  void end_race(ServerPaths& ways, bool served);
  // Nothing wakes an attempt when its reply begins to arrive, so a query looks for itself.
  Instant next_look(Instant now, Instant latest) const {
    const Instant until =
        std::min({latest, deadline, is_query(request.method) ? now + RelayRace::kSlow : kNever});
    return race ? race->next_look(until) : until;
  }
};

// Notes the progress of the call. False when it has ended, or has hit its idle timeout.
bool ServerPaths::Attempt::goes_on(const ServerPaths& ways) {
  const Address& hop = relay ? *relay : request.to;
  if (const Instant last = call->moved(); last > moved) {
    moved = last;
    const rpc::LinkEstimate link = ways.rpc_.estimate(hop);
    const Instant by_link = ways.rpc_.is_connected(hop)
                                ? std::max({link.connected, link.delivered, link.congested})
                                : moved;
    in_transit = std::max(in_transit, std::min(by_link, moved));
  }
  // The caller's own transfers to other servers fill a deep queue, in which the request waits.
  if (const Instant full = ways.rpc_.own_link().congested; full > in_transit) {
    const rpc::LinkEstimate link = ways.rpc_.estimate(hop);
    behind_transfers = link.round_trip > link.round_trip_min + waits::kGlance;
    if (behind_transfers) in_transit = full;
  }
  if (request.transit != nullptr) request.transit->add(begun, in_transit);
  deadline = call->due();
  return !call->outcome() && ways.env_.now() < deadline;
}

// Races share `next_search` with the search after a failed connection: a search postpones the next
// race, but not the reverse.
std::optional<RelayRace::RaceRoute> ServerPaths::Attempt::choose_rival(ServerPaths& ways) {
  server.next_search = ways.env_.now();
  std::vector<Address> rivals = ways.helpers_();
  std::erase(rivals, request.to);
  if (relay) std::erase(rivals, *relay);
  if (rivals.empty()) return std::nullopt;
  return RelayRace::RaceRoute{.target = request.to,
                              .present = relay.value_or(request.to),
                              .rival = rivals[ways.next_helper_++ % rivals.size()]};
}

std::function<void()> ServerPaths::Attempt::waker(ServerPaths& ways) {
  return [this, &ways] {
    ended.notify();
    if (inquiry) ways.inquiries_.wake();
  };
}

// Starts comparing the route with another relay, if it is slow. While long replies fill the route,
// pings say nothing, and the turn is left to a ReplyRace.
void ServerPaths::Attempt::begin_race_if_due(ServerPaths& ways) {
  if (ways.usual_latency_ <= RelayRace::kSlow || begun < server.next_search + kRaceEvery ||
      !can_take_detour(request.method) ||
      ways.rpc_.estimate(relay.value_or(request.to)).congested > begun - RelayRace::kSlow)
    return;
  if (auto course = choose_rival(ways))
    race = std::make_unique<RelayRace>(ways.env_, ways.rpc_, *std::move(course), waker(ways));
}

bool ServerPaths::Attempt::waits_for_long_replies(const ServerPaths& ways) const {
  const Instant lately = ways.env_.now() - RelayRace::kSlow;
  return begun <= lately && ways.rpc_.estimate(relay.value_or(request.to)).congested > lately;
}

// Whether another request has found this route narrow, and this request should follow it.
bool ServerPaths::Attempt::is_on_abandoned_route(const ServerPaths& ways) const {
  return avoids_narrow_route(ways.env_.now()) && server.detour->relay != relay &&
         can_take_detour(request.method) && !is_harmful_when_late(request.method) &&
         waits_for_long_replies(ways);
}

// Whether a late request stays with its relay, although the server answers a direct ping. A narrow
// route always does that, so the relay must first fail a ping of its own.
bool ServerPaths::Attempt::keeps_relay(ServerPaths& ways) {
  if (!avoids_narrow_route(ways.env_.now())) return false;
  if (relay_ping && !(relay_ping->outcome() && reached_server(*relay_ping->outcome())))
    return false;
  auto ping = ways.rpc_.start(*relay, rpc::Method::kFindLeader, relayed_ping(request.to),
                              waits::kAnswer, [] {});
  if (!ping) return false;
  relay_ping = *std::move(ping);
  return true;
}

// The rate is measured here: that of the LinkEstimate still averages in the time before a slowdown.
void ServerPaths::Attempt::begin_reply_race_if_due(ServerPaths& ways) {
  if (reply_race || !is_query(request.method)) return;
  const Instant now = ways.env_.now();
  const uint64_t received = ways.rpc_.estimate(relay.value_or(request.to)).received_bytes;
  if (!received_before) received_before = received;
  if (received == received_before) quiet_until = now;
  const bool has_turn = race || now >= server.next_search + kRaceEvery;
  if (!has_turn || now == quiet_until || !waits_for_long_replies(ways)) return;
  race.reset();
  auto course = choose_rival(ways);
  if (!course) return;
  ReplyRace::Query query{.method = request.method,
                         .message = request.message,
                         .limit = std::min<Duration>(request.limit, limits::kCallDeadlineMax),
                         .begun = begun,
                         .rate = (received - *received_before) * 1000 /
                                 static_cast<uint64_t>(1 + to_ms(now - quiet_until))};
  reply_race = std::make_unique<ReplyRace>(ways.env_, ways.rpc_, *std::move(course),
                                           std::move(query), waker(ways));
}

// If the copy of the query has been answered first, it takes the place of the call.
bool ServerPaths::Attempt::is_answered_by_rival(ServerPaths& ways) {
  if (!reply_race) return false;
  std::unique_ptr<rpc::PendingCall> copy = reply_race->advance();
  if (!copy) {
    if (reply_race->is_over()) reply_race.reset();
    return false;
  }
  call = std::move(copy);
  relay = reply_race->rival();
  if (!reply_race->is_much_quicker((*call->outcome())->message.size())) return true;
  ways.env_.log().info(
      "the route to the metadata server {} is slow; through {} a long reply takes {} ms",
      request.to.to_string(), relay->to_string(), to_ms(reply_race->rival_took()));
  server.detour.reset();
  server.detour = RelayRoute{.relay = *relay, .pinged = ways.env_.now() + kNarrowRouteAvoidedFor};
  return true;
}

void ServerPaths::Attempt::end_race(ServerPaths& ways, bool served) {
  const std::unique_ptr<RelayRace> over = std::move(race);
  if (!over || !served || ways.relay_to(request.to) != relay) return;
  // A ping that waited behind long frames says nothing of the route.
  const rpc::LinkEstimate link = ways.rpc_.estimate(relay.value_or(request.to));
  if (std::max(link.delivered, link.congested) > begun) return;
  const auto round_trip = over->winning_time();
  if (!round_trip) return;
  ways.env_.log().info("the route to the metadata server {} is slow; through {} it takes {} ms",
                       request.to.to_string(), over->rival().to_string(), to_ms(*round_trip));
  ways.begin_detour(request.to, over->rival());
  // Reset the usual latency, or the old slow route would count as fast enough.
  ways.usual_latency_ = *round_trip;
}

ServerPaths::ServerPaths(Env& env, rpc::Client& rpc, std::function<std::vector<Address>()> servers,
                         size_t first)
    : env_(env),
      rpc_(rpc),
      helpers_(std::move(servers)),
      next_helper_(first),
      inquiries_(env, rpc, false) {}

Task<ServerPaths::Outcome> ServerPaths::call(Request request) {
  // Allow several round trips: the server gets this timeout too, and its peers may be as distant.
  const Duration limit =
      std::min<Duration>(rpc_.wait(request.to, {.limit = request.limit}), limits::kCallDeadlineMax);
  Server& server = servers_[request.to];
  Attempt attempt{.request = std::move(request),
                  .server = server,
                  .begun = env_.now(),
                  .deadline = env_.now() + limit,
                  .moved = env_.now(),
                  .in_transit = env_.now(),
                  .ended = Event(env_)};
  const Request& asked = attempt.request;
  if (server.detour) try_direct_route(asked.to);
  if (server.detour && can_take_detour(asked.method)) attempt.relay = server.detour->relay;
  attempt.begin_race_if_due(*this);
  const auto ended = [this, &attempt] {
    attempt.ended.set();
    if (attempt.inquiry) inquiries_.wake();
  };
  auto started = attempt.relay
                     ? rpc_.start(*attempt.relay, rpc::Method::kRelay, asked.message, limit, ended,
                                  rpc::encode_relay_order({asked.method, asked.to}))
                     : rpc_.start(asked.to, asked.method, asked.message, limit, ended);
  if (started) {
    attempt.call = std::move(*started);
    auto next = co_await watch(attempt);
    if (!attempt.call->outcome()) {
      const Duration waited = next ? env_.now() - attempt.begun : asked.limit;
      co_return Outcome{.reply = fail(attempt.call->give_up(waited)),
                        .next = std::move(next),
                        .relayed = attempt.relay.has_value(),
                        .transit = attempt.in_transit - attempt.begun};
    }
  }
  Outcome outcome = finish(
      attempt, started ? *std::move(attempt.call->outcome()) : fail(std::move(started).error()));
  attempt.call.reset();
  attempt.reply_race.reset();
  attempt.end_race(*this, outcome.reply.has_value());
  // Credit no transit time for a failed connection, or slow failures would extend the limit for
  // ever.
  if (attempt.behind_transfers || came_from(rpc_, attempt.relay.value_or(asked.to), outcome.reply))
    outcome.transit = attempt.in_transit - attempt.begun;
  if (!attempt.relay && !came_from(rpc_, asked.to, outcome.reply))
    outcome.next = co_await search_after_failure(attempt);
  co_return outcome;
}

Task<Result<rpc::Reply>> ServerPaths::read(Request request) {
  const Instant begun = env_.now();
  Outcome outcome = co_await call(request);
  const Instant deadline = begun + request.limit + outcome.transit;
  if (outcome.next && env_.now() < deadline) {
    request.to = *outcome.next;
    request.limit = deadline - env_.now();
    outcome = co_await call(std::move(request));
  }
  co_return std::move(outcome.reply);
}

std::optional<Address> ServerPaths::relay_to(const Address& server) const {
  const auto known = servers_.find(server);
  if (known == servers_.end() || !known->second.detour) return std::nullopt;
  return known->second.detour->relay;
}

Duration ServerPaths::patience() const {
  return std::clamp(kPatienceFactor * usual_latency_, kPatienceMin, kPatienceMax);
}

// The round trip to the nearest metadata server; zero until two servers have been measured.
Duration ServerPaths::shortest_round_trip() const {
  const std::vector<Address> helpers = helpers_();
  Duration shortest = Duration::max();
  size_t measured = 0;
  for (const Address& helper : helpers) {
    const Duration round_trip = rpc_.estimate(helper).round_trip;
    if (round_trip == Duration::zero() || rpc_.state(helper) != rpc::PeerState::kAlive) continue;
    shortest = std::min(shortest, round_trip);
    ++measured;
  }
  return measured >= std::clamp<size_t>(helpers.size(), 1, 2) ? shortest : Duration::zero();
}

// Waits for the call to end. Returns an address if the call should be abandoned and resent there.
Task<std::optional<Address>> ServerPaths::watch(Attempt& attempt) {
  const Request& request = attempt.request;
  attempt.inquiry = inquiries_.find({.silent = request.to, .group = request.group});
  while (attempt.goes_on(*this)) {
    if (attempt.race) attempt.race->advance();
    if (attempt.is_answered_by_rival(*this)) break;
    if (attempt.is_on_abandoned_route(*this)) co_return request.to;
    attempt.begin_reply_race_if_due(*this);
    const Instant last_sign = std::max(attempt.moved, attempt.server.heard);
    Instant unresponsive_at = last_sign + patience();
    if (env_.now() >= unresponsive_at)
      unresponsive_at = std::max(unresponsive_at, last_sign + 2 * shortest_round_trip());
    // A request that is still moving needs no other route, whatever became of the ping behind it.
    if (attempt.moved >= attempt.begun + kPatienceMin && env_.now() < attempt.moved + patience())
      attempt.inquiry.reset();
    if (!attempt.inquiry && env_.now() < unresponsive_at) {
      co_await attempt.ended.wait_until(attempt.next_look(env_.now(), unresponsive_at));
      continue;
    }
    if (!attempt.inquiry || attempt.inquiry->expired()) attempt.inquiry = inquire(request, true);
    if (auto next = conclude(attempt)) {
      if (*next != request.to || !is_harmful_when_late(request.method) || attempt.call->withdraw())
        co_return next;
      // Do not resend: the same server would get two copies. Later requests take the new route.
      while (attempt.goes_on(*this)) co_await attempt.ended.wait_until(attempt.deadline);
      break;
    }
    if (attempt.inquiry)
      co_await inquiries_.wait(attempt.next_look(env_.now(), attempt.inquiry->next_look()));
  }
  co_return std::nullopt;
}

// Stops probing once the route proves healthy, and the request is merely slow.
std::optional<Address> ServerPaths::conclude(Attempt& attempt) {
  const Request& request = attempt.request;
  const ReachabilityProbe::Findings found = attempt.inquiry->advance();
  const bool in_vain = found.deposed && is_lost_with_leadership(request.method);
  if (found.successor && (!found.answers || in_vain)) return found.successor;
  // A full link loses packets, and TCP needs a while to repair that. A copy would only add load.
  const Address& hop = attempt.relay ? *attempt.relay : request.to;
  const rpc::LinkEstimate link = rpc_.estimate(hop);
  const bool repairing =
      std::max(link.delivered, link.congested) > env_.now() - waits::kOpinion - rpc_.wait(hop, {});
  if (found.answers && attempt.relay && !repairing && !attempt.keeps_relay(*this)) {
    end_detour(request.to);
    return request.to;
  }
  if (found.relay && found.relay != attempt.relay && !repairing &&
      can_take_detour(request.method)) {
    begin_detour(request.to, *found.relay);
    return request.to;
  }
  if (found.relay || (found.answers && !in_vain)) {
    attempt.server.heard = env_.now();
    attempt.inquiry.reset();
  }
  return std::nullopt;
}

ServerPaths::Outcome ServerPaths::finish(Attempt& attempt, Result<rpc::Reply> reply) {
  const Duration took = env_.now() - attempt.begun;
  const bool relayed = attempt.relay.has_value();
  if (relayed) {
    auto unwrapped = rpc::unwrap_outcome(std::move(reply));
    if (!unwrapped && relay_to(attempt.request.to) == attempt.relay) end_detour(attempt.request.to);
    if (!unwrapped) return {.reply = fail(std::move(unwrapped).error()), .relayed = true};
    reply = *std::move(unwrapped);
  }
  if (reply) {
    attempt.server.heard = env_.now();
    usual_latency_ += (std::min(took, kPatienceMax) - usual_latency_) / kLatencySmoothing;
  }
  return {.reply = std::move(reply), .relayed = relayed};
}

// Looks for a relay after a failed connection. The server may be up, but behind a firewall.
Task<std::optional<Address>> ServerPaths::search_after_failure(Attempt& attempt) {
  const Request& request = attempt.request;
  if (env_.now() < attempt.server.next_search) co_return std::nullopt;
  const Instant end =
      std::min(attempt.deadline, env_.now() + kFailureSearchLimit + 2 * shortest_round_trip());
  attempt.server.next_search = env_.now() + kFailureSearchEvery;
  attempt.inquiry = inquire(request, false);
  for (;;) {
    // An inquiry that another request began may end before this search does.
    if (attempt.inquiry->expired()) attempt.inquiry = inquire(request, false);
    if (auto next = conclude(attempt)) co_return next;
    if (!attempt.inquiry || attempt.inquiry->exhausted() || env_.now() >= end) break;
    co_await inquiries_.wait(std::min(attempt.inquiry->next_look(), end));
  }
  co_return std::nullopt;
}

// The present relay is asked first, and servers that need a relay themselves are asked last.
std::shared_ptr<ReachabilityProbe> ServerPaths::inquire(const Request& request, bool waits) {
  return inquiries_.join({.silent = request.to, .group = request.group, .waits = waits}, [&] {
    const std::vector<Address> helpers = helpers_();
    const size_t first = next_helper_++;
    std::multimap<std::pair<bool, bool>, Address> ranked;
    for (size_t i = 0; i < helpers.size(); ++i)
      if (const Address& helper = helpers[(first + i) % helpers.size()]; helper != request.to)
        ranked.emplace(std::pair(helper != relay_to(request.to), relay_to(helper).has_value()),
                       helper);
    std::vector<Address> servers;
    for (const auto& [rank, helper] : ranked) servers.push_back(helper);
    return servers;
  });
}

void ServerPaths::begin_detour(const Address& to, const Address& relay) {
  if (relay_to(to) == relay) return;
  env_.log().info("the metadata server {} cannot be reached directly; requests go through {}",
                  to.to_string(), relay.to_string());
  Server& server = servers_.at(to);
  server.detour.reset();
  server.detour = RelayRoute{.relay = relay, .pinged = env_.now()};
}

void ServerPaths::end_detour(const Address& to) {
  Server& server = servers_.at(to);
  if (!server.detour) return;
  env_.log().info("requests to the metadata server {} go directly again", to.to_string());
  server.detour.reset();
  server.next_search = {};
}

// Pings the server directly, to stop relaying. Late answers do not count, or a bad link would flap.
void ServerPaths::try_direct_route(const Address& to) {
  RelayRoute& detour = *servers_.at(to).detour;
  if (detour.ping && (detour.ping->outcome() || env_.now() >= detour.ping->due())) {
    const auto& outcome = detour.ping->outcome();
    const bool quick = outcome && *outcome &&
                       detour.ping_ended - detour.pinged <=
                           rpc_.wait(detour.relay, {.limit = patience(), .round_trips = 2});
    detour.quick_pings = quick ? detour.quick_pings + 1 : 0;
    detour.ping.reset();
  }
  if (detour.quick_pings >= kQuickPingsToReturn) return end_detour(to);
  if (detour.ping || env_.now() < detour.pinged + kDirectPingEvery) return;
  detour.pinged = env_.now();
  auto ping = rpc_.start(to, rpc::Method::kFindLeader, Buffer(), kDirectPingLimit,
                         [this, &detour] { detour.ping_ended = env_.now(); });
  if (ping)
    detour.ping = *std::move(ping);
  else
    detour.quick_pings = 0;
}

}  // namespace dogfs::nodes
