#include "nodes/transport/members/first_contact.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/ranges.h>

#include "core/env/event.h"
#include "core/rpc/waits.h"
#include "nodes/transport/cluster_vote.h"
#include "nodes/transport/members/member_question.h"

namespace dogfs::nodes {

struct FirstContact::Count {
  ClusterVotes votes;
  std::map<ClusterId, Address> leaders;
  bool found_server = false;       // some server answered, even if blank or distrusted
  Instant moved = Instant::min();  // the last step of the connections that are still being made
  Duration round_trip{};           // the longest round trip to any server
};

bool FirstContact::is_needed() const {
  return !rpc_.identity().cluster && (known_.size() > 1 || !known_.saved().servers.empty());
}

// Tries the saved servers only if no preferred server answers. One that refuses the key may belong
// to a new cluster at an old address, and the caller must not be led to the old cluster.
Task<Result<std::optional<Address>>> FirstContact::make(Duration limit, TransitTime& transit) {
  rpc_.defer_cluster();
  std::vector<Address> servers = known_.preferred();
  Count found = co_await poll(servers, limit, transit);
  const size_t preferred = servers.size();
  for (const auto* further : {&known_.others(), &known_.saved().servers})
    for (const Address& server : *further)
      if (std::ranges::count(servers, server) == 0) servers.push_back(server);
  if (!found.found_server && servers.size() > preferred)
    found = co_await poll(servers, limit, transit);
  if (found.votes.silent && found.votes.most() == 0) {
    std::vector<std::string> reasons;
    reasons.reserve(servers.size());
    for (const Address& server : servers) {
      const char* const state = rpc_.is_connected(server) ? " belongs to none yet"
                                : env_.network().knows(server.host)
                                    ? " is silent"
                                    : " waits for the look-up of its name";
      reasons.push_back(rpc_.refusal(server).value_or(server.to_string() + state));
    }
    co_return fail(Code::kUnavailable,
                   "no metadata server names its cluster: {}; check these servers and the network",
                   fmt::join(reasons, "; "));
  }
  CO_TRY(cluster, found.votes.winner(limit));
  rpc_.keep_to(cluster);
  if (!cluster || cluster != rpc_.identity().cluster) co_return std::nullopt;
  known_.use_saved(cluster);
  known_.note_use();
  if (found.leaders.contains(cluster)) co_return found.leaders.at(cluster);
  const std::vector<Address>& voters = found.votes.by_cluster.at(cluster);
  co_return voters[env_.random().below(voters.size())];
}

void FirstContact::greet(const Address& server) {
  const auto asked = questions_.find(server);
  if (asked != questions_.end() && (!asked->second->outcome() || rpc_.is_connected(server))) return;
  auto call = rpc_.start(server, rpc::Method::kFindLeader, member_question(known_), waits::kAnswer,
                         [this] { rpc_.connected().notify(); });
  if (call) questions_[server] = *std::move(call);
}

FirstContact::Count FirstContact::count(const std::vector<Address>& servers) const {
  Count found;
  for (const Address& server : servers) {
    const auto peer = rpc_.is_connected(server) ? rpc_.peer(server) : std::nullopt;
    found.found_server = found.found_server || peer || rpc_.distrusts(server);
    if (peer && peer->identity.cluster) {
      found.votes.by_cluster[peer->identity.cluster].push_back(server);
      if (peer->identity.leads) found.leaders.emplace(peer->identity.cluster, server);
    }
    found.round_trip = std::max(found.round_trip, rpc_.estimate(server).round_trip);
    const auto asked = questions_.find(server);
    if (peer || asked == questions_.end()) continue;
    const bool connecting = !asked->second->outcome();
    if (connecting) found.moved = std::max(found.moved, asked->second->moved());
    found.votes.silent = found.votes.silent || connecting || !rpc_.refusal(server);
  }
  return found;
}

Task<FirstContact::Count> FirstContact::poll(std::vector<Address> servers, Duration limit,
                                             TransitTime& transit) {
  const Instant begun = env_.now();
  for (const Address& server : servers) greet(server);
  for (Instant enough = kNever;;) {
    Count found = count(servers);
    if (found.moved == Instant::min()) co_return found;
    transit.add(begun, found.moved);
    const Instant now = env_.now();
    // Once the cluster is known, wait for the leader's handshake only as long as a redirect takes.
    if (2 * found.votes.most() > servers.size() || found.leaders.contains(known_.saved().cluster))
      enough = std::min(enough, found.leaders.empty() ? now + found.round_trip : now);
    else if (found.votes.most() > 0)
      enough = std::min(enough, now + ClusterVotes::extra_vote_wait(found.round_trip));
    Duration patience = limit;
    for (const Address& server : servers)
      patience = std::max(patience, rpc_.wait(server, {.limit = limit}));
    const Instant end = std::min(enough, std::max(begun, found.moved) + patience);
    if (now >= end) co_return found;
    co_await rpc_.connected().wait_until(std::min(end, now + waits::kGlance));
  }
}

void FirstContact::collect() {
  if (!rpc_.identity().cluster) return;
  std::erase_if(questions_, [this](const auto& question) {
    const auto& answer = question.second->outcome();
    if (answer && *answer) take_member_answer(rpc_, question.first, (*answer)->message, known_);
    return answer.has_value();
  });
}

}  // namespace dogfs::nodes
