#include "sim/run/workloads/objects/random_policies.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "sim/run/workloads/objects/random_settings.h"

namespace dogfs::sim {
namespace {

using model::Comparison;
using model::ConditionKey;

// One to three values, more often few.
auto generate_list(Random& random, auto draw) {
  std::vector<decltype(draw())> list{draw()};
  while (list.size() < 3 && random.chance(2, 5)) list.push_back(draw());
  return list;
}

std::string generate_operand(Random& random, const model::Condition& condition) {
  if (condition.comparison == Comparison::kNull) return random.chance(1, 2) ? "true" : "false";
  std::string value = generate_fact(random, condition.key);
  if (condition.key == ConditionKey::kSourceIp)
    return value + pick_from(random, std::array{"", "/32", "/25", "/24", "/23", "/16"});
  if (condition.comparison == Comparison::kLike && random.chance(1, 2))
    return random.chance(1, 2) ? value.substr(0, 1) + '*' : value.replace(0, 1, "?");
  const bool is_word = condition.key <= ConditionKey::kTagKeys;
  if (is_word && random.chance(1, 4)) value[0] = static_cast<char>(value[0] - 'a' + 'A');
  return value;
}

model::Condition generate_condition(Random& random, ConditionKey key, PolicyRange range) {
  model::Condition condition{.key = key, .values = {}};
  if (key <= ConditionKey::kTagKeys)
    condition.comparison = static_cast<Comparison>(random.below(3));
  if ((key == ConditionKey::kMaxKeys || key == ConditionKey::kEpochTime) && random.chance(2, 3))
    condition.comparison = static_cast<Comparison>(random.between(3, 6));
  condition.negated = condition.comparison <= Comparison::kLike &&
                      key != ConditionKey::kSecureTransport && random.chance(1, 3);
  // S3 does not say whether a listing of a whole bucket has an empty prefix or none.
  if (key != ConditionKey::kListPrefix || range == PolicyRange::kWhole) {
    if (random.chance(1, 8)) condition = {key, Comparison::kNull, {}};
    condition.if_exists = condition.comparison != Comparison::kNull && random.chance(1, 4);
  }
  if (key == ConditionKey::kTagKeys && condition.comparison != Comparison::kNull)
    condition.quantifier = static_cast<model::Condition::Quantifier>(random.between(1, 2));
  condition.values = generate_list(random, [&] { return generate_operand(random, condition); });
  if (condition.comparison == Comparison::kNull || key == ConditionKey::kSecureTransport)
    condition.values.resize(1);
  return condition;
}

// Gives the statement its actions, and returns the condition keys that only those actions have.
std::vector<ConditionKey> choose_actions(Random& random, model::Statement& statement) {
  // clang-format off
  constexpr std::string_view kActions[] = {
      "s3:*", "s3:Get*", "s3:Delete*", "s3:GetObject", "s3:GetObject", "s3:GetObjectVersion",
      "s3:PutObject", "s3:PutObject", "s3:DeleteObject", "s3:DeleteObjectVersion", "s3:ListBucket",
      "s3:ListBucketVersions", "s3:PutObjectTagging", "s3:PutObjectVersionTagging",
      "s3:GetObjectTagging", "s3:PutObjectAcl", "s3:PutObjectRetention", "s3:PutObjectLegalHold",
      "s3:BypassGovernanceRetention", "s3:AbortMultipartUpload", "s3:PutBucketVersioning",
      "s3:???Object"};
  // clang-format on
  switch (random.below(8)) {
    case 0:
      statement.actions = {"s3:GetObject", "s3:GetObjectVersion", "s3:GetObjectTagging"};
      return {ConditionKey::kExistingTag};
    case 1:
      statement.actions = {"s3:PutObject"};
      return {ConditionKey::kRequestTag, ConditionKey::kTagKeys};
    case 2:
      statement.actions = {"s3:ListBucket", "s3:ListBucketVersions"};
      return {ConditionKey::kListPrefix, ConditionKey::kMaxKeys};
    default:
      statement.actions =
          generate_list(random, [&] { return std::string(pick_from(random, kActions)); });
      statement.not_actions = random.chance(1, 8);
      return {};
  }
}

}  // namespace

std::string generate_fact(Random& random, ConditionKey key) {
  constexpr int64_t kSomeSecond = 1'700'000'000;
  switch (key) {
    case ConditionKey::kExistingTag:
    case ConditionKey::kRequestTag: return generate_tag(random);
    case ConditionKey::kListPrefix: return pick_from(random, std::array{"a", "a/", "d/"});
    case ConditionKey::kUserName: return pick_from(random, std::array{"alice", "bob", "carol"});
    case ConditionKey::kTagKeys: return pick_from(random, std::array{"colour", "shape", "size"});
    case ConditionKey::kMaxKeys: return std::to_string(random.between(9, 11));
    case ConditionKey::kEpochTime: return std::to_string(kSomeSecond + random.below(3));
    case ConditionKey::kSourceIp:
      return fmt::format("10.0.{}.{}", random.below(3), random.between(127, 128));
    case ConditionKey::kSecureTransport: break;
  }
  return random.chance(1, 2) ? "true" : "false";
}

model::Statement generate_statement(Random& random, PolicyRange range) {
  model::Statement statement{.deny = random.chance(1, 2), .actions = {}};
  statement.prefixes = generate_list(
      random, [&] { return random.chance(1, 8) ? std::string("*/") : generate_prefix(random); });
  statement.not_prefixes = random.chance(1, 8);
  const auto is_in_range = [range](ConditionKey key) {
    return range == PolicyRange::kWhole || key <= ConditionKey::kUserName;
  };
  for (const ConditionKey key : choose_actions(random, statement))
    if (is_in_range(key) && random.chance(3, 4))
      statement.conditions.push_back(generate_condition(random, key, range));
  for (const ConditionKey key : {ConditionKey::kUserName, ConditionKey::kEpochTime,
                                 ConditionKey::kSourceIp, ConditionKey::kSecureTransport})
    if (is_in_range(key) && random.chance(1, 5))
      statement.conditions.push_back(generate_condition(random, key, range));
  return statement;
}

model::Policy generate_bucket_policy(Random& random, PolicyRange range) {
  model::Policy policy;
  for (uint64_t i = random.between(1, 4); i > 0; --i)
    policy.push_back(generate_statement(random, range));
  if (random.chance(1, 2)) {
    const auto place = static_cast<ptrdiff_t>(random.below(policy.size() + 1));
    policy.insert(policy.begin() + place, {.actions = {"s3:*"}});
  }
  // No object is green, so this changes no decision. But the gateway has to look the object up,
  // and to decide again if the object changes before the request commits.
  if (random.chance(2, 3))
    policy.push_back({.deny = true,
                      .actions = {"s3:PutObject", "s3:AbortMultipartUpload"},
                      .conditions = {{.key = ConditionKey::kExistingTag, .values = {"green"}}}});
  for (model::Statement& statement : policy) {
    if (random.chance(1, 2)) continue;
    statement.principals =
        generate_list(random, [&] { return static_cast<model::Requester>(random.between(1, 3)); });
    statement.not_principals = statement.deny && random.chance(1, 4);
  }
  return policy;
}

}  // namespace dogfs::sim
