#include "nodes/gateway/import/follow/follower.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/outcome.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/rpc/waits.h"
#include "nodes/client/events/followed_buckets.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/gateway/import/follow/follower_turn.h"
#include "nodes/gateway/import/follow/standby_role.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kSpareLooksEvery = 1s;
constexpr Duration kBucketsListedEvery = 10s;
constexpr Duration kListingRetriedAfter = 2s;
constexpr Duration kStoreCheckedEvery = 200ms;
constexpr Duration kRefusedBucketRests = 1min;
constexpr uint64_t kFollowerMemoryBytes = 384 * limits::kMiB;
constexpr uint32_t kLongReadsMin = 4;
constexpr uint32_t kKeysPerLongRead = 8;

// The follower repeats failed work itself, and keeps its memory bounded for any number of buckets.
void adapt_to_following(Env& env, ImportRequest& request) {
  request.from.fails_fast = true;
  if (!request.memory) request.memory = std::make_shared<ByteBudget>(env, kFollowerMemoryBytes);
  // More connections only divide the link, and the last of them then leave it half idle.
  request.long_reads_max = std::max(request.at_once / kKeysPerLongRead, kLongReadsMin);
}

// Waits for its turn, and takes the bucket over.
class BucketFollower {
 public:
  BucketFollower(Env& env, Client& client, FollowRequest request)
      : request_(std::move(request)), link_(env, client, request_.import) {}

  Task<Result<void>> run() {
    for (;; co_await link_.env.sleep(kSpareLooksEvery)) {
      link_.turn = 0;
      auto start = co_await take_over();
      if (!start && is_final(start.error())) co_return fail(start.error());
      if (!start) wait_because(start.error().message);
      if (!start) continue;
      waits_for_.clear();
      link_.turn = start->role.turn;
      FollowerTurn turn(link_, request_, *std::move(start));
      CO_TRY(end, co_await turn.run());
      if (end == TurnEnd::kBucketRemoved) co_return co_await stop_following();
    }
  }

 private:
  std::string source() const {
    const std::string& prefix = link_.request.from.prefix;
    return prefix.empty() ? link_.source : link_.source + '/' + prefix;
  }

  bool is_final(const Error& error) const {
    return error.is(Code::kExists) || (!was_followed_ && !is_transient(error));
  }

  void note_followed(bool is_followed) {
    was_followed_ = is_followed;
    if (is_followed && request_.on_followed) request_.on_followed();
  }

  void wait_because(const std::string& reason) {
    if (std::exchange(waits_for_, reason) != reason && link_.request.report)
      link_.request.report("waiting: " + reason);
  }

  Result<void> check_role(const FollowRole& role) const {
    const std::string name = metadata::shown(link_.request.to);
    if (role.is_promoted)
      return fail(Code::kExists,
                  "{0} was promoted, and follows no more; to let it follow again, run dogfs import "
                  "demote {0}",
                  name);
    if (role.follows() && role.source != source())
      return fail(
          Code::kExists,
          "{0} follows {1}; give that URL, or run dogfs import promote {0} and dogfs import "
          "demote {0}",
          name, metadata::shown(role.source));
    return {};
  }

  // Returns whether the other follower is alive but cut off, so that this one may do better.
  Task<Result<bool>> check_no_rival_works(FollowRole role) {
    Session& session = link_.client.put_parts().session;
    CO_TRY(board, co_await session.query_for<metadata::FollowerListing>(
                      metadata::FollowersQuery{{link_.request.to}}));
    const auto& reports = board.value.reports;
    const bool is_known = !reports.empty() && reports.front().turn == role.turn;
    // A follower that has just taken over has not reported yet.
    if (std::exchange(seen_turn_, role.turn) != role.turn) seen_turn_at_ = link_.env.now();
    const Duration silence =
        is_known ? Duration(board.value.clock - reports.front().heard)
                 : std::min(Duration(board.value.clock), link_.env.now() - seen_turn_at_);
    if (silence >= waits::kGatewaySilence) co_return false;
    if (is_known && reports.front().is_cut_off) co_return true;
    co_return fail(Code::kUnavailable, "another follower is at work, or was a moment ago");
  }

