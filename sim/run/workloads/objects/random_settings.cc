#include "sim/run/workloads/objects/random_settings.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "sim/check/s3/bucket_state.h"
#include "sim/run/workloads/objects/random_policies.h"

namespace dogfs::sim {
namespace {

std::vector<std::string> hostile_keys() {
  std::string deep;
  for (int level = 0; level < 300; ++level) deep += "a/";
  const std::string long_name(300, 'n');
  std::string longest = "d/";
  while (longest.size() < 1024) longest += "\xc3\xa9";  // tests splits at UTF-8 boundaries
  return {"a/",
          "a//b",
          "a//",
          "..",
          "a/../b",
          "a/.",
          "/a",
          "%s3-own",
          "a/%s3-own",
          "%s3-uploads/x",
          "%s3-versions/a",
          "%s3-key:a",
          "d/",
          "d//e",
          "d/e/",
          "a b+c&<",
          "a0",
          long_name,
          long_name + "/b",
          "a/" + long_name,
          longest,
          deep + "b"};
}

}  // namespace

std::vector<std::string> generate_keys(Random& random, size_t count) {
  const std::vector<std::string> plain = {"a", "a/b", "a/b/c", "a-b", "d/e", "d/f", "f", "g"};
  const std::vector<std::string> hostile = hostile_keys();
  const uint64_t hostile_of_4 = random.below(4);
  std::vector<std::string> keys;
  for (size_t tries = 0; keys.size() < count; ++tries) {
    std::string key = pick_from(random, random.chance(hostile_of_4, 4) ? hostile : plain);
    if (tries > 3 * plain.size()) key = pick_from(random, plain) + std::to_string(tries);
    if (!model::has_item(keys, key)) keys.push_back(std::move(key));
  }
  return keys;
}

bool is_plain_key(std::string_view key) {
  return key.size() <= limits::kNameBytesMax && !key.starts_with('/') && !key.ends_with('/') &&
         !key.contains("//") && !key.contains('.') && !key.contains('%');
}

std::string generate_prefix(Random& random) {
  constexpr std::string_view kPrefixes[] = {"", "", "", "a", "a/", "d/"};
  return std::string(pick_from(random, kPrefixes));
}

std::string generate_tag(Random& random) { return random.chance(1, 2) ? "red" : "blue"; }

model::Lifecycle generate_lifecycle(Random& random) {
  const auto days = [&random](uint64_t of_4) {
    return random.chance(of_4, 4) ? static_cast<uint32_t>(random.between(1, 2)) : 0;
  };
  model::Lifecycle rules;
  for (uint64_t i = random.between(1, 3); i > 0; --i) {
    model::Rule rule{.prefix = generate_prefix(random), .days = days(2)};
    rule.noncurrent_days = days(rule.days > 0 ? 2 : 4);
    rule.newer_versions_kept = days(1);
    rule.disabled = random.chance(1, 8);
    // S3 allows neither a tag nor a size in a rule for uploads or delete markers.
    if (random.chance(1, 3)) {
      if (random.chance(2, 3)) rule.tag = generate_tag(random);
      rule.needs_second_tag = random.chance(1, 8);
      if (random.chance(1, 3)) rule.larger_than = random.below(2) * kLifecycleSizeStep;
      if (random.chance(1, 3)) rule.smaller_than = random.between(2, 3) * kLifecycleSizeStep;
    } else {
      rule.upload_days = days(2);
      rule.lone_markers = rule.days == 0 && random.chance(1, 2);
    }
    rules.push_back(std::move(rule));
  }
  return rules;
}

model::AccountFacts generate_site(Random random) {
  model::AccountFacts site;
  site.user_policies[std::to_underlying(model::Requester::kAlice)] = {
      {.actions = {"s3:CreateBucket"}}};
  model::Policy& carols = site.user_policies[std::to_underlying(model::Requester::kCarol)];
  carols.push_back({.actions = {random.chance(1, 2) ? "s3:*" : "s3:Get*", "s3:List*"}});
  for (uint64_t i = random.below(4); i > 0; --i)
    carols.push_back(generate_statement(random, PolicyRange::kOfBuckets));
  site.trash = random.chance(2, 3);
  site.day = 2s;
  return site;
}

}  // namespace dogfs::sim
