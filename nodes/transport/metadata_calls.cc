#include "nodes/transport/metadata_calls.h"

#include <algorithm>
#include <set>

#include "core/base/outcome.h"
#include "core/env/nursery.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/overload.h"
#include "core/rpc/waits.h"
#include "core/trust/trust.h"
#include "nodes/transport/lost_group.h"
#include "nodes/transport/members/member_question.h"

namespace dogfs::nodes {
namespace {

// Redirects that are followed without trying another server in between: a server that was cut off
// may name a leader of long ago, and two of them may name each other.
constexpr int kRedirectsMax = 3;
constexpr int kNewWaysMax = 4;
// Other requests keep a link moving, too. They must not keep a hopeless search alive.
constexpr int kPostponementsMax = 6;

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
// Less than it takes to replace all members. It doubles while the servers refuse the caller's key.
constexpr Duration kAskMembersEvery = 2s;
constexpr Duration kAskMembersEveryMax = 10min;
// With a shorter round trip, requests queue because of the server and not because of the link.
constexpr Duration kDistantLeader = 10ms;
// A caller with at least this time limit waits for as long as promise P8 allows.
constexpr Duration kPromisedTimeMin = 8s;
constexpr int kPromisedRoundTrips = 16;

// The voters' round trips to each other are not known here. The farthest voter stands for them.
Duration farthest_round_trip(const rpc::Client& rpc, const std::vector<Address>& servers) {
  Duration farthest{};
  for (const Address& server : servers)
    farthest = std::max(farthest, rpc.estimate(server).round_trip_min);
  return farthest;
}

// The servers that are asked about a silent server. If no member answers, all members may have
// moved, and only a configured host name still leads to them.
std::vector<Address> helpers_among(const KnownMembers& members, const rpc::Client& rpc) {
  const bool hears_member = std::ranges::any_of(members.preferred(), [&](const Address& member) {
    return rpc.state(member) == rpc::PeerState::kAlive;
  });
  return hears_member ? members.preferred() : members.all();
}

bool blames_other_group(const Error& error, GroupId asked) {
  return reports_lost_group(error) && error.group != asked.value;
}

bool has_session_or_only_reads(rpc::Method method) {
  using enum rpc::Method;
  return method == kMetadataExecute || method == kMetadataQuery || method == kMetadataStaleQuery;
}

// Without a session, nothing can tell what has become of the earlier copy.
Error refused_after_doubt(const Error& refusal) {
  return {Code::kUnknown,
          fmt::format("an earlier attempt got no answer and may take effect, but now: {}",
                      refusal.message),
          ErrorReason::kRefusedAfterDoubt};
}

// A server that is shutting down answers kClosed, and another server takes over.
bool worth_another_try(const Error& error) {
  return outcome_of(error).remedy == Remedy::kRepeat || error.is(Code::kClosed);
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
  int postponements = 0;
  bool outlasted = false;  // a server has used up a whole attempt since the last pause
  Instant attempted{};     // when the last attempt began
  int new_ways = 0;        // leaders and relays that inquiries have named since the last pause
  int doubtful_attempts = 0;
  Duration attempt_limit_min{};
  bool refused = true;  // nothing but refused connections so far
  std::optional<Address> redirect;
  std::optional<Address> silent;  // did not answer last
  Error last{Code::kUnavailable, "no metadata server was asked"};
  // Later redirects, and the attempt that the deadline cuts short, must not hide this cause.
  std::optional<Error> missing_group = {};
  Instant missing_group_heard = {};
  KnownWorld::Asked world = {};  // when the last attempt began

  Instant end() const { return refused ? refused_deadline : deadline; }
  // A transaction between distant voters takes many round trips, and starts anew in each attempt.
  void allow_for(Duration round_trip) {
    const Duration promised = kPromisedTimeMin + kPromisedRoundTrips * round_trip;
    if (deadline - begun >= kPromisedTimeMin) deadline = std::max(deadline, begun + promised);
    attempt_limit_min = 2 * kPromisedRoundTrips * round_trip;
  }
  void postpone(Duration transit) {
    if (transit < kDistantLeader || ++postponements > kPostponementsMax) return;
    begun += transit;
    deadline += transit;
    refused_deadline += transit;
  }
};

MetadataCalls::MetadataCalls(Env& env, rpc::Client& rpc, MetadataCallOptions options)
    : env_(env),
      rpc_(rpc),
      options_(std::move(options)),
      members_(options_.members ? options_.members
                                : std::make_shared<KnownMembers>(options_.servers)),
      contact_(env, rpc, *members_),
      first_server_(env.random().below(members_->preferred().size())),
      ways_(
          env, rpc,
          [this] { return options_.relays ? options_.relays() : helpers_among(*members_, rpc_); },
          first_server_),
      world_(options_.world ? options_.world : std::make_shared<KnownWorld>()),
      watch_(world_, [this](WorldChange change) {
        if (change != WorldChange::kHistory) return;
        routes_ = {};
        silences_.clear();
      }) {}

Task<> MetadataCalls::run() {
  return nursery(env_, [this](Nursery& children) {
    children.spawn(follow_members());
    return rpc_.run();
  });
}

Task<> MetadataCalls::follow_members() {
  std::optional<Address> teller;
  for (Duration pause = kAskMembersEvery;;) {
    co_await env_.sleep(pause);
    if (!members_->in_use() || !co_await choose_cluster(options_.attempt_limit)) continue;
    contact_.collect();
    const auto told = co_await ask_for_members(leader() && !teller ? leader() : teller);
    teller = told ? std::optional(*told) : std::nullopt;
    const bool denied = !told && told.error().is(Code::kDenied);
    pause = denied ? std::min(2 * pause, kAskMembersEveryMax) : kAskMembersEvery;
  }
}

// Asks each server at most once, until the leader has answered. Returns the leader.
Task<Result<Address>> MetadataCalls::ask_for_members(std::optional<Address> first) {
  std::vector<Address> line = members_->all();
  std::ranges::reverse(line);
  if (first) line.push_back(*std::move(first));
  std::set<Address> asked;
  bool denied = true;
  while (!line.empty() && asked.size() <= members_->size() + kRedirectsMax) {
    const Address server = std::move(line.back());
    line.pop_back();
    if (!asked.insert(server).second) continue;
    const auto answer = co_await rpc_.call(server, rpc::Method::kFindLeader,
                                           member_question(*members_), waits::kOpinion);
    denied = denied && !answer && (answer.error().is(Code::kDenied) || rpc_.distrusts(server));
    if (!answer) continue;
    auto named = take_member_answer(rpc_, server, answer->message, *members_);
    if (named == server) co_return server;
    if (named) line.push_back(*std::move(named));
  }
  co_return fail(denied ? Code::kDenied : Code::kUnavailable, "no leader has listed the members");
}

Duration MetadataCalls::transit_time(GroupId group) const {
  const auto known = transit_.find(group);
  return known == transit_.end() ? Duration::zero() : known->second.total();
}

Task<Result<MetadataAnswer>> MetadataCalls::ask(rpc::Method method, Buffer message, Duration limit,
                                                GroupId group, std::function<bool()> outdated) {
  if (options_.stale && method == rpc::Method::kMetadataQuery)
    method = rpc::Method::kMetadataStaleQuery;
  const Instant deadline = env_.now() + limit;
  RetryBudget::Request budget(budgets_.try_emplace(group, env_).first->second, deadline);
  if (!budget.may_send_now() && !co_await budget.wait())
    co_return fail(rpc::overload_refusal().in(leader_in_words(group)));
  Search search{
      .group = group,
      .only_reads = method == rpc::Method::kMetadataQuery,
      .begun = env_.now(),
      .deadline = deadline,
      .refused_deadline = env_.now() + std::min(deadline - env_.now(), options_.refused_limit),
      .next_server = first_server_,
      .redirect = leader(group)};
  if (method == rpc::Method::kMetadataExecute && routes_.partitioned())
    search.allow_for(farthest_round_trip(rpc_, members_->preferred()));
  const uint64_t history = world_->history();
  const auto is_outdated = [&] {
    return (outdated && outdated()) || (world_->history() != history && !routes_.knows(group));
  };
  do {
    auto answer = co_await attempt(search, method, message);
    if (answer) budget.answered();
    if (answer) co_return answer;
    const bool final = !worth_another_try(answer.error());
    if (final && search.doubtful_attempts == 0) co_return answer;
    search.last = std::move(answer).error();
    if (final) search.missing_group.reset();
    // A full leader says nothing about the earlier attempts. With space it will.
    if (search.last.is(Code::kNoSpace)) {
      co_await pause(search);
      continue;
    }
    if (final && !has_session_or_only_reads(method))
      co_return fail(refused_after_doubt(search.last));
    if (final) co_return give_up(search, env_.now() - search.begun);
    if (rpc::is_overload(search.last)) {
      if (!co_await budget.back_off()) break;
      search.redirect = leader(group);
      continue;
    }
    note_failure(search);
    if (search.redirect || search.tried < members_->size()) continue;
    const Duration waited = env_.now() - search.begun;
    if (waited >= kLostGroupLimit && silent_for(group) >= limit) co_return give_up(search, waited);
    co_await pause(search);
  } while (env_.now() < search.end() && !is_outdated());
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
  members_->use_saved(rpc_.identity().cluster);  // a call to a chunk server may have settled it
  if (!contact_.is_needed()) co_return Result<void>();
  CO_TRY(first,
         co_await contact_.make(std::min(limit, options_.attempt_limit), transit_[kRootGroup]));
  if (first) leaders_.try_emplace(kRootGroup, *std::move(first));
  co_return Result<void>();
}

Task<Result<void>> MetadataCalls::make_contact(Search& search) {
  const Instant begun = env_.now();
  const Duration transit = transit_time(kRootGroup);
  const auto chosen = co_await choose_cluster(search.end() - begun);
  if (chosen && rpc_.identity().cluster) {
    search.postpone(env_.now() - begun);
    if (!search.redirect) search.redirect = leader();
    co_return chosen;
  }
  if (!chosen) {
    search.refused = false;
    search.tried = members_->size();
    search.postpone(transit_time(kRootGroup) - transit);
  }
  if (!chosen || env_.now() < search.end()) co_return chosen;
  // Failing look-ups have used the time up, and an attempt would begin another look-up.
  co_return fail(Code::kUnavailable, "{}",
                 rpc_.refusal(members_->preferred().front()).value_or("no server names a cluster"));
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
      of_group ? Error{code, {}, ErrorReason::kNoGroupLeader, search.group.value} : search.last;
  if (may_be_done)
    return fail(Code::kUnknown, cause, "sent, but no {} confirmed it within {} ms: {}", leader,
                to_ms(limit), search.last.message);
  if (rpc::is_overload(search.last)) return fail(search.last.in(leader).as(code));
  if (!search.refused || code == Code::kUnknown)
    return fail(code, cause, "no {} answered within {} ms: {}", leader, to_ms(limit),
                search.last.message);
  TRY_VOID(check_some_server_is_trusted());
  return fail(Code::kUnavailable, "no metadata server can be reached: {}", refusals());
}

std::string MetadataCalls::refusals() const {
  std::string reasons;
  for (const Address& server : members_->all())
    if (const auto reason = rpc_.refusal(server))
      reasons += fmt::format("{}{}", reasons.empty() ? "" : "; ", *reason);
  return reasons;
}

// A server that belongs to the cluster waits: the others may be blank, and about to join again.
// So does a client while any server is down: that one may prove who it is.
Result<void> MetadataCalls::check_some_server_is_trusted() const {
  const trust::Trust* const trust = env_.trust();
  const auto distrusted = [this](const Address& server) { return rpc_.distrusts(server); };
  if (trust != nullptr && !trust->is_server() &&
      std::ranges::all_of(members_->preferred(), distrusted))
    return fail(Code::kDenied, "no metadata server proves who it is: {}", refusals());
  return {};
}

Task<Result<MetadataAnswer>> MetadataCalls::attempt(Search& search, rpc::Method method,
                                                    Buffer message) {
  if (contact_.is_needed()) CO_TRY_VOID(co_await make_contact(search));
  const Address to = next_server(search);
  const Duration limit = limit_of_attempt(search, to);
  search.attempted = env_.now();
  search.world = world_->ask(search.group);
  auto outcome = co_await ways_.call({.to = to,
                                      .method = method,
                                      .message = std::move(message),
                                      .limit = limit,
                                      .group = search.group,
                                      .transit = &transit_[search.group]});
  search.postpone(outcome.transit);
  search.attempted += outcome.transit;
  const Result<rpc::Reply>& reply = outcome.reply;
  contact_.collect();
  proto::MetadataReply body;
  Result<void> parsed = reply ? rpc::parse(reply->message, body) : fail(reply.error());
  if (!parsed) {
    outcome.reply = fail(std::move(parsed).error());
    // The server was there and needed longer. Later requests get more time, too. A server whose
    // clock runs fast reports that before the limit has passed here.
    if (outcome.reply.error().is(Code::kUnknown) &&
        env_.now() >= search.attempted + limit * 3 / 4 &&
        rpc_.estimate(to).heard > search.attempted + limit / 2) {
      rpc_.note_answer_time(to, limit);
      search.outlasted = true;
      search.allow_for(farthest_round_trip(rpc_, members_->all()));
    }
    // The refusal of a query for want of a right comes as an answer.
    if (search.only_reads && outcome.reply.error().is(Code::kDenied))
      world_->hear_refusal(search.world);
    co_return fail(co_await after_failure(search, to, std::move(outcome)));
  }
  co_return take_reply(search, method, to, body);
}

Result<MetadataAnswer> MetadataCalls::take_reply(Search& search, rpc::Method method,
                                                 const Address& from, proto::MetadataReply& body) {
  const Incarnation incarnation(static_cast<uint16_t>(body.incarnation()));
  search.refused = false;
  if (body.has_redirect()) {
    world_->hear_of(incarnation);
    forget_leader(search.group, from);
    redirected(search, from, body.redirect().address());
    return fail(Code::kNotLeader, "{} is not the leader{}", from.to_string(),
                body.redirect().address().empty() ? " and knows of none" : "");
  }
  note_answer(search, from);
  if (method != rpc::Method::kMetadataStaleQuery &&
      !world_->hear(search.world, {search.group, incarnation, body.rights(), LogIndex(body.index()),
                                   search.only_reads})) {
    ++search.doubtful_attempts;
    search.redirect = from;
    return fail(Code::kUnknown, "the answer of {} is from before a recovery or a change of rights",
                from.to_string());
  }
  if (body.avoid_inline()) inline_avoided_until_ = env_.now() + kAvoidInlineFor;
  for (const uint32_t group : body.groups()) routes_.learn(GroupId(group));
  // After a change of the history, the next request gets the whole list of groups.
  if (search.world.history == world_->history())
    routes_.answered(search.group, metadata::index_at(LogIndex(body.index())));
  return MetadataAnswer{.index = LogIndex(body.index()),
                        .body = Buffer::take(std::move(*body.mutable_body())),
                        .doubtful_attempts = search.doubtful_attempts};
}

// Decides where the search goes on.
Task<Error> MetadataCalls::after_failure(Search& search, Address to, ServerPaths::Outcome outcome) {
  const auto& [reply, next, relayed, transit] = outcome;
  const Error& error = reply.error();
  if (error.is(Code::kUnknown)) ++search.doubtful_attempts;
  search.refused = search.refused && rpc_.refusal(to) && !next && !relayed;
  if (next) {
    // A shared inquiry answers at once, and its findings may be outdated and lead in a circle.
    if (++search.new_ways > kNewWaysMax) co_await pause(search);
    search.redirect = leaders_.insert_or_assign(search.group, *next).first->second;
    if (*next != to) search.silent = to;
    co_return error;
  }
  // The server is there, and still leads if it did before.
  if (rpc::is_overload(error)) {
    silences_.erase(search.group);
    co_return error;
  }
  // This is the leader, and it lacks another group. The other requests for its group must not
  // search anew, among servers that may be dead.
  if (blames_other_group(error, search.group)) {
    search.redirect = leaders_.insert_or_assign(search.group, to).first->second;
    co_await pause(search);
    co_return error;
  }
  // A refusal of the request's content is an answer. The next request must not search anew.
  if (error.is(Code::kNotFound) || error.is(Code::kExists) || error.is(Code::kPrecondition) ||
      error.is(Code::kInvalid)) {
    leaders_.insert_or_assign(search.group, to);
    co_return error;
  }
  forget_leader(search.group, to);
  search.silent = to;
  first_server_ = search.next_server % members_->preferred().size();  // not this one again
  if (error.is(Code::kUnsupported)) {
    if (!relayed && co_await is_stranger(to, limit_of_attempt(search, to)))
      co_return fail(knows_only_strangers() ? Code::kUnsupported : Code::kUnavailable,
                     "{} is not a metadata server", to.to_string())
          .error();
    // All releases refuse a later request in these words, which name no next step.
    if (error.message.ends_with("that this build does not know"))
      co_return fail(error.code, "{}: {}; that server is older than this program, so upgrade it",
                     to.to_string(), error.message)
          .error();
    co_return error.in(to.to_string());
  }
  co_return error;
}

// A repetition leaves time for another, because the answer may have been lost and not late.
Duration MetadataCalls::limit_of_attempt(const Search& search, const Address& server) const {
  const Duration left = search.deadline - env_.now();
  const Duration stretched = std::min({2 * rpc_.estimate(server).slow_answer, waits::kOperation,
                                       search.doubtful_attempts > 0 ? left / 2 : left});
  return std::min(std::max({options_.attempt_limit, search.attempt_limit_min, stretched}), left);
}

void MetadataCalls::note_answer(const Search& search, const Address& server) {
  leaders_.insert_or_assign(search.group, server);
  silences_.erase(search.group);
  members_->note_use();
  rpc_.note_answer_time(server, env_.now() - search.attempted);
  const Duration round_trip = rpc_.estimate(server).round_trip;
  if (round_trip >= kDistantLeader) transit_[search.group].add(env_.now() - round_trip, env_.now());
}

// A metadata server that only lacks the request, or refuses what it asks for, tells its status.
Task<bool> MetadataCalls::is_stranger(Address server, Duration limit) {
  if (std::ranges::count(members_->all(), server) == 0) co_return false;
  const auto status = co_await rpc_.call(server, rpc::Method::kMetadataStatus, Buffer(), limit);
  if (status || !status.error().is(Code::kUnsupported)) co_return false;
  if (std::ranges::count(strangers_, server) > 0) co_return true;
  strangers_.push_back(server);
  if (options_.stranger) options_.stranger(server);
  co_return true;
}

bool MetadataCalls::is_known_stranger(const Address& server) const {
  return std::ranges::count(strangers_, server) > 0 &&
         std::ranges::count(members_->learned(), server) == 0;
}

bool MetadataCalls::knows_only_strangers() const {
  return std::ranges::all_of(members_->all(),
                             [this](const Address& server) { return is_known_stranger(server); });
}

Address MetadataCalls::next_server(Search& search) const {
  if (search.redirect) return *std::exchange(search.redirect, std::nullopt);
  search.redirects = 0;
  members_->use_saved(rpc_.identity().cluster);
  const std::vector<Address>& preferred = members_->preferred();
  for (;;) {
    const size_t turn = search.tried++ % members_->size();
    const Address& next = turn < preferred.size()
                              ? preferred[search.next_server++ % preferred.size()]
                              : members_->others()[turn - preferred.size()];
    if (!is_known_stranger(next) || knows_only_strangers()) return next;
  }
}

void MetadataCalls::redirected(Search& search, const Address& from, std::string_view address) {
  auto to = Address::parse(address);
  // Whoever did not answer just now is not asked again on hearsay alone.
  if (!to || *to == search.silent || ++search.redirects > kRedirectsMax) return;
  search.redirect = std::move(*to);
  search.postpone(rpc_.estimate(from).round_trip);
}

Task<> MetadataCalls::pause(Search& search) {
  const Duration waited = env_.now() - search.begun;
  const Duration most = std::clamp(waited / kPauseShare, kPauseMin, kPauseMax);
  const auto half = static_cast<uint64_t>(most.count()) / 2;
  const Instant until = env_.now() + Duration(env_.random().between(half, 2 * half));
  if (!std::exchange(search.outlasted, false))
    co_await env_.sleep_until(std::min(until, search.end()));
  search.tried = 0;
  search.new_ways = 0;
  search.silent.reset();
}

}  // namespace dogfs::nodes