  Task<Result<std::vector<std::string>>> probe_primary(FollowRole role) {
    CO_TRY(facts, co_await check_primary(link_, identity_, std::move(role)));
    if (!facts.has_bucket) co_return fail(missing_primary_bucket(link_));
    EventStream stream(link_.env, link_.remote);
    CO_TRY_VOID(co_await stream.open(link_.request.from.prefix, ""));
    co_return std::move(facts.lineage);
  }

  Task<Result<void>> check_cluster() {
    if (!identity_.empty()) co_return Result<void>();
    CO_TRY(status, co_await link_.client.cluster_status());
    if (status.settings.cluster_version < metadata::kFollowersVersion)
      co_return fail(Code::kUnsupported,
                     "--follow needs cluster version {}; run dogfs admin upgrade",
                     metadata::kFollowersVersion);
    CO_TRY(identity, co_await bucket_identity(link_.client, link_.request.to));
    identity_ = std::move(identity);
    co_return Result<void>();
  }

  // A bucket is neither created nor marked before the primary has answered.
  Task<Result<FollowerTurn::Start>> take_over() {
    CO_TRY_VOID(co_await check_cluster());
    const auto bucket = from_s3(co_await link_.objects.bucket(link_.request.to));
    if (!bucket && !bucket.error().is(Code::kNotFound)) co_return fail(bucket.error());
    FollowRole role = bucket ? FollowRole::of((*bucket)->info.labels) : FollowRole();
    CO_TRY_VOID(check_role(role));
    note_followed(role.follows());
    CO_TRY(probes, role.follows() ? co_await check_no_rival_works(role) : Result<bool>(true));
    if (probes) {
      CO_TRY(lineage, co_await probe_primary(role));
      if (!role.follows()) role.lineage = std::move(lineage);
    }
    if (!bucket) {
      const auto made = co_await link_.objects.create_bucket(link_.request.to, {});
      if (!made && made.error().code != s3::ErrorCode::kBucketAlreadyExists)
        co_return fail(from_s3(made.error()));
    }
    role = {role.turn + 1, source(), std::move(role.lineage), link_.request.removes};
    const auto claim = [&](FollowRole& next) -> Result<void> {
      TRY_VOID(check_role(next));
      if (next.turn != role.turn) return fail(Code::kUnavailable, "another follower was quicker");
      next = role;
      return {};
    };
    CO_TRY(before,
           co_await begin_follow_turn(link_.client, link_.objects, link_.request.to, claim));
    note_followed(true);
    co_return FollowerTurn::Start{identity_, role, FollowProgress::of(before->info.labels)};
  }

  // The bucket stays if it has objects of its own.
  Task<Result<void>> stop_following() {
    const auto stop = [this](FollowRole& role) -> Result<void> {
      if (role.turn != link_.turn + 1)
        return fail(Code::kExists, "the bucket has another follower");
      role = {.turn = role.turn};
      return {};
    };
    const auto stopped =
        co_await begin_follow_turn(link_.client, link_.objects, link_.request.to, stop);
    if (!stopped && stopped.error().is(Code::kNotFound))
      co_return co_await unlist_followed_bucket(link_.client, link_.request.to);
    CO_TRY_VOID(stopped);
    co_return Result<void>();
  }

  const FollowRequest request_;
  ImportLink link_;
  std::string identity_;
  bool was_followed_ = false;
  std::string waits_for_;
  uint64_t seen_turn_ = 0;
  Instant seen_turn_at_;
};

class StoreFollower {
 public:
  StoreFollower(Env& env, Client& client, FollowRequest request, BucketReport report)
      : env_(env),
        client_(client),
        request_(std::move(request)),
        report_(std::move(report)),
        store_(env, request_.import.from) {}

  Task<Result<void>> run() {
    co_await nursery(env_, [this](Nursery& children) { return watch_buckets(children); });
    co_return outcome_;
  }

 private:
  struct Followed {
    Instant next_start;  // kNever while its follower runs
    std::string refusal;
    bool is_in_status = false;
  };

