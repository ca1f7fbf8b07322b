// A follower that knows of no versions copies an object, while the primary makes the first version
// of that key with the same bytes and other tags.

#include <string>
#include <utility>

#include "core/env/nursery.h"
#include "nodes/client/events/follow_labels.h"
#include "nodes/gateway/import/version_import.h"
#include "nodes/gateway/objects/object_labels.h"
#include "sim/mutants/mutation.h"

#include "tests/nodes/gateway/model_fixture.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

struct FirstVersionOutcomes {
  int copied = 0;
  int put_off = 0;
  int with_newer_tags = 0;
};

class FirstVersionRace {
 public:
  FirstVersionRace(Env& env, Client& client)
      : env_(env),
        s3_(env, endpoint(), 60s, limits::kMiB),
        link_(env, client, {.from = {endpoint(), "old"}, .to = "new"}),
        run_(link_) {}

  // The first version of each key comes a little later than that of the key before.
  Task<> play(FirstVersionOutcomes* outcomes) {
    co_await env_.sleep(2s);
    co_await ask({"PUT", "/old"});
    co_await ask({"PUT", "/new"});
    for (int i = 0; i < kKeys; ++i) co_await put(fmt::format("k{}", i), "null");
    co_await become_follower();
    const auto listed = (co_await link_.remote.list("", false, {})).value().objects;
    co_await ask({.method = "PUT",
                  .path = "/old",
                  .query = {{"versioning", ""}},
                  .body = Buffer::copy("<VersioningConfiguration><Status>Enabled</Status>"
                                       "</VersioningConfiguration>")});
    for (Duration delay{}; const s3::ListedObject& object : listed) {
      co_await nursery(env_, [&](Nursery& children) {
        children.spawn(put(object.key, "newer", delay));
        children.spawn(copy(object, outcomes));
        return children.join();
      });
      delay += 300us;
    }
  }

 private:
  static constexpr int kKeys = 60;

  static S3Endpoint endpoint() {
    return {{"gateway", 9000}, sim::access_key_of(sim::model::Requester::kRoot)};
  }
  Task<> ask(S3Request request) {
    const auto answer = co_await s3_.ask(std::move(request));
    REQUIRE(answer.value().good());
  }
  Task<> put(std::string key, std::string tag, Duration delay = {}) {
    co_await env_.sleep(delay);
    S3Request request{"PUT", "/old/" + key};
    request.body = Buffer::copy("the same bytes");
    request.headers.add("x-amz-tagging", "version=" + tag);
    co_await ask(std::move(request));
  }

  Task<> become_follower() {
    const FollowRole role{.turn = 1, .source = link_.source};
    LabelChanges changes;
    changes.labels.push_back(
        {metadata::LabelKind::kXattr, std::string(kFollowRoleLabel), role.text()});
    ObjectRequest request = link_.request_here();
    (co_await link_.objects.change_bucket(request, [&] { return changes; })).value();
    link_.turn = role.turn;
    (co_await run_.reload_bucket()).value();
  }

  Task<> copy(s3::ListedObject object, FirstVersionOutcomes* outcomes) {
    const auto copied = co_await import_version(run_, object);
    ++(copied ? outcomes->copied : outcomes->put_off);
    if (!copied) CHECK_MESSAGE(copied.error().is(Code::kUnavailable), copied.error().message);
    const auto here = (co_await find_version_here(run_, object.key, "")).value();
    if (here && tags_of(here->labels).at(0).value != "null") ++outcomes->with_newer_tags;
  }

  Env& env_;
  S3Client s3_;
  ImportLink link_;
  ImportRun run_;
};

Task<> race_first_versions(Env& env, Client& client, FirstVersionOutcomes* outcomes) {
  FirstVersionRace race(env, client);
  co_await race.play(outcomes);
}

FirstVersionOutcomes outcomes_of_first_versions() {
  FirstVersionOutcomes outcomes;
  ModelFixture fixture(1, false);
  REQUIRE(fixture.cluster.run(
      [&](Env& env, Client& client) { return race_first_versions(env, client, &outcomes); }, 1h));
  return outcomes;
}

TEST_CASE("a standby's null version never gets the tags of the primary's first version") {
  const FirstVersionOutcomes outcomes = outcomes_of_first_versions();
  CHECK_EQ(outcomes.with_newer_tags, 0);
  CHECK_GT(outcomes.copied, 0);
  CHECK_GT(outcomes.put_off, 0);
}

#ifdef DOGFS_MUTANTS
TEST_CASE("a first version that overtakes a copy finds its mutants") {
  for (const std::string_view mutant : {"M9207", "M9208"}) {
    mutation::plant(mutant);
    CHECK_MESSAGE(outcomes_of_first_versions().with_newer_tags > 0, mutant);
    mutation::plant("");
  }
}
#endif

}  // namespace
}  // namespace dogfs::nodes::testing
