#include "nodes/transport/metadata_calls.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/mutation.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/overload.h"
#include "core/rpc/waits.h"
#include "core/trust/trust.h"
#include "nodes/transport/cluster_vote.h"
#include "nodes/transport/lost_group.h"

namespace dogfs::nodes {
namespace {

// Redirects that are followed without trying another server in between: a server that was cut off
// may name a leader of long ago, and two of them may name each other.
constexpr int kRedirectsMax = 3;
constexpr int kNewWaysMax = 4;

// When all servers were tried in vain, with jitter.
constexpr Duration kPauseMin = 20ms;
constexpr Duration kPauseMax = 1s;
// It takes up to so great a part of the time waited so far: the search slows down as fast as
// any doubling would, and finds a new leader at most that much later than it could.
constexpr int kPauseShare = 4;
// Longer than an attempt and a pause. A failure that is older says nothing about a group any more.
constexpr Duration kFailureCountsFor = 4s;
// A request for a lost group ends after the first round of the servers that ends later than this.
constexpr Duration kLostGroupLimit = waits::kGlance;
constexpr Duration kAvoidInlineFor = 60s;

bool blames_other_group(const Error& error, GroupId asked) {
  return blames_group(error) && error.group != asked.value;
}

bool worth_another_try(Code code) {
  return code == Code::kUnavailable || code == Code::kUnknown || code == Code::kNotLeader ||
         code == Code::kDeadline || code == Code::kClosed;
}

}  // namespace

// The search for an answer to one request.
struct MetadataCalls::Search {
  GroupId group;
  bool only_reads = false;
  Instant begun;
  Instant deadline;
  Instant refused_deadline;
  size_t next_server = 0;
  size_t tried = 0;  // servers, since the last pause
  int redirects = 0;
  int new_ways = 0;  // leaders and relays that inquiries have named since the last pause
  int doubtful_attempts = 0;
  bool refused = true;  // nothing but refused connections so far
  std::optional<Address> redirect;
  std::optional<Address> silent;  // did not answer last
  Error last{Code::kUnavailable, "no metadata server was asked"};
  // Later redirects, and the attempt that the deadline cuts short, must not hide this cause.
  std::optional<Error> missing_group = {};
  Instant missing_group_heard = {};