  // Buckets that follow already are resumed even if the store does not list them.
  Task<> watch_buckets(Nursery& children) {
    bool has_resumed = false;
    for (std::string failure;; co_await listing_wanted_.wait_for(
             has_resumed && failure.empty() ? kBucketsListedEvery : kListingRetriedAfter)) {
      if (!has_resumed) has_resumed = co_await resume(children);
      listing_wanted_.reset();
      const Instant begun = env_.now();
      const auto names = co_await store_.list_buckets();
      if (!names && followed_.empty() && has_resumed && !is_transient(names.error())) {
        outcome_ = fail(names.error());
        co_return;
      }
      const std::string now = names ? "" : names.error().message;
      if (std::exchange(failure, now) != now && !names) report_("", "waiting: " + now);
      if (!names) continue;
      for (const std::string& name : *names) start(children, name);
      const std::set<std::string> listed(names->begin(), names->end());
      std::erase_if(followed_, [&](const auto& one) {
        return one.second.next_start != kNever && !listed.contains(one.first);
      });
      listed_ = begun;
    }
  }

  // Refused buckets are tried again, since the operator may have demoted them.
  Task<CheckFindings> check_store(Instant asked) {
    if (listed_ < asked) listing_wanted_.set();
    const auto is_starting = [](const auto& one) {
      return one.second.next_start == kNever && !one.second.is_in_status;
    };
    checked_ = std::max(checked_, asked);
    while (listed_ < asked || std::ranges::any_of(followed_, is_starting))
      co_await env_.sleep(kStoreCheckedEvery);
    CheckFindings findings;
    for (const auto& [name, followed] : followed_)
      if (followed.next_start != kNever && !followed.refusal.empty())
        findings.add(fmt::format("{} is {}", metadata::shown(name), followed.refusal));
    co_return findings;
  }

  Task<bool> resume(Nursery& children) {
    const auto known = co_await survey_followed_buckets(client_, waits::kOperation);
    if (!known) co_return !is_transient(known.error());
    RemoteOptions from = request_.import.from;
    for (const FollowedBucket& bucket : *known) {
      from.bucket = bucket.bucket;
      if (bucket.source == import_source_of(from)) start(children, bucket.bucket);
    }
    co_return true;
  }

  void start(Nursery& children, const std::string& name) {
    const auto [found, is_new] = followed_.try_emplace(name);
    if (!is_new && found->second.next_start > env_.now() &&
        (found->second.next_start == kNever || listed_ >= checked_))
      return;
    found->second.next_start = kNever;
    found->second.is_in_status = false;
    children.spawn(follow(name));
  }

  Task<> follow(std::string name) {
    FollowRequest request = request_;
    request.import.from.bucket = request.import.to = name;
    request.import.report = [this, name](const std::string& line) { report_(name, line); };
    request.removes_bucket = true;
    request.on_followed = [this, name] { followed_.at(name).is_in_status = true; };
    request.check_store = [this](Instant asked) { return check_store(asked); };
    auto done = metadata::check_name(name);
    if (done) done = co_await follow_bucket(env_, client_, std::move(request));
    Followed& followed = followed_.at(name);
    followed.next_start = env_.now() + (done ? Duration() : kRefusedBucketRests);
    const std::string line = done ? "" : "not followed: " + done.error().message;
    if (std::exchange(followed.refusal, line) != line && !done) report_(name, line);
  }

  Env& env_;
  Client& client_;
  const FollowRequest request_;
  const BucketReport report_;
  RemoteBucket store_;
  std::map<std::string, Followed> followed_;
  Event listing_wanted_{env_};
  Instant listed_ = Instant::min();   // when the last successful listing began
  Instant checked_ = Instant::min();  // when the last final check was asked for
  Result<void> outcome_;
};

}  // namespace

Task<Result<void>> follow_bucket(Env& env, Client& client, FollowRequest request) {
  adapt_to_following(env, request.import);
  BucketFollower follower(env, client, std::move(request));
  co_return co_await follower.run();
}

Task<Result<void>> follow_all_buckets(Env& env, Client& client, FollowRequest request,
                                      BucketReport report) {
  adapt_to_following(env, request.import);
  StoreFollower follower(env, client, std::move(request), std::move(report));
  co_return co_await follower.run();
}

}  // namespace dogfs::nodes
