// Compares cached authorization decisions with fresh ones, and tests the fast path-to-key mapping.
#include "nodes/access/verdict_cache.h"

#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/namespace/api/objects/key_path.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

using CachedOutcome = AccessVerdict::Outcome;

const char* any_text(Random& random, std::initializer_list<const char*> texts) {
  return texts.begin()[random.below(texts.size())];
}

std::string any_row(Random& random, uint64_t most, std::initializer_list<const char*> texts) {
  std::string out;
  for (uint64_t left = random.below(most + 1); left > 0; --left) out += any_text(random, texts);
  return out;
}

std::string any_policy(Random& random, std::string_view principal) {
  std::string statements;
  for (uint64_t left = random.between(1, 3); left > 0; --left) {
    const char* condition =
        any_text(random, {"", "", "", R"("IpAddress": {"aws:SourceIp": "10.0.0.1"})",
                          R"("DateLessThan": {"aws:CurrentTime": "1970-01-01T00:00:01Z"})",
                          R"("StringLike": {"s3:prefix": "a*b"})",
                          R"("StringEquals": {"s3:ExistingObjectTag/t": "a"})"});
    const std::string key = any_row(random, 3, {"a", "b", "é", "?", "*", "${aws:username}"});
    statements += fmt::format(
        R"({{{}"Effect": "{}", "Action": "{}", "{}": "arn:aws:s3:::dogs{}{}"{}}}{})", principal,
        any_text(random, {"Allow", "Allow", "Deny"}), any_text(random, {"s3:*", "s3:Get*"}),
        any_text(random, {"Resource", "Resource", "NotResource"}), key.empty() ? "" : "/" + key,
        any_text(random, {"", "*", "*"}),
        *condition == 0 ? "" : fmt::format(R"(, "Condition": {{{}}})", condition),
        left > 1 ? "," : "");
  }
  return fmt::format(R"({{"Version": "2012-10-17", "Statement": [{}]}})", statements);
}

BucketPointer bucket_with_policy(const std::string& policy) {
  metadata::BucketFound found;
  set_label(found.labels, metadata::LabelKind::kXattr, metadata::kPolicyLabel, policy);
  return std::make_shared<const Bucket>(read_bucket("dogs", std::move(found)));
}

Caller caller_with_policy(std::string_view policy) {
  return {.id = "a.1", .name = "a", .policies = {s3::Policy::load_user_policy(policy, "own")}};
}

TEST_CASE("a remembered verdict is that of the decision, whatever has changed") {
  Random random(1);
  std::map<CachedOutcome, int> seen;
  for (int round = 0; round < 200; ++round) {
    const std::string policy = any_policy(random, "");
    const Caller caller = caller_with_policy(policy);
    BucketPointer bucket = bucket_with_policy("");
    VerdictCache cache;
    for (int i = 0; i < 300; ++i) {
      if (random.chance(1, 150))
        bucket = bucket_with_policy(any_policy(random, R"("Principal": "*", )"));
      AccessFacts facts(any_text(random, {"10.0.0.1", "10.0.0.2"}), true);
      const std::string key = any_row(random, 5, {"a", "b", "é"});
      if (key.empty()) facts.add("s3:prefix", any_text(random, {"a", "ab"}));
      metadata::Labels labels;
      set_label(labels, metadata::LabelKind::kTag, "t", any_text(random, {"a", "b"}));
      set_label(labels, metadata::LabelKind::kXattr, metadata::kAclLabel,
                any_text(random, {"root", "root READ=+", "a.1"}));
      const auto object = static_cast<AccessQuestion::Object>(random.below(4));
      const AccessQuestion question{
          .caller = caller,
          .facts = facts,
          .action =
              key.empty() ? "s3:ListBucket" : any_text(random, {"s3:GetObject", "s3:PutObject"}),
          .bucket_name = bucket->name,
          .bucket = bucket.get(),
          .key = key,
          .object = object,
          .labels = &labels,
          .now = static_cast<int64_t>(random.below(2)),
          .assumes_object = object == AccessQuestion::Object::kNotLookedUp && random.chance(1, 2)};
      const CachedOutcome outcome = decide_access(question).outcome;
      REQUIRE_MESSAGE((cache.decide(question, bucket) == outcome), key, " under ", policy);
      REQUIRE_LE(cache.size(), VerdictCache::kEntriesMax);
      ++seen[outcome];
    }
  }
  CHECK_EQ(seen.size(), 4);
}

TEST_CASE("one verdict serves a whole home folder, and new addresses do not fill the cache") {
  const Caller caller = caller_with_policy(R"({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::dogs/${aws:username}/*",
     "Condition": {"IpAddress": {"aws:SourceIp": "10.0.0.0/24"}}}]})");
  const BucketPointer bucket = bucket_with_policy("");
  VerdictCache cache;
  const auto reads = [&](std::string_view key, std::string_view host) {
    return cache.decide({.caller = caller,
                         .facts = AccessFacts(host, true),
                         .action = "s3:GetObject",
                         .bucket_name = bucket->name,
                         .bucket = bucket.get(),
                         .key = key,
                         .assumes_object = true},
                        bucket) == CachedOutcome::kAllowed;
  };
  for (int i = 0; i < 100; ++i) CHECK(reads(fmt::format("a/{}/file", i), "10.0.0.1"));
  CHECK_EQ(cache.size(), 1);
  for (int i = 0; i < 100; ++i) CHECK_FALSE(reads("a/file", fmt::format("10.0.1.{}", i)));
  CHECK_EQ(cache.size(), VerdictCache::kVariantsMax);
  CHECK_FALSE(reads("ab/file", "10.0.0.1"));
}

TEST_CASE("a plain key is the key of its path") {
  for (const char* path : {"/", "/dogs", "/.users/a", "/dogs/a/%s3-own", "/dogs/%s3-uploads/a"})
    CHECK_FALSE(metadata::plain_key_of(path).has_value());
  for (const char* name : {"/a", "/woof.jpg"}) {
    std::string path = "/dogs";
    for (int level = 0; level < 210; ++level) {
      path += name;
      CHECK_EQ(std::string(metadata::plain_key_of(path).value_or("")),
               metadata::key_of_path(path).value_or(metadata::BucketKey()).key);
    }
  }
}

}  // namespace
}  // namespace dogfs::nodes
