// Tests the S3 linearizability check on hand-made histories, each in a wrong and a right form.

#include "sim/check/s3/bucket_oracle.h"

#include "tests/doctest.h"

namespace dogfs::sim::model {
namespace {

// A history of one request a second, in a bucket of Alice.
class ForgedBucket {
 public:
  explicit ForgedBucket(Versioning versioning = Versioning::kNever, bool object_lock = false) {
    site.user_policies[std::to_underlying(Requester::kAlice)] = {{.actions = {"s3:CreateBucket"}}};
    site.day = 10s;
    done({.verb = Verb::kCreateBucket, .who = Requester::kAlice, .object_lock = object_lock});
    if (versioning != Versioning::kNever)
      done({.verb = Verb::kSetVersioning, .versioning = versioning});
  }

  Exchange& add(Request request, Answer answer) {
    now += 1s;
    const Instant ended = answer.status == Status::kUnknown ? kNever : now + 500ms;
    return history.emplace_back(Exchange{std::move(request), std::move(answer), now, ended});
  }
  Exchange& done(Request request, Answer answer = {}) {
    answer.status = Status::kDone;
    return add(std::move(request), std::move(answer));
  }
  // Builds a put that uses `etag` as both its ETag and its content.
  static Request put_of(std::string key, const std::string& etag) {
    return {.verb = Verb::kPut, .key = std::move(key), .content = content_of(etag), .etag = etag};
  }
  Exchange& put(std::string key, const std::string& etag, std::string id = "null") {
    return done(put_of(std::move(key), etag), {.id = std::move(id), .etag = etag});
  }
  static Answer bytes(const std::string& etag) {
    return {.status = Status::kDone, .content = content_of(etag)};
  }
  static Answer page(std::vector<ListingItem> items) {
    return {.status = Status::kDone, .items = std::move(items)};
  }

  bool fits() const {
    const Verdict verdict = check_bucket_history(site, history, kBucketStepsMax, upgraded).verdict;
    REQUIRE(verdict != Verdict::kUndecided);
    return verdict == Verdict::kLinearizable;
  }
  // Whether the oracle accepts the history with this request and answer appended.
  bool allows(Request request, Answer answer) const {
    ForgedBucket longer = *this;
    longer.add(std::move(request), std::move(answer));
    return longer.fits();
  }
  bool allows(Request request, Status status) const {
    return allows(std::move(request), Answer{.status = status});
  }

