#include "nodes/transport/session.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/waits.h"
#include "nodes/transport/held_work.h"
#include "nodes/transport/long_polls.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/routed_request.h"

namespace dogfs::nodes {
namespace {

// A request fails if its group has refused it for an expired session more often than this.
constexpr int kTriesInGroup = 8;
// A group refuses a session's first request if any session has expired since the request was sent,
// and a leader may end hundreds in a row. A request that claims to have seen this index opens the
// session regardless. Only a harmless request may do so, since a late copy is executed again.
constexpr LogIndex kAfterAllExpiries(UINT64_MAX - 1);

// Sends the request's numbers again, with an operation that needs no right and no space, and that
// never succeeds. So this works at every cluster version.
Task<Result<MetadataAnswer>> ask_for_outcome(MetadataCalls& calls,
                                             std::optional<metadata::Asker> asker, SentRequest sent,
                                             Duration limit) {
  metadata::Command command{.client = sent.client,
                            .request = sent.request,
                            .acknowledged_below = sent.acknowledged_below,
                            .wall = {},
                            .operation = metadata::RenewLease{},
                            .asker = std::move(asker)};
  if (sent.is_routed) command.route = metadata::Route{sent.group, sent.seen};
  auto answer = co_await calls.ask(rpc::Method::kMetadataExecute,
                                   Buffer::take(proto::encode_command(command)), limit, sent.group);
  if (!answer) {
    // An import may have replaced the cluster by one that lacks the group.
    const bool is_final = answer.error().is(Code::kDenied) ||
                          std::ranges::count(calls.routes().groups(), sent.group) == 0;
    co_return fail(answer.error().as(is_final ? Code::kUnknown : Code::kUnavailable));
  }
  if (sent.seen != kAfterAllExpiries && metadata::index_at(answer->index) < sent.seen)
    co_return fail(Code::kUnknown, "metadata group {} has lost entries since request {} was sent",
                   sent.group, sent.request);
  co_return answer;
}

std::unexpected<Error> no_room_error(const MetadataCalls& calls, GroupId group, bool is_routed,
                                     Duration limit) {
  Error cause{Code::kUnavailable, {}};
  if (is_routed) cause = {Code::kUnavailable, {}, ErrorReason::kNoGroupLeader, group.value};
  return fail(Code::kUnavailable, cause,
              "no {} answered the earlier requests of this client within {} ms; see: dogfs status",
              calls.leader_in_words(group), to_ms(limit));
}

}  // namespace

bool Session::Registered::has_room(const Lane& lane) const {
  return lane.window.size() < limits::kClientRequestsMax;
}

RequestId Session::Registered::mark(const Lane& lane) const { return lane.window.oldest(); }

// A change under way: its number, until its outcome is known or given up. What was given up counts
// as answered, so a copy that is still on its way will not be applied after a later request.
class Session::Request {
 public:
  Request(const Session& session, std::shared_ptr<Registered> registered, Lane& lane)
      : asker_(session.asker_), registered_(std::move(registered)), lane_(lane) {
    registered_->last_request = registered_->last_request.next();
    number_ = registered_->last_request;
    lane_.window.begin(number_);
    if (session.sent_) session.sent_(registered_->client, number_);
  }
  ~Request() {
    lane_.window.end(number_, settled_);
    lane_.room.notify();
  }
  Request(const Request&) = delete;
  Request& operator=(const Request&) = delete;

  std::string encode(metadata::Operation operation, std::optional<metadata::Route> route,
                     Incarnation incarnation) const {
    if (route) route->unsettled = lane_.window.unsettled();
    const metadata::Command command{.client = registered_->client,
                                    .request = number_,
                                    .acknowledged_below = registered_->mark(lane_),
                                    .wall = {},
                                    .operation = std::move(operation),
                                    .asker = asker_,
                                    .route = std::move(route),
                                    .incarnation = incarnation};
    return proto::encode_command(command);
  }

  SentRequest numbers(const std::optional<metadata::Route>& route) const {
    return {.client = registered_->client,
            .request = number_,
            .acknowledged_below = registered_->mark(lane_),
            .is_routed = route.has_value(),
            .group = route ? route->group : kRootGroup,
            .seen = route ? route->seen : LogIndex()};
  }

  void ended(const Result<MetadataAnswer>& answer) {
    settled_ = answer ? answer->doubtful_attempts == 0 : !may_be_applied(answer.error());
  }

