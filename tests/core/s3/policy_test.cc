// Tests the parsing of S3 access policies, and the decisions that they give.
#include "core/s3/policy/policy.h"

#include <map>

#include <fmt/format.h>

#include "core/base/random.h"

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

using Facts = std::map<std::string, std::vector<std::string>, std::less<>>;

PolicyFacts facts_of(Facts facts) {
  return [facts = std::move(facts)](std::string_view key) {
    const auto found = facts.find(key);
    return found == facts.end() ? std::vector<std::string>() : found->second;
  };
}

std::string statement(std::string_view parts, std::string_view effect = "Allow") {
  return fmt::format(R"({{"Version": "2012-10-17", "Statement": [{{"Effect": "{}", {}}}]}})",
                     effect, parts);
}

PolicyInput ask(std::string action, std::string resource, std::string user = "alice",
                Facts facts = {}) {
  return {.action = std::move(action),
          .resource = "arn:aws:s3:::" + std::move(resource),
          .user = user,
          .user_id = user.empty() ? "" : user + ".0123456789abcdef",
          .facts = facts_of(std::move(facts))};
}

bool allows(const Policy& policy, const PolicyInput& question) {
  return policy.decision_for(question) == PolicyDecision::kAllowed;
}

bool is_malformed(const Result<Policy>& policy) {
  return !policy && policy.error().code == ErrorCode::kMalformedPolicy;
}

bool holds(std::string_view condition, Facts facts) {
  const auto policy = Policy::parse_user_policy(
      statement(fmt::format(R"("Action": "*", "Resource": "*", "Condition": {{{}}})", condition)));
  REQUIRE_MESSAGE(policy, condition);
  return allows(*policy, ask("s3:GetObject", "b/k", "alice", std::move(facts)));
}

}  // namespace

