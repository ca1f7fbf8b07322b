// Tests that policies fail closed: errors are reported by position, and a broken Deny denies.
#include <map>

#include <fmt/format.h>

#include "core/s3/policy/policy.h"

#include "tests/doctest.h"

namespace dogfs::s3 {
namespace {

using Elements = std::map<std::string, std::string>;

// Builds a policy whose second statement covers reading b/*. `changes` override its elements.
std::string policy_with(Elements changes, std::string_view effect = "Deny") {
  changes.insert({{"Principal", R"("*")"},
                  {"Action", R"("s3:GetObject")"},
                  {"Resource", R"("arn:aws:s3:::b/*")"}});
  std::string elements;
  for (const auto& [name, value] : changes)
    if (!value.empty()) elements += fmt::format(R"(, "{}": {})", name, value);
  return fmt::format(R"({{"Version": "2012-10-17", "Statement": [
      {{"Effect": "Allow", "Principal": "*", "Action": "s3:GetBucketAcl", "Resource": "*"}},
      {{"Effect": "{}"{}}}]}})",
                     effect, elements);
}

PolicyDecision evaluate_stored_policy(const std::string& text, std::string bucket = "b",
                                      std::string key = "k", std::string action = "s3:GetObject") {
  return Policy::load_bucket_policy(text, bucket)
      .decision_for({.action = std::move(action),
                     .resource = fmt::format("arn:aws:s3:::{}/{}", bucket, key),
                     .user = "alice",
                     .user_id = "alice.0123456789abcdef",
                     .facts = [](std::string_view) { return std::vector<std::string>(); }});
}

std::string refusal_of(const std::string& text) {
  const auto policy = Policy::parse_bucket_policy(text, "b");
  return policy ? "" : policy.error().message;
}

}  // namespace

TEST_CASE("a part that cannot be enforced is refused with its place, and denies if it is stored") {
  const std::vector<std::pair<std::string, std::string>> flaws = {
      {"Action", R"("s3:GetObjects")"},
      {"Action", R"("s3:Fetch*")"},
      {"Action", R"("GetObject")"},
      {"Action", R"("kms:Decrypt")"},
      {"Action", "[7]"},
      {"Principal", R"({"AWS": "alice"})"},
      {"Principal", R"({"AWS": "arn:aws:iam:::group/guests"})"},
      {"Principal", R"({"AWS": "arn:aws:iam:::role/alice"})"},
      {"Principal", R"({"AWS": "arn:aws:iam:::user/*"})"},
      {"Principal", R"({"AWS": "arn:aws:iam:::user/"})"},
      {"Principal", R"({"AWS": "arn:aws:iam::user/alice"})"},
      {"Principal", R"({"Federated": "alice"})"},
      {"Resource", R"("b/*")"},
      {"Resource", R"("arn:aws:s3::b/*")"},
      {"Resource", R"("arn:aws:s3:eu-west-1::b/*")"},
      {"Resource", R"("arn:aws:s3:::b/${aws:PrincipalTag/team, 'all'}/*")"},
      {"Resource", R"("arn:aws:s3:::b/${aws:username, all}")"},
      {"Resource", R"("arn:aws:s3:::b/${aws:username")"},
      {"Resource", R"("arn:aws:s3:::b/${s3:RequestObjectTagKeys}")"},
      {"Condition", R"({"StringLike": {"s3:NoSuchKey": "*"}})"},
      {"Condition", R"({"StringLike": {"s3:ExistingObjectTag/": "*"}})"},
      {"Condition", R"({"StringSortOf": {"aws:Referer": "x"}})"},
      {"Condition", R"({"NumericLessThan": {"s3:TlsVersion": 1.2}})"},
      {"Condition", R"({"StringEquals": {"aws:Referer": "${aws:nobody}"}})"},
      {"Condition", R"({"StringEquals": {"aws:Referer": ["x", null]}})"},
      {"Condition", R"({"StringEquals": {"aws:SourceIp": "10.0.0.0/8"}})"},
      {"Condition", R"({"IpAddress": {"aws:username": "10.0.0.0/8"}})"},
      {"Condition", R"({"ArnEquals": {"aws:PrincipalArn": "arn:aws:iam::1:user/alice"}})"},
      {"Condition", R"({"StringEquals": {}})"}};
  for (const auto& flaw : flaws) {
    const Elements changes{flaw};
    const std::string refusal = refusal_of(policy_with(changes));
    INFO(flaw.second, " gives: ", refusal);
    CHECK(refusal.starts_with("Statement 2, " + flaw.first + ": "));
    CHECK_FALSE(refusal_of(policy_with(changes, "Allow")).empty());
    CHECK(evaluate_stored_policy(policy_with(changes)) == PolicyDecision::kDenied);
    CHECK(evaluate_stored_policy(policy_with(changes, "Allow")) == PolicyDecision::kSilent);
  }
  CHECK_EQ(refusal_of(policy_with({})), "");
}

TEST_CASE("a Deny that could never hold is refused") {
  for (const Elements& idle :
       {Elements{{"Resource", R"("arn:aws:s3:::b")"}},
        Elements{{"Principal", R"({"AWS": "arn:aws:iam::123456789012:root"})"}},
        Elements{{"Action", R"(["s3:GetObject", "s3:ListBucket"])"}},
        Elements{{"Condition", R"({"StringLike": {"s3:prefix": "secret/*"}})"}}}) {
    CAPTURE(idle.begin()->second);
    CHECK_FALSE(refusal_of(policy_with(idle)).empty());
    CHECK_EQ(refusal_of(policy_with(idle, "Allow")), "");
    CHECK(evaluate_stored_policy(policy_with(idle)) == PolicyDecision::kDenied);
  }
  CHECK(refusal_of(policy_with({{"Principal", R"({"AWS": "root"})"}})).contains("root key"));
  CHECK_FALSE(Policy::parse_user_policy(R"({"Statement": {"Effect": "Deny", "Action": "s3:*",
      "Resource": "arn:aws:s3:::${aws:username}/*"}})"));
}

TEST_CASE("the understood parts of a stored policy keep their meaning") {
  const Elements two{{"Action", R"(["s3:GetObject", "s3:HeadObject"])"}};
  CHECK(evaluate_stored_policy(policy_with(two, "Allow")) == PolicyDecision::kAllowed);
  const Elements other{{"Action", R"("s3:PutObject")"}, {"Principal", R"({"AWS": "bob"})"}};
  CHECK(evaluate_stored_policy(policy_with(other)) == PolicyDecision::kSilent);
  const Elements all_but{{"Action", ""}, {"NotAction", R"("s3:GetObjects")"}};
  CHECK(evaluate_stored_policy(policy_with(all_but, "Allow")) == PolicyDecision::kSilent);
  CHECK(evaluate_stored_policy(policy_with(all_but)) == PolicyDecision::kDenied);
  CHECK(evaluate_stored_policy("{") == PolicyDecision::kDenied);
}

TEST_CASE("an exported policy allows the actions that exist here, and no others") {
  const std::string text = R"({"ID": "", "Version": "", "Statement": [
      {"Effect": "Allow", "Action": ["admin:Heal", "admin:ServerInfo"]},
      {"Effect": "Allow", "Action": ["kms:*"], "Resource": []},
      {"Effect": "Deny", "Action": "s3:ForceDeleteBucket", "Resource": "*"},
      {"Effect": "Allow", "Action": ["s3:HeadBucket", "s3:GetObject", "kms:Decrypt"],
       "Resource": ["arn:aws:kms:r:1:key/k", "*"], "NotAction": [], "Condition": null}]})";
  for (const std::string& whole : {text, R"({"PolicyName": "p", "Policy": )" + text + "}"}) {
    const auto policy = Policy::parse_user_policy(whole);
    REQUIRE(policy);
    const auto ruling = [&](std::string action) {
      return policy->decision_for({.action = std::move(action), .resource = "arn:aws:s3:::b/k"});
    };
    CHECK(ruling("s3:GetObject") == PolicyDecision::kAllowed);
    CHECK(ruling("admin:ServerInfo") == PolicyDecision::kAllowed);
    CHECK(ruling("s3:PutObject") == PolicyDecision::kSilent);
    CHECK(ruling("admin:CreateUser") == PolicyDecision::kSilent);
  }
  for (const char* unsafe : {R"("Effect": "Deny", "Action": "kms:Decrypt", "Resource": "*")",
                             R"("Effect": "Allow", "NotAction": "admin:Heal", "Resource": "*")",
                             R"("Effect": "Allow", "NotAction": [], "Resource": "*")",
                             R"("Effect": "Allow", "Action": ["admin:*", "s3:*"])"})
    CHECK_FALSE(Policy::parse_user_policy(fmt::format(R"({{"Statement": {{{}}}}})", unsafe)));
}

TEST_CASE("a renamed bucket keeps its denials, and loses permissions for its old name") {
  const Elements secret{{"Resource", R"("arn:aws:s3:::b/secret/*")"}};
  CHECK(evaluate_stored_policy(policy_with(secret), "new", "secret/k") == PolicyDecision::kDenied);
  CHECK(evaluate_stored_policy(policy_with(secret), "new", "open/k") == PolicyDecision::kSilent);
  CHECK(evaluate_stored_policy(policy_with(secret, "Allow"), "new", "secret/k") ==
        PolicyDecision::kSilent);
  const Elements wild{{"Resource", R"("arn:aws:s3:::b*")"}};
  CHECK(evaluate_stored_policy(policy_with(wild), "new") == PolicyDecision::kDenied);
  const Elements all_but{{"Resource", ""}, {"NotResource", R"("arn:aws:s3:::b/secret/*")"}};
  CHECK(evaluate_stored_policy(policy_with(all_but, "Allow"), "new", "secret/k") ==
        PolicyDecision::kSilent);
  CHECK_FALSE(Policy::load_bucket_policy(policy_with(secret), "new").flaw().empty());
}

TEST_CASE("a refusal gives line and column of broken JSON, and cites text harmlessly") {
  CHECK_EQ(refusal_of("{\n  \"Version\": x}"), "The policy is not valid JSON at line 2, column 14");
  CHECK_EQ(refusal_of(policy_with({{"Sid", R"("a\u001b")"}, {"Action", R"("s3:X")"}})),
           R"(Statement 2 (Sid "a\u001b"), Action: "s3:X" names no known action)");
}

}  // namespace dogfs::s3