  Instant end() const { return refused ? refused_deadline : deadline; }
};

MetadataCalls::MetadataCalls(Env& env, rpc::Client& rpc, MetadataCallOptions options)
    : env_(env),
      rpc_(rpc),
      options_(std::move(options)),
      first_server_(env.random().below(std::max<size_t>(options_.servers.size(), 1))),
      ways_(
          env, rpc, [this] { return options_.relays ? options_.relays() : options_.servers; },
          first_server_) {
  CHECK(!options_.servers.empty());
}

Task<Result<MetadataAnswer>> MetadataCalls::ask(rpc::Method method, Buffer message, Duration limit,
                                                GroupId group, std::function<bool()> outdated) {
  if (options_.stale && method == rpc::Method::kMetadataQuery)
    method = rpc::Method::kMetadataStaleQuery;
  const Instant deadline = env_.now() + limit;
  RetryBudget::Request budget(budgets_.try_emplace(group, env_).first->second, deadline);
  if (!budget.has_place() && !co_await budget.wait())
    co_return fail(rpc::overload_refusal().in(leader_in_words(group)));
  Search search{
      .group = group,
      .only_reads = method == rpc::Method::kMetadataQuery,
      .begun = env_.now(),
      .deadline = deadline,
      .refused_deadline = env_.now() + std::min(deadline - env_.now(), options_.refused_limit),
      .next_server = first_server_,
      .redirect = leader(group)};
  do {
    auto answer = co_await attempt(search, method, message);
    if (answer) budget.answered();
    if (answer) co_return answer;
    const bool final = !worth_another_try(answer.error().code);
    if (final && search.doubtful_attempts == 0) co_return answer;
    search.last = std::move(answer).error();
    if (final) search.missing_group.reset();
    if (final) break;
    if (rpc::is_overload(search.last)) {
      if (!co_await budget.back_off()) break;
      search.redirect = leader(group);
      continue;
    }
    note_failure(search);
    if (search.redirect || search.tried < options_.servers.size()) continue;
    const Duration waited = env_.now() - search.begun;
    if (waited >= kLostGroupLimit && silent_for(group) >= limit) co_return give_up(search, waited);
    co_await pause(search);
  } while (env_.now() < search.end() && !(outdated && outdated()));
  co_return give_up(search, limit);
}

void MetadataCalls::note_failure(Search& search) {
  const Instant now = env_.now();
  if (blames_other_group(search.last, search.group)) {
    search.missing_group = search.last;
    search.missing_group_heard = now;
    silences_.erase(search.group);
    return;
  }
  // A leader that is about to lose its own quorum may have blamed a sound group.
  if (now - search.missing_group_heard > kFailureCountsFor) search.missing_group.reset();
  if (!routes_.partitioned()) return;
  Silence& silence = silences_.try_emplace(search.group, Silence{now, now}).first->second;
  if (now - silence.last_failure > kFailureCountsFor) silence.since = now;
  silence.last_failure = now;
}

Duration MetadataCalls::silent_for(GroupId group) const {
  const auto known = silences_.find(group);
  if (known == silences_.end()) return Duration::zero();
  return known->second.last_failure - known->second.since;
}

std::string MetadataCalls::leader_in_words(GroupId group) const {
  if (group == kRootGroup && !routes_.partitioned()) return "metadata leader";
  return fmt::format("leader of metadata group {}", group);
}

std::optional<Address> MetadataCalls::leader(GroupId group) const {
  const auto known = leaders_.find(group);
  return known == leaders_.end() ? std::nullopt : std::optional(known->second);
}

void MetadataCalls::forget_leader(GroupId group, const Address& server) {
  if (leader(group) == server) leaders_.erase(group);
}

Task<Result<void>> MetadataCalls::choose_cluster(Duration limit) {
  if (rpc_.identity().cluster || options_.servers.size() < 2) co_return Result<void>();
  CO_TRY(cluster,
         co_await cluster_of_most(env_, options_.servers, std::min(limit, options_.attempt_limit)));
  rpc_.keep_to(cluster);
  co_return Result<void>();
}

std::unexpected<Error> MetadataCalls::give_up(const Search& search, Duration limit) const {
  const Code code = search.doubtful_attempts > 0 ? Code::kUnknown : Code::kUnavailable;
  const bool may_be_done = code == Code::kUnknown && !search.only_reads;
  if (search.missing_group)
    return fail(code, *search.missing_group, "{}{}", may_be_done ? "sent, but not confirmed: " : "",
                search.missing_group->message);
  const std::string leader = leader_in_words(search.group);
  const bool of_group = search.group != kRootGroup || routes_.partitioned();
  const Error cause =
      of_group ? Error{code, {}, Reason::kNoGroupLeader, search.group.value} : search.last;
  if (may_be_done)
    return fail(Code::kUnknown, cause, "sent, but no {} confirmed it within {} ms: {}", leader,
                to_ms(limit), search.last.message);
  if (rpc::is_overload(search.last)) return fail(search.last.in(leader).as(code));
  if (!search.refused || code == Code::kUnknown)
    return fail(code, cause, "no {} answered within {} ms: {}", leader, to_ms(limit),
                search.last.message);
  std::string reasons;
  for (const Address& server : options_.servers)
    if (const auto reason = rpc_.refusal(server))
      reasons += fmt::format("{}{}", reasons.empty() ? "" : "; ", *reason);
  // A server that belongs to the cluster waits: the others may be blank, and about to join again.
  // So does a client while any server is down: that one may prove who it is.
  const trust::Trust* const trust = env_.trust();
  const auto distrusted = [this](const Address& server) { return rpc_.distrusts(server); };
  if (trust != nullptr && !trust->is_server() && std::ranges::all_of(options_.servers, distrusted))
    return fail(Code::kDenied, "no metadata server proves who it is: {}", reasons);
  return fail(Code::kUnavailable, "no metadata server can be reached: {}", reasons);
}

Task<Result<MetadataAnswer>> MetadataCalls::attempt(Search& search, rpc::Method method,
                                                    Buffer message) {
  if (auto chosen = co_await choose_cluster(search.end() - env_.now()); !chosen) {
    search.refused = false;
    co_return fail(std::move(chosen).error());
  }
  const Address to = next_server(search);
  const Duration limit = std::min(options_.attempt_limit, search.deadline - env_.now());
  auto [reply, next, relayed] = co_await ways_.call({.to = to,
                                                     .method = method,
                                                     .message = std::move(message),
                                                     .limit = limit,
                                                     .group = search.group});
  proto::MetadataReply body;
  Result<void> parsed = reply ? rpc::parse(reply->message, body) : fail(reply.error());
  if (!parsed) {
    // Planted bug M34: whoever was the leader once is asked again and again.
    if (MUTANT("M34") && leader(search.group) == to) {
      search.redirect = to;
      co_await pause(search);
      co_return fail(std::move(parsed).error());
    }
    if (parsed.error().is(Code::kUnknown)) ++search.doubtful_attempts;
    search.refused = search.refused && rpc_.refusal(to) && !next && !relayed;
    if (next) {
      // A shared inquiry answers at once, and its findings may be outdated and lead in a circle.
      if (++search.new_ways > kNewWaysMax) co_await pause(search);
      search.redirect = leaders_.insert_or_assign(search.group, *next).first->second;
      if (*next != to) search.silent = to;
      co_return fail(std::move(parsed).error());
    }
    // The server is there, and still leads if it did before.
    if (rpc::is_overload(parsed.error())) {
      silences_.erase(search.group);
      co_return fail(std::move(parsed).error());
    }
    // This is the leader, and it lacks another group. The other requests for its group must not
    // search anew, among servers that may be dead.
    if (blames_other_group(parsed.error(), search.group)) {
      search.redirect = leaders_.insert_or_assign(search.group, to).first->second;
      co_await pause(search);
      co_return fail(std::move(parsed).error());
    }
    forget_leader(search.group, to);
    search.silent = to;
    first_server_ = search.next_server % options_.servers.size();  // not this one again
    if (parsed.error().is(Code::kUnsupported)) {
      if (!relayed && co_await is_stranger(to, limit))
        co_return fail(knows_only_strangers() ? Code::kUnsupported : Code::kUnavailable,
                       "{} is not a metadata server", to.to_string());
      co_return fail(parsed.error().in(to.to_string()));
    }
    co_return fail(std::move(parsed).error());
  }
  search.refused = false;
  if (body.has_redirect()) {
    forget_leader(search.group, to);
    redirected(search, body.redirect().address());
    co_return fail(Code::kNotLeader, "{} is not the leader{}", to.to_string(),
                   body.redirect().address().empty() ? " and knows of none" : "");
  }
  leaders_.insert_or_assign(search.group, to);
  silences_.erase(search.group);
  if (body.avoid_inline()) inline_avoided_until_ = env_.now() + kAvoidInlineFor;
  for (const uint32_t group : body.groups()) routes_.learn(GroupId(group));
  routes_.answered(search.group, metadata::index_at(LogIndex(body.index())));
  co_return MetadataAnswer{.index = LogIndex(body.index()),
                           .body = Buffer::take(std::move(*body.mutable_body())),
                           .doubtful_attempts = search.doubtful_attempts};
}

// A metadata server that only lacks the request, or refuses what it asks for, tells its status.
Task<bool> MetadataCalls::is_stranger(Address server, Duration limit) {
  if (std::ranges::count(options_.servers, server) == 0) co_return false;
  const auto status = co_await rpc_.call(server, rpc::Method::kMetadataStatus, Buffer(), limit);
  if (status || !status.error().is(Code::kUnsupported)) co_return false;
  if (is_known_stranger(server)) co_return true;
  strangers_.push_back(server);
  if (options_.stranger) options_.stranger(server);
  co_return true;
}

bool MetadataCalls::is_known_stranger(const Address& server) const {
  return std::ranges::count(strangers_, server) > 0;
}

bool MetadataCalls::knows_only_strangers() const {
  return std::ranges::all_of(options_.servers,
                             [this](const Address& server) { return is_known_stranger(server); });
}

Address MetadataCalls::next_server(Search& search) const {
  if (search.redirect) return *std::exchange(search.redirect, std::nullopt);
  search.redirects = 0;
  ++search.tried;
  const auto next = [&] { return options_.servers[search.next_server % options_.servers.size()]; };
  for (; is_known_stranger(next()) && !knows_only_strangers(); ++search.next_server) ++search.tried;
  return options_.servers[search.next_server++ % options_.servers.size()];
}

void MetadataCalls::redirected(Search& search, std::string_view address) {
  auto to = Address::parse(address);
  // Whoever did not answer just now is not asked again on hearsay alone.
  if (!to || *to == search.silent || ++search.redirects > kRedirectsMax) return;
  search.redirect = std::move(*to);
}

Task<> MetadataCalls::pause(Search& search) {
  const Duration waited = env_.now() - search.begun;
  const Duration most = std::clamp(waited / kPauseShare, kPauseMin, kPauseMax);
  const auto half = static_cast<uint64_t>(most.count()) / 2;
  const Instant until = env_.now() + Duration(env_.random().between(half, 2 * half));
  co_await env_.sleep_until(std::min(until, search.end()));
  search.tried = 0;
  search.new_ways = 0;
  search.silent.reset();
}

}  // namespace dogfs::nodes