TEST_CASE("a policy allows what it names, and nothing else") {
  const auto policy = Policy::parse_user_policy(statement(
      R"("Action": ["s3:Get*", "s3:putobject"], "Resource": ["arn:aws:s3:::photos/20?6/*"])"));
  REQUIRE(policy);
  CHECK(allows(*policy, ask("s3:GetObject", "photos/2026/a")));
  CHECK(allows(*policy, ask("s3:PutObject", "photos/2026/a/b")));
  CHECK(allows(*policy, ask("s3:GetObject", "photos/20\u00e96/a")));
  CHECK_FALSE(allows(*policy, ask("s3:DeleteObject", "photos/2026/a")));
  CHECK_FALSE(allows(*policy, ask("s3:GetObject", "photos/2026")));
  CHECK_FALSE(allows(*policy, ask("s3:GetObject", "Photos/2026/a")));
  CHECK_FALSE(allows(*policy, ask("s3:GetObject", "photos/206/a")));
}

TEST_CASE("a Deny wins, wherever it stands") {
  const auto policy = Policy::parse_user_policy(R"({"Statement": [
      {"Effect": "Deny", "Action": "s3:DeleteObject", "NotResource": "arn:aws:s3:::b/tmp/*"},
      {"Effect": "Allow", "NotAction": "s3:PutObject", "Resource": "*"},
      {"Effect": "Deny", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::b/secret"}]})");
  REQUIRE(policy);
  CHECK(allows(*policy, ask("s3:GetObject", "b/k")));
  CHECK(allows(*policy, ask("s3:DeleteObject", "b/tmp/k")));
  CHECK_EQ(policy->decision_for(ask("s3:DeleteObject", "b/k")), PolicyDecision::kDenied);
  CHECK_EQ(policy->decision_for(ask("s3:GetObject", "b/secret")), PolicyDecision::kDenied);
  CHECK_EQ(policy->decision_for(ask("s3:PutObject", "b/k")), PolicyDecision::kSilent);
}

TEST_CASE("the policy of a bucket is for whom it names") {
  const auto judge = [](std::string_view principal, std::string user,
                        const char* effect = "Allow") {
    const auto policy = Policy::parse_bucket_policy(
        statement(fmt::format(R"({}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::b/*")",
                              principal),
                  effect),
        "b");
    REQUIRE_MESSAGE(policy, principal);
    return policy->decision_for(ask("s3:GetObject", "b/k", std::move(user)));
  };
  for (const char* all : {R"("Principal": "*")", R"("Principal": {"AWS": "*"})"}) {
    CHECK_EQ(judge(all, ""), PolicyDecision::kAllowed);
    CHECK_EQ(judge(all, "alice"), PolicyDecision::kAllowed);
  }
  for (const char* one :
       {R"("Principal": {"AWS": ["root", "arn:aws:iam::123456789012:user/staff/alice"]})",
        R"("Principal": {"AWS": "arn:aws:iam::alice.0123456789abcdef:root"})",
        R"("Principal": {"CanonicalUser": "alice.0123456789abcdef"})"}) {
    CHECK_EQ(judge(one, "alice"), PolicyDecision::kAllowed);
    CHECK_EQ(judge(one, "bob"), PolicyDecision::kSilent);
    CHECK_EQ(judge(one, ""), PolicyDecision::kSilent);
  }
  const char* others = R"("NotPrincipal": {"AWS": "arn:aws:iam:::user/alice"})";
  CHECK_EQ(judge(others, "alice", "Deny"), PolicyDecision::kSilent);
  CHECK_EQ(judge(others, "bob", "Deny"), PolicyDecision::kDenied);
  CHECK_EQ(judge(others, "", "Deny"), PolicyDecision::kDenied);
}

TEST_CASE("a policy that is not understood is refused") {
  const std::string rest = R"("Action": "s3:GetObject", "Resource": "arn:aws:s3:::b/*")";
  CHECK(Policy::parse_user_policy(statement(rest)));
  for (const std::string& text :
       {std::string(), std::string("[]"), std::string("{}"), std::string(R"({"Statement": []})"),
        statement(rest, "Maybe"), statement(rest + R"(, "Effect": "Deny")"),
        statement(rest + R"(, "Principal": "*")"), statement(rest + R"(, "Colour": "red")"),
        statement(R"("Action": "GetObject", "Resource": "*")"),
        statement(R"("Action": "s3:GetObject", "Resource": "b/k")"),
        statement(R"("Action": [], "Resource": "*")"), statement(R"("Resource": "*")"),
        statement(rest + R"(, "Condition": {"StringSortOf": {"aws:UserAgent": "x"}})"),
        statement(rest + R"(, "Condition": {"IpAddress": {"aws:SourceIp": "10.0.0.0/33"}})"),
        statement(rest + R"(, "Condition": {"NumericEquals": {"s3:max-keys": "ten"}})"),
        std::string(R"({"Version": "2026-01-01", "Statement": []})"), std::string(30'000, '['),
        std::string(15'000, '[')}) {
    CAPTURE(text.substr(0, 200));
    CHECK(is_malformed(Policy::parse_user_policy(text)));
  }
  const std::string everybody = R"("Principal": "*", "Action": "s3:*", )";
  CHECK(Policy::parse_bucket_policy(statement(everybody + R"("Resource": "arn:aws:s3:::*")"), "b"));
  CHECK(is_malformed(Policy::parse_bucket_policy(statement(rest), "b")));
  CHECK(is_malformed(Policy::parse_bucket_policy(
      statement(everybody + R"("Resource": "arn:aws:s3:::other/*")"), "b")));
  CHECK(is_malformed(Policy::parse_bucket_policy(
      statement(R"("NotPrincipal": {"AWS": "x"}, "Action": "*", "Resource": "*")"), "b")));
}

TEST_CASE("conditions compare what the request says") {
  const Facts agent{{"aws:useragent", {"Mozilla/5.0"}}};
  CHECK(holds(R"("StringEquals": {"aws:UserAgent": ["x", "Mozilla/5.0"]})", agent));
  CHECK_FALSE(holds(R"("StringEquals": {"aws:UserAgent": "Mozilla*"})", agent));
  CHECK(holds(R"("StringEqualsIgnoreCase": {"AWS:useragent": "MOZILLA/5.0"})", agent));
  CHECK(holds(R"("StringLike": {"aws:UserAgent": "Mozilla*"})", agent));
  CHECK_FALSE(holds(R"("StringNotLike": {"aws:UserAgent": ["x", "Mozilla*"]})", agent));
  const Facts tags{{"s3:existingobjecttag/Security", {"public"}}};
  CHECK(holds(R"("StringEquals": {"s3:ExistingObjectTag/Security": "public"})", tags));
  CHECK_FALSE(holds(R"("StringEquals": {"s3:ExistingObjectTag/security": "public"})", tags));
  const Facts number{{"s3:max-keys", {"10"}}};
  CHECK(holds(R"("NumericLessThanEquals": {"s3:max-keys": 10})", number));
  CHECK_FALSE(holds(R"("NumericGreaterThan": {"s3:max-keys": "10"})", number));
  const Facts time{{"aws:currenttime", {"2026-05-01T12:00:00Z"}}};
  CHECK(holds(R"("DateLessThan": {"aws:CurrentTime": "2026-05-02"})", time));
  CHECK_FALSE(holds(R"("DateGreaterThan": {"aws:CurrentTime": "2026-05-01T12:00:00Z"})", time));
  CHECK(holds(R"("Bool": {"aws:SecureTransport": false})", {{"aws:securetransport", {"false"}}}));
  // All conditions of a statement must hold.
  CHECK_FALSE(
      holds(R"("StringLike": {"aws:UserAgent": "Moz*"}, "Bool": {"aws:SecureTransport": "true"})",
            agent));
}

TEST_CASE("addresses lie in ranges") {
  const auto lies = [](const char* address, const char* range) {
    return holds(fmt::format(R"("IpAddress": {{"aws:SourceIp": "{}"}})", range),
                 {{"aws:sourceip", {address}}});
  };
  CHECK(lies("10.1.2.3", "10.0.0.0/8"));
  CHECK_FALSE(lies("11.1.2.3", "10.0.0.0/8"));
  CHECK(lies("192.0.2.7", "192.0.2.7"));
  CHECK(lies("192.0.2.7", "192.0.2.6/31"));
  CHECK_FALSE(lies("192.0.2.8", "192.0.2.6/31"));
  CHECK(lies("2001:db8::7", "2001:db8::/32"));
  CHECK_FALSE(lies("2001:db9::7", "2001:db8::/32"));
  CHECK(lies("::1", "0:0:0:0:0:0:0:1"));
  CHECK(lies("::ffff:10.0.0.1", "10.0.0.0/8"));
  CHECK_FALSE(lies("unknown", "0.0.0.0/0"));
}

TEST_CASE("a condition on what the request does not say") {
  CHECK_FALSE(holds(R"("StringLike": {"aws:Referer": "http://example.org/*"})", {}));
  CHECK(holds(R"("StringLikeIfExists": {"aws:Referer": "http://example.org/*"})", {}));
  CHECK(holds(R"("StringNotEquals": {"s3:x-amz-acl": "public-read"})", {}));
  CHECK(holds(R"("Null": {"s3:x-amz-acl": "true"})", {}));
  CHECK_FALSE(holds(R"("Null": {"s3:x-amz-acl": "false"})", {}));
  const Facts names{{"s3:requestobjecttagkeys", {"a", "b"}}};
  CHECK(
      holds(R"("ForAllValues:StringEquals": {"s3:RequestObjectTagKeys": ["a", "b", "c"]})", names));
  CHECK_FALSE(holds(R"("ForAllValues:StringEquals": {"s3:RequestObjectTagKeys": ["a"]})", names));
  CHECK(holds(R"("ForAnyValue:StringEquals": {"s3:RequestObjectTagKeys": ["a"]})", names));
  CHECK(holds(R"("ForAllValues:StringEquals": {"s3:RequestObjectTagKeys": ["a"]})", {}));
  CHECK_FALSE(holds(R"("ForAnyValue:StringEquals": {"s3:RequestObjectTagKeys": ["a"]})", {}));
}

TEST_CASE("variables are taken as they are") {
  const std::string home = R"("Action": "s3:*", "Resource": "arn:aws:s3:::home/${aws:username}/*")";
  const auto policy = Policy::parse_user_policy(statement(home));
  REQUIRE(policy);
  const auto may = [&](const char* name, const char* key) {
    return allows(*policy, ask("s3:GetObject", key, name, {{"aws:username", {name}}}));
  };
  CHECK(may("alice", "home/alice/x"));
  CHECK_FALSE(may("alice", "home/bob/x"));
  CHECK_FALSE(may("*", "home/bob/x"));
  CHECK(may("*", "home/*/x"));
  CHECK_FALSE(allows(*policy, ask("s3:GetObject", "home//x")));
}

TEST_CASE("a policy is public when it allows all the world something") {
  const auto is_public = [](std::string_view principal, std::string_view more) {
    const auto policy = Policy::parse_bucket_policy(
        statement(fmt::format(R"("Principal": {}, "Action": "s3:*", "Resource": "*"{})", principal,
                              more)),
        "b");
    REQUIRE(policy);
    return policy->is_public();
  };
  CHECK(is_public(R"("*")", ""));
  CHECK_FALSE(is_public(R"({"AWS": "arn:aws:iam:::user/alice"})", ""));
  CHECK_FALSE(
      is_public(R"("*")", R"(, "Condition": {"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}})"));
  CHECK(is_public(R"("*")", R"(, "Condition": {"IpAddress": {"aws:SourceIp": "0.0.0.0/0"}})"));
  CHECK(is_public(R"("*")", R"(, "Condition": {"NotIpAddress": {"aws:SourceIp": "10.0.0.0/8"}})"));
  const auto with = [&](std::string_view condition) {
    return is_public(R"("*")", fmt::format(R"(, "Condition": {{{}}})", condition));
  };
  for (const char* open :
       {R"("StringLike": {"aws:UserAgent": "x"})",
        R"("IpAddress": {"aws:SourceIp": ["0.0.0.0/1", "128.0.0.0/1"]})",
        R"("IpAddress": {"aws:SourceIp": ["10.0.0.0/8", "2.0.0.0/7"]})",
        R"("IpAddress": {"aws:SourceIp": "::ffff:0:0/96"})",
        R"("IpAddress": {"aws:SourceIp": "::/64"})",
        R"("IpAddress": {"aws:SourceIp": "2000::/31"})",
        R"("IpAddressIfExists": {"aws:SourceIp": "10.0.0.0/8"})",
        R"("StringLike": {"aws:SourceIp": "*"})", R"("Null": {"aws:userid": "true"})",
        R"("Null": {"aws:userid": "false"})", R"("StringEquals": {"aws:userid": "${aws:userid}"})",
        R"("ForAllValues:StringEquals": {"aws:userid": "x"})",
        R"("StringLike": {"aws:SourceVpc": "vpc-*"})"})
    CHECK_MESSAGE(with(open), open);
  for (const char* limited :
       {R"("IpAddress": {"aws:SourceIp": ["2001:db8::/32", "fd00::/8"]})",
        R"("StringEquals": {"aws:userid": "x"})", R"("StringLike": {"aws:SourceVpc": "vpc-1"})"})
    CHECK_FALSE_MESSAGE(with(limited), limited);
  std::string networks = R"("0.0.0.0/8")";
  for (int i = 1; i < 256; ++i) networks += fmt::format(R"(, "{}.0.0.0/8")", i);
  CHECK(with(fmt::format(R"("IpAddress": {{"aws:SourceIp": [{}]}})", networks)));
}

TEST_CASE("wildcards take no longer than both texts allow") {
  std::string stars;
  while (stars.size() < 10'000) stars += "*a";
  CHECK_FALSE(
      PolicyPattern(stars + "b", PolicyPattern::Kind::kWild).matches(std::string(1024, 'a')));
}

TEST_CASE("wildcards match as a slow obvious matcher does") {
  const auto slow = [](this const auto& self, std::string_view pattern,
                       std::string_view text) -> bool {
    if (pattern.empty()) return text.empty();
    if (pattern[0] == '*')
      return self(pattern.substr(1), text) || (!text.empty() && self(pattern, text.substr(1)));
    return !text.empty() && (pattern[0] == '?' || pattern[0] == text[0]) &&
           self(pattern.substr(1), text.substr(1));
  };
  Random random(3);
  const auto draw = [&](std::string_view letters) {
    std::string out;
    for (uint64_t n = random.below(8); n > 0; --n) out += letters[random.below(letters.size())];
    return out;
  };
  for (int i = 0; i < 20'000; ++i) {
    const std::string pattern = draw("ab*?");
    const std::string text = draw("ab");
    REQUIRE_MESSAGE(
        PolicyPattern(pattern, PolicyPattern::Kind::kWild).matches(text) == slow(pattern, text),
        pattern, " ", text);
  }
}

TEST_CASE("an evaluation that runs out of steps denies") {
  const std::string costly =
      fmt::format(R"("Action": "*", "Resource": "*", "Condition": {{"StringLike": )"
                  R"({{"aws:Referer": "*{}b"}}}})",
                  std::string(2'000, 'a'));
  const auto judge = [&](std::string_view effect, const std::string& referer) {
    return Policy::parse_user_policy(statement(costly, effect))
        .value()
        .decision_for(ask("s3:GetObject", "b/k", "alice", {{"aws:referer", {referer}}}));
  };
  const std::string long_text(16'000, 'a');
  CHECK_EQ(judge("Deny", "aaa"), PolicyDecision::kSilent);
  CHECK_EQ(judge("Deny", long_text), PolicyDecision::kDenied);
  CHECK_EQ(judge("Allow", std::string(2'000, 'a') + 'b'), PolicyDecision::kAllowed);
  CHECK_EQ(judge("Allow", long_text + 'b'), PolicyDecision::kSilent);
}

TEST_CASE("a value of the request that cannot be compared does not pass a Deny") {
  const auto policy = Policy::parse_user_policy(statement(
      R"("Action": "*", "Resource": "*", "Condition": {"NumericGreaterThan": {"s3:max-keys": 9}})",
      "Deny"));
  const auto judge = [&](const char* value) {
    return policy.value().decision_for(
        ask("s3:ListBucket", "b", "alice", {{"s3:max-keys", {value}}}));
  };
  CHECK_EQ(judge("9"), PolicyDecision::kSilent);
  CHECK_EQ(judge("99999999999999999999"), PolicyDecision::kDenied);
}

TEST_CASE("a variable without a value stands for its default") {
  const auto policy = Policy::parse_user_policy(
      statement(R"("Action": "s3:*", "Resource": "arn:aws:s3:::b/${aws:username, 'guest'}/*")"));
  REQUIRE(policy);
  CHECK(allows(*policy, ask("s3:GetObject", "b/guest/k")));
  CHECK_FALSE(allows(*policy, ask("s3:GetObject", "b/guest/k", "al", {{"aws:username", {"al"}}})));
}

TEST_CASE("the tags of an object are needed only by statements that can apply") {
  for (const char* use :
       {R"("Resource": "*", "Condition": {"Null": {"s3:ExistingObjectTag/a": true}})",
        R"("Resource": "arn:aws:s3:::b/${s3:ExistingObjectTag/a}/*")"}) {
    const auto policy =
        Policy::parse_user_policy(statement(R"("Action": "s3:Get*", )" + std::string(use)));
    CHECK(policy.value().needs_object_tags(ask("s3:GetObject", "b/k")));
    CHECK_FALSE(policy.value().needs_object_tags(ask("s3:PutObject", "b/k")));
  }
}

TEST_CASE("damaged policies are refused, or judged like others") {
  const std::string whole = R"({"Version": "2012-10-17", "Id": "x", "Statement": [{"Sid": "a",
    "Effect": "Allow", "Principal": {"AWS": ["arn:aws:iam::1:user/alice", "*"]},
    "Action": ["s3:Get*"],
    "Resource": "arn:aws:s3:::b/${aws:username}/*", "Condition": {"ForAnyValue:StringLikeIfExists":
    {"aws:Referer": ["http://*", "?"]}, "IpAddress": {"aws:SourceIp": "2001:db8::/32"},
    "DateLessThan": {"aws:CurrentTime": "2026-05-02T00:00:00Z"}, "Null": {"s3:prefix": true}}}]})";
  Random random(7);
  size_t read = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string text = whole;
    for (uint64_t changes = random.between(1, 4); changes > 0; --changes) {
      const size_t at = random.below(text.size());
      if (random.chance(1, 3)) text.erase(at, random.between(1, 8));
      if (random.chance(1, 3)) text.insert(at, text.substr(random.below(text.size()), 9));
      text[random.below(text.size())] = whole[random.below(whole.size())];
    }
    const Policy policy = Policy::load_bucket_policy(text, "b");
    read += policy.flaw().empty() ? 1 : 0;
    (void)policy.decision_for(
        ask("s3:GetObject", "b/alice/k", "alice", {{"aws:sourceip", {"::1"}}}));
    (void)policy.is_public();
  }
  CHECK(read > 50);
}

}  // namespace dogfs::s3