  AccountFacts site;
  BucketHistory history;
  Instant now;
  Instant upgraded;
};

}  // namespace

TEST_CASE("a read of an object gives the last write, or one that overlaps it") {
  ForgedBucket bucket;
  bucket.put("a", "x");
  bucket.put("a", "y");
  CHECK(bucket.allows({.key = "a"}, ForgedBucket::bytes("y")));
  CHECK(!bucket.allows({.key = "a"}, ForgedBucket::bytes("x")));
  CHECK(!bucket.allows({.key = "a"}, Status::kNoSuchKey));
  CHECK(bucket.allows({.key = "a/"}, Status::kNoSuchKey));
  bucket.history.back().ended += 10s;
  CHECK(bucket.allows({.key = "a"}, ForgedBucket::bytes("x")));
}

TEST_CASE("a write of unknown outcome takes effect once at most, however late") {
  ForgedBucket bucket;
  bucket.add(ForgedBucket::put_of("a", "x"), {});
  bucket.put("a", "y");
  CHECK(bucket.allows({.key = "a"}, ForgedBucket::bytes("y")));
  bucket.add({.key = "a"}, ForgedBucket::bytes("x"));
  CHECK(bucket.fits());
  CHECK(!bucket.allows({.key = "a"}, ForgedBucket::bytes("y")));
  bucket.history[1].ended = bucket.history[1].began + 1ms;
  CHECK(!bucket.fits());
}

TEST_CASE("of two puts on the condition that no object is there, only one succeeds") {
  ForgedBucket bucket;
  Request put = ForgedBucket::put_of("a", "x");
  put.if_none_match = "*";
  CHECK(!bucket.allows(put, Status::kConditionFailed));
  bucket.done(put).ended += 10s;
  CHECK(bucket.allows(put, Status::kConditionFailed));
  CHECK(!bucket.allows(put, Status::kDone));
}

TEST_CASE("versions keep their ids and their order, and a page may begin behind a deleted one") {
  ForgedBucket bucket(Versioning::kEnabled);
  bucket.put("a", "x", "1");
  CHECK(!bucket.allows(ForgedBucket::put_of("a", "y"), {.status = Status::kDone, .id = "1"}));
  bucket.put("a", "y", "2");
  bucket.done({.verb = Verb::kDelete, .key = "a"}, {.id = "3", .marker = true});
  const ListingItem marker{"a", "3", "", 0, true, true}, second{"a", "2", "y", 1},
      first{"a", "1", "x", 1};
  const Request list{.verb = Verb::kListVersions};
  CHECK(bucket.allows(list, ForgedBucket::page({marker, second, first})));
  CHECK(!bucket.allows(list, ForgedBucket::page({marker, first, second})));
  CHECK(!bucket.allows({.verb = Verb::kList}, ForgedBucket::page({{"a", "", "y", 1}})));
  bucket.done({.verb = Verb::kDelete, .key = "a", .id = "2"});
  const Request behind{.verb = Verb::kListVersions, .id = "2", .after = "a"};
  CHECK(bucket.allows(behind, ForgedBucket::page({first})));
  CHECK(!bucket.allows(behind, ForgedBucket::page({})));
}

TEST_CASE("while versioning is suspended a put replaces only the null version") {
  ForgedBucket bucket;
  bucket.put("a", "x");
  bucket.done({.verb = Verb::kSetVersioning, .versioning = Versioning::kEnabled});
  bucket.put("a", "y", "1");
  bucket.done({.verb = Verb::kSetVersioning, .versioning = Versioning::kSuspended});
  bucket.put("a", "z");
  CHECK(bucket.allows({.key = "a", .id = "1"}, ForgedBucket::bytes("y")));
  CHECK(!bucket.allows({.key = "a", .id = "null"}, ForgedBucket::bytes("x")));
}

TEST_CASE("a listing has no common prefix without a key") {
  ForgedBucket bucket;
  bucket.put("d/e", "x");
  const Request list{.verb = Verb::kList, .delimiter = "/"};
  const Answer with_prefix{.status = Status::kDone, .prefixes = {"d/"}};
  CHECK(bucket.allows(list, with_prefix));
  bucket.done({.verb = Verb::kDelete, .key = "d/e"});
  CHECK(!bucket.allows(list, with_prefix));
}

TEST_CASE("a refused completion leaves the multipart upload as it was") {
  ForgedBucket bucket;
  bucket.put("a", "x");
  bucket.done({.verb = Verb::kBeginUpload, .key = "a"}, {.id = "u"});
  bucket.done({.verb = Verb::kPutPart,
               .key = "a",
               .id = "u",
               .content = content_of("p"),
               .etag = "p",
               .part = 1});
  Request complete{.verb = Verb::kComplete, .key = "a", .id = "u", .parts = {{1, "other"}}};
  CHECK(!bucket.allows(complete, Status::kDone));
  bucket.add(complete, {.status = Status::kInvalidPart});
  complete.parts = {{1, "p"}};
  CHECK(!bucket.allows(complete, Status::kNoSuchUpload));
  bucket.done(complete);
  CHECK(bucket.allows({.key = "a"}, ForgedBucket::bytes("p")));
  CHECK(!bucket.allows({.verb = Verb::kListParts, .key = "a", .id = "u"}, Status::kDone));
}

TEST_CASE("a locked version yields only to a bypass of governance, or to time") {
  ForgedBucket bucket(Versioning::kEnabled, true);
  bucket.put("a", "x", "1").request.retention = {LockMode::kGovernance, Instant(100s)};
  bucket.put("b", "x", "2").request.retention = {LockMode::kCompliance, Instant(100s)};
  bucket.put("c", "x", "3").request.legal_hold = true;
  const auto deletes = [&](std::string key, std::string id, bool bypass) {
    return bucket.allows({.verb = Verb::kDelete, .key = key, .id = id, .bypass = bypass},
                         Status::kDone);
  };
  CHECK(!deletes("a", "1", false));
  CHECK(deletes("a", "1", true));
  CHECK(!deletes("b", "2", true));
  bucket.now += 100s;
  CHECK(deletes("b", "2", false));
  CHECK(!deletes("c", "3", true));
}

TEST_CASE("a lifecycle counts from when a version became noncurrent, and acts in the end") {
  ForgedBucket bucket(Versioning::kEnabled);
  bucket.done({.verb = Verb::kSetLifecycle, .lifecycle = {{.noncurrent_days = 1}}});
  bucket.put("a", "x", "1");
  bucket.now += 100s;
  bucket.put("a", "y", "2");
  const Request old{.key = "a", .id = "1"};
  CHECK(!bucket.allows(old, Status::kNoSuchVersion));
  bucket.now += 10s;
  CHECK(bucket.allows(old, Status::kNoSuchVersion));
  CHECK(bucket.allows(old, ForgedBucket::bytes("x")));
  CHECK(!bucket.allows({.key = "a"}, Status::kNoSuchKey));
  const ListingItem latest{"a", "2", "y", 1, false, true};
  const Request overdue{.verb = Verb::kListVersions, .overdue = true};
  CHECK(bucket.allows(overdue, ForgedBucket::page({latest})));
  CHECK(!bucket.allows(overdue, ForgedBucket::page({latest, {"a", "1", "x", 1}})));
}

TEST_CASE("a Deny wins at once, and versions have actions of their own") {
  ForgedBucket bucket(Versioning::kEnabled);
  bucket.put("a", "x", "1");
  const Request get{.who = Requester::kBob, .key = "a"};
  CHECK(!bucket.allows(get, ForgedBucket::bytes("x")));
  Policy policy = {{.actions = {"s3:GetObject"}}};
  bucket.done({.verb = Verb::kSetPolicy, .policy = policy});
  CHECK(!bucket.allows(get, Status::kDenied));
  CHECK(!bucket.allows({.who = Requester::kBob, .key = "a", .id = "1"}, ForgedBucket::bytes("x")));
  CHECK(!bucket.allows({.who = Requester::kBob, .key = "missing"}, Status::kNoSuchKey));
  policy.push_back(
      {.deny = true, .principals = {Requester::kBob}, .actions = {"s3:Get*"}, .prefixes = {"a"}});
  bucket.done({.verb = Verb::kSetPolicy, .policy = policy});
  CHECK(!bucket.allows(get, ForgedBucket::bytes("x")));
  CHECK(bucket.allows({.who = Requester::kAnonymous, .key = "a"}, ForgedBucket::bytes("x")));
}

TEST_CASE("a quota counts noncurrent versions") {
  ForgedBucket bucket(Versioning::kEnabled);
  bucket.done({.verb = Verb::kSetQuota, .via = Interface::kNative, .length = 3});
  CHECK(!bucket.allows(ForgedBucket::put_of("a", "xx"), Status::kQuotaExceeded));
  bucket.put("a", "xx", "1");
  CHECK(!bucket.allows(ForgedBucket::put_of("a", "yy"), Status::kDone));
}

TEST_CASE("a deleted object lies in the trash") {
  ForgedBucket bucket;
  bucket.site.trash = true;
  bucket.put("a", "x");
  bucket.done({.verb = Verb::kDelete, .key = "a"});
  const Request list{.verb = Verb::kListTrash, .via = Interface::kNative};
  CHECK(!bucket.allows(list, ForgedBucket::page({})));
  bucket.add(list, ForgedBucket::page({{.key = "a", .id = "t"}}));
  bucket.done({.verb = Verb::kRestore, .via = Interface::kNative, .key = "b", .id = "t"});
  CHECK(bucket.allows({.key = "b"}, ForgedBucket::bytes("x")));
}

TEST_CASE("only appends from before the upgrade may lack the default retention") {
  ForgedBucket bucket(Versioning::kEnabled, true);
  bucket.done({.verb = Verb::kSetDefaultRetention, .retention = {LockMode::kGovernance}});
  bucket.put("a", "x", "1");
  bucket.upgraded =
      bucket.done({.verb = Verb::kOpenAppend, .via = Interface::kNative, .key = "a"}).began;
  bucket.done({.verb = Verb::kHead, .key = "a"}, {.id = "2"});
  const Request remove{.verb = Verb::kDelete, .key = "a", .id = "2"};
  CHECK(!bucket.allows(remove, Status::kDone));
  bucket.upgraded += 1ms;
  CHECK(bucket.allows(remove, Status::kDone));
  CHECK(bucket.allows(remove, Status::kDenied));
  CHECK(!bucket.allows({.verb = Verb::kDelete, .key = "a", .id = "1"}, Status::kDone));
}

TEST_CASE("a native append changes the ETag") {
  ForgedBucket bucket;
  bucket.put("a", "x");
  Request append{.verb = Verb::kOpenAppend, .via = Interface::kNative, .key = "a"};
  bucket.done(append);
  const Request head{.verb = Verb::kHead, .key = "a"};
  bucket.done(head, {.etag = "x"});
  append.verb = Verb::kAppend;
  append.content = content_of("y");
  bucket.done(append);
  CHECK(bucket.allows(head, {.status = Status::kDone, .etag = "z", .length = 2}));
  CHECK(!bucket.allows(head, {.status = Status::kDone, .etag = "x", .length = 2}));
}

}  // namespace dogfs::sim::model