 private:
  const std::optional<metadata::Asker> asker_;
  const std::shared_ptr<Registered> registered_;
  Lane& lane_;  // of `registered_`
  RequestId number_;
  bool settled_ = false;
};

Session::Session(Env& env, MetadataCalls& calls, Duration limit,
                 std::optional<metadata::Asker> asker)
    : env_(env),
      calls_(calls),
      limit_(limit),
      asker_(std::move(asker)),
      shared_(std::make_shared<Shared>(env)) {}

Session::Session(const Session& other, RequestSent sent)
    : Session(other, std::move(sent), other.asker_, other.limit_) {}

Session Session::for_nobody(const Session& other) { return for_nobody(other, other.limit_); }

Session Session::for_nobody(const Session& other, Duration limit) {
  return Session(other, {}, std::nullopt, limit);
}

Session::Session(const Session& other, RequestSent sent, std::optional<metadata::Asker> asker,
                 Duration limit)
    : env_(other.env_),
      calls_(other.calls_),
      limit_(limit),
      asker_(std::move(asker)),
      shared_(other.shared_),
      sent_(std::move(sent)),
      snapshot_(other.snapshot_),
      history_(other.history_) {}

void Session::stay_in_present_history() { history_ = calls_.world()->history(); }

Task<Result<void>> Session::open(Duration limit) {
  struct Leave {
    Shared& shared;
    ~Leave() {
      shared.opening = false;
      shared.changed.notify();
    }
  } leave{*shared_};
  shared_->opening = true;
  // Sent twice it opens two sessions, of which the unused one expires.
  const metadata::Command command{.client = {},
                                  .request = {},
                                  .acknowledged_below = {},
                                  .wall = {},
                                  .operation = metadata::RegisterClient{},
                                  .asker = {}};
  auto answer = co_await calls_.ask(rpc::Method::kMetadataExecute,
                                    Buffer::take(proto::encode_command(command)), limit);
  if (!answer && may_be_applied(answer.error()))
    co_return fail(without_doubt(answer.error()).in("no session"));
  if (!answer) co_return fail(std::move(answer).error());
  CO_TRY(response, proto::decode_response(answer->body.text()));
  if (!response) co_return fail(std::move(response).error());
  const auto* opened = std::get_if<metadata::ClientRegistered>(&*response);
  if (opened == nullptr)
    co_return fail(Code::kCorrupt,
                   "the metadata server sent an answer that does not fit the request");
  shared_->registered = std::make_shared<Registered>();
  shared_->registered->client = opened->client;
  shared_->registered->inline_bytes = opened->inline_bytes;
  shared_->registered->opened.note(env_);
  co_return Result<void>();
}

Task<Result<std::shared_ptr<Session::Registered>>> Session::registered(RoutedRequest& way) {
  for (const Instant begun = env_.now(); shared_->opening;) {
    if (!co_await way.wait(shared_->changed))
      co_return fail(Code::kUnavailable, "no session: no {} answered within {} ms",
                     calls_.leader_in_words(kRootGroup), to_ms(limit_));
    // Otherwise the waiting requests would sit through a failing look-up one after the other.
    if (shared_->failure && env_.now() >= begun + limit_) co_return fail(*shared_->failure);
  }
  if (!shared_->registered) {
    const auto opened = co_await open(way.left());
    shared_->failure = opened ? std::nullopt : std::optional(opened.error());
    CO_TRY_VOID(opened);
  }
  co_return shared_->registered;
}

Task<Result<uint32_t>> Session::inline_bytes() {
  RoutedRequest way(calls_, limit_);
  CO_TRY(registered, co_await this->registered(way));
  co_return calls_.avoids_inline() ? 0 : registered->inline_bytes;
}

void Session::note(LogIndex answered_at) {
  last_position_ = answered_at;
  ++answers_;
}

// A request is sent to one group until that group answers. Only then may another be asked, with a
// new number: the first group remembers its referral, and will never execute the request.
Task<Result<Session::At<metadata::Reply>>> Session::execute(metadata::Operation operation) {
  if (snapshot_ != 0)
    co_return fail(Code::kDenied, "a snapshot is read-only; restore its files to change them");
  RoutedRequest way(calls_, limit_);
  const auto is_idle = [this](LastUse use) { return use.is_older_than(calls_.idle_max(), env_); };
  bool has_settled = false;
  bool must_open = false;
  for (int expiries = 0;;) {
    if (way.is_from_other_history()) expiries = 0;  // the tries were counted for other groups
    CO_TRY(registered, co_await this->registered(way));
    auto route = way.route(operation);
    if (route && !route->seen) {
      const auto greeted = co_await way.greet();
      if (way.is_from_other_history()) continue;
      CO_TRY_VOID(greeted);
      route = way.route(operation);
    }
    const KnownWorld& world = *calls_.world();
    if (history_ && *history_ != world.history()) co_return other_history();
    Lane& lane = registered->lanes.try_emplace(way.group(), env_).first->second;
    if (!registered->has_room(lane)) {
      if (co_await way.wait(lane.room)) continue;
      co_return no_room_error(calls_, way.group(), route.has_value(), limit_);
    }
    if (must_open && route) route->seen = kAfterAllExpiries;
    if (std::exchange(must_open, false) || (is_idle(lane.used) && is_idle(registered->opened))) {
      CO_TRY_VOID(co_await try_idle(registered, lane, route, way));
      continue;
    }
    Request request(*this, registered, lane);
    if (watcher_) watcher_(request.numbers(route));
    const Incarnation incarnation = history_ ? world.incarnation(way.group()) : Incarnation();
    auto answer = co_await way.ask(rpc::Method::kMetadataExecute,
                                   request.encode(operation, route, incarnation));
    request.ended(answer);
    bool begins_anew =
        !answer && is_transient_refusal(answer.error()) && way.is_from_other_history();
    // A refusal that does not come from the log leaves earlier attempts in doubt. The log can tell.
    if (!answer && may_be_applied(answer.error()) && way.has_time() &&
        !way.is_from_other_history() && !std::exchange(has_settled, true)) {
      auto stored = co_await ask_for_outcome(calls_, asker_, request.numbers(route), way.left());
      const auto outcome = stored && !way.is_from_other_history()
                               ? proto::decode_response(stored->body.text())
                               : fail(answer.error());
      if (outcome && *outcome) answer = std::move(stored);
      begins_anew = outcome && !*outcome && !outcome->error().is(Code::kUnknown);
    }
    if (begins_anew) {
      if (watcher_) watcher_(std::nullopt);
      continue;
    }
    if (!answer) co_return fail(std::move(answer).error());
    auto decoded = proto::decode_response(answer->body.text());
    if (decoded && way.follow_redirect(*decoded)) {
      if (watcher_) watcher_(std::nullopt);
      continue;
    }
    note(answer->index);
    lane.used.note(env_);
    if (!decoded) co_return fail(Code::kUnknown, "an answer that says {}", decoded.error().message);
    if (*decoded) co_return At<metadata::Reply>{answer->index, std::move(**decoded)};
    if (!decoded->error().is(Code::kUnknown)) co_return fail(std::move(*decoded).error());
    // The session has expired. A group opens it again for a request with the index of this answer.
    must_open = ++expiries > 1 && route;
    if (!route && shared_->registered == registered) shared_->registered.reset();
    if (expiries > (route ? kTriesInGroup : 1) || answer->doubtful_attempts > 0)
      co_return fail(std::move(*decoded).error());
    if (watcher_) watcher_(std::nullopt);
  }
}

// A change that meets an expired session after a lost attempt stays unknown. So a session that may
// have expired is first tried with a request that changes nothing. With kAfterAllExpiries, a
// group refuses that request only if it cannot serve the session.
Task<Result<void>> Session::try_idle(std::shared_ptr<Registered> registered, Lane& lane,
                                     std::optional<metadata::Route> route, RoutedRequest& way) {
  const Request request(for_nobody(*this), registered, lane);
  const auto stored = co_await settle(request.numbers(route), way.left());
  if (!stored && !may_be_applied(stored.error())) co_return fail(stored.error());
  lane.used.note(env_);
  const bool is_lost = !stored && (!route || route->seen == kAfterAllExpiries);
  if (is_lost && shared_->registered == registered) shared_->registered.reset();
  co_return Result<void>();
}

Task<Result<metadata::Response>> Session::settle(SentRequest sent, Duration limit) {
  CO_TRY(answer, co_await ask_for_outcome(calls_, asker_, sent, limit));
  auto response = proto::decode_response(answer.body.text());
  if (!response) co_return fail(response.error().as(Code::kUnknown));
  if (!*response && response->error().is(Code::kUnknown)) co_return fail(response->error());
  co_return Result<metadata::Response>(std::in_place, *std::move(response));
}

Task<Result<void>> Session::fence(SentRequest last) {
  // A session that goes on confirms its own answers, and may still wait for earlier ones.
  if (shared_->registered && shared_->registered->client == last.client) co_return Result<void>();
  last.acknowledged_below = last.request;
  const auto settled = co_await settle(last);
  if (!settled && is_transient_refusal(settled.error())) co_return fail(settled.error());
  co_return Result<void>();
}

Task<Result<Session::At<metadata::Answer>>> Session::query(metadata::Query query) {
  while (snapshot_ != 0 && env_.buggify(kSnapshotReaderHeldUp)) co_await env_.sleep(kHoldUpStep);
  metadata::Question question{std::move(query), asker_, {}, snapshot_};
  // With a shorter limit, a leader that holds the poll would seem to have fallen silent.
  const Duration least =
      is_long_poll(question.query) ? kLongPollHeldFor + waits::kAnswer : Duration::zero();
  for (RoutedRequest way(calls_, std::max(limit_, least));;) {
    question.route = way.route(question.query);
    auto answer = co_await way.ask(rpc::Method::kMetadataQuery, proto::encode_query(question));
    if (!answer && way.is_from_other_history()) continue;
    // A question that may have been asked in vain changed nothing.
    if (!answer) co_return fail(without_doubt(std::move(answer).error()));
    auto response = proto::decode_answer(answer->body.text());
    if (response && way.follow_redirect(*response)) continue;
    note(answer->index);
    if (!response) co_return fail(std::move(response).error());
    if (!*response) co_return fail(std::move(*response).error());
    const auto* stat = std::get_if<metadata::StatQuery>(&question.query);
    auto* found = std::get_if<metadata::Attributes>(&**response);
    if (stat != nullptr && found != nullptr && found->names)
      calls_.routes().learn_names(stat->path, *std::exchange(found->names, std::nullopt));
    co_return At<metadata::Answer>{answer->index, std::move(**response)};
  }
}

}  // namespace dogfs::nodes
