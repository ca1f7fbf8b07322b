#include "sim/run/workloads/objects/settings_trials.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "nodes/access/verdict_cache.h"
#include "sim/check/s3/expirations.h"
#include "sim/check/s3/rights.h"
#include "sim/run/workloads/objects/documents.h"
#include "sim/run/workloads/objects/random_policies.h"
#include "sim/run/workloads/objects/random_settings.h"

namespace dogfs::sim {
namespace {

using model::ConditionKey;
using model::Requester;
using model::RightsVerdict;

constexpr int kSettingsPerRun = 60;
constexpr int kQuestionsPerSetting = 16;
constexpr const char* kTrialBucket = "trial";
constexpr const char* kTrialUpload = "upload";
constexpr std::array kTrialKeys{"a", "a/b", "a-b", "d/e", "f"};

std::string trial_id_of(Requester who) {
  return who == Requester::kAnonymous ? "" : fmt::format("{}.1", name_of(who));
}

s3::Acl trial_acl_of(model::Acl acl, Requester owner) {
  constexpr std::array kCanned{"private", "public-read", "public-read-write", "authenticated-read"};
  return *s3::canned_acl(kCanned.at(std::to_underlying(acl)), trial_id_of(owner), "");
}

// Whether anybody from any network may use the statement.
bool is_public_statement(const model::Statement& statement) {
  return !statement.deny && statement.principals.empty() &&
         std::ranges::none_of(statement.conditions, [](const model::Condition& condition) {
           return condition.key == ConditionKey::kSourceIp && !condition.negated &&
                  !condition.if_exists && condition.comparison != model::Comparison::kNull;
         });
}

// One caller and one bucket, for the model and for the product.
class AccessTrial {
 public:
  explicit AccessTrial(Random& random)
      : random_(random), who_(static_cast<Requester>(random.between(1, 4))) {}

  // Fails if the product refuses a policy.
  s3::Result<> set_up() {
    TRY_VOID(set_up_bucket());
    if (who_ == Requester::kAnonymous) return {};
    caller_.id = trial_id_of(who_);
    caller_.name = name_of(who_);
    for (uint64_t i = random_.below(4); i > 0; --i) {
      TRY(policy, draw_user_policy(site_.user_policies[std::to_underlying(who_)]));
      caller_.policies.push_back(std::move(policy));
    }
    if (!random_.chance(1, 5)) return {};
    documents_ += " of the session:";
    TRY(policy, draw_user_policy(session_.emplace()));
    caller_.session_policy = std::move(policy);
    return {};
  }

  void ask(Violations& violations, Tally& tally) {
    constexpr std::array kActions{"s3:GetObject",  "s3:GetObject",    "s3:PutObject",
                                  "s3:ListBucket", "s3:DeleteObject", "s3:PutObjectAcl"};
    const model::Version object{.tag = random_.chance(2, 3) ? generate_tag(random_) : "",
                                .owner = static_cast<Requester>(random_.between(1, 3)),
                                .acl = static_cast<model::Acl>(random_.below(4))};
    model::RightsQuestion question{.who = who_, .action = pick_from(random_, kActions)};
    if (question.action != "s3:ListBucket") question.key = pick_from(random_, kTrialKeys);
    question.of_new_object = question.action == "s3:PutObject";
    if (!question.key.empty() && !question.of_new_object) question.object = &object;
    draw_facts(question);
    const RightsVerdict expected = expected_for(question);
    const bool allowed = is_allowed(question);
    ++tally[allowed ? "settings.allowed" : "settings.denied"];
    if (expected == RightsVerdict::kUnspecified || allowed == (expected == RightsVerdict::kYes))
      return;
    violations.add(allowed ? Oracle::kRights : Oracle::kLockout,
                   "the access decision {} {} of '{}' for {}, with the tag '{}' and the facts{}, "
                   "under{}",
                   allowed ? "allows" : "denies", question.action, question.key, name_of(who_),
                   object.tag, facts_text(question), documents_);
  }

 private:
  s3::Result<> set_up_bucket() {
    state_.owner = static_cast<Requester>(random_.between(1, 2));
    state_.acl = static_cast<model::Acl>(random_.below(4));
    state_.owner_enforced = random_.chance(1, 3);
    state_.blocks_public_acls = random_.chance(1, 4);
    bucket_->name = kTrialBucket;
    bucket_->owner = trial_id_of(state_.owner);
    bucket_->acl = trial_acl_of(state_.acl, state_.owner);
    bucket_->ownership = state_.owner_enforced ? s3::kOwnerEnforced : "";
    bucket_->block = {.ignore_acls = state_.blocks_public_acls,
                      .restrict_buckets = random_.chance(1, 4)};
    if (random_.chance(1, 4)) return {};
    state_.policy = generate_bucket_policy(random_, PolicyRange::kWhole);
    const std::string document = policy_document(state_.policy, kTrialBucket, false);
    documents_ += ' ' + document;
    TRY(policy, s3::Policy::parse_bucket_policy(document, kTrialBucket));
    bucket_->policy = std::move(policy);
    // A public policy of a restricted bucket allows nothing to others than the owner.
    if (bucket_->block.restrict_buckets && who_ != state_.owner &&
        std::ranges::any_of(state_.policy, is_public_statement))
      std::erase_if(state_.policy, [](const model::Statement& each) { return !each.deny; });
    return {};
  }

  // Adds the statements of a new policy to `all`.
  s3::Result<s3::Policy> draw_user_policy(model::Policy& all) {
    model::Policy policy;
    for (uint64_t i = random_.between(1, 3); i > 0; --i)
      policy.push_back(generate_statement(random_, PolicyRange::kWhole));
    all.insert(all.end(), policy.begin(), policy.end());
    const std::string document = policy_document(policy, kTrialBucket, true);
    documents_ += ' ' + document;
    return s3::Policy::parse_user_policy(document);
  }

  void draw_facts(model::RightsQuestion& question) {
    const auto add = [&](ConditionKey key, uint64_t values) {
      for (; values > 0; --values) question.facts[key].push_back(generate_fact(random_, key));
    };
    for (const auto key :
         {ConditionKey::kEpochTime, ConditionKey::kSourceIp, ConditionKey::kSecureTransport})
      add(key, 1);
    if (question.key.empty()) add(ConditionKey::kListPrefix, random_.below(2));
    if (question.key.empty()) add(ConditionKey::kMaxKeys, random_.below(2));
    if (question.of_new_object) add(ConditionKey::kRequestTag, random_.below(2));
    if (question.of_new_object) add(ConditionKey::kTagKeys, random_.below(3));
  }

  static std::string facts_text(const model::RightsQuestion& question) {
    std::string text;
    for (const auto& [key, values] : question.facts)
      for (const std::string& value : values) text += fmt::format(" {}={}", name_of(key), value);
    return text;
  }

  RightsVerdict expected_for(const model::RightsQuestion& question) const {
    if (session_ && ruling_of(*session_, question) != RightsVerdict::kYes)
      return RightsVerdict::kNo;
    return right_to(site_, state_, question);
  }

  bool is_allowed(const model::RightsQuestion& asked) {
    using Object = nodes::AccessQuestion::Object;
    nodes::AccessFacts facts(asked.facts.at(ConditionKey::kSourceIp).front(),
                             asked.facts.at(ConditionKey::kSecureTransport).front() == "true");
    for (const auto& [key, values] : asked.facts)
      for (const std::string& value : values)
        if (key < ConditionKey::kEpochTime) facts.add(name_of(key), value);
    metadata::Labels labels;
    nodes::AccessQuestion question{
        .caller = caller_,
        .facts = facts,
        .action = asked.action,
        .bucket_name = kTrialBucket,
        .bucket = bucket_.get(),
        .key = asked.key,
        .object = asked.of_new_object ? Object::kNew : Object::kNotLookedUp,
        .now = std::stoll(asked.facts.at(ConditionKey::kEpochTime).front())};
    auto outcome = cache_.decide(question, bucket_);
    if (outcome == nodes::AccessVerdict::Outcome::kNeedsObject && asked.object != nullptr) {
      set_label(labels, metadata::LabelKind::kXattr, metadata::kAclLabel,
                s3::acl_text(trial_acl_of(asked.object->acl, asked.object->owner)));
      if (!asked.object->tag.empty())
        set_label(labels, metadata::LabelKind::kTag, model::kTagName, asked.object->tag);
      question.object = Object::kFound;
      question.labels = &labels;
      outcome = cache_.decide(question, bucket_);
    }
    return outcome == nodes::AccessVerdict::Outcome::kAllowed;
  }

  Random& random_;
  const Requester who_;
  model::AccountFacts site_;
  model::BucketState state_;
  std::optional<model::Policy> session_;
  nodes::Caller caller_;
  const std::shared_ptr<nodes::Bucket> bucket_ = std::make_shared<nodes::Bucket>();
  nodes::VerdictCache cache_;
  std::string documents_;
};

// Up to three versions of one key, the latest first. Their sizes lie around those of filters.
std::vector<model::Version> draw_trial_versions(Random& random) {
  std::vector<model::Version> versions;
  Instant replaced{};
  for (uint64_t age = random.between(1, 3); age > 0; --age) {
    const uint64_t size = random.below(4) * kLifecycleSizeStep + random.below(3);
    versions.push_back({.id = std::to_string(age),
                        .bytes = {{.length = size - std::min<uint64_t>(size, 1)}, 1},
                        .tag = random.chance(2, 3) ? generate_tag(random) : "",
                        .made = Instant(100s * age),
                        .noncurrent_since = replaced});
    replaced = versions.back().made;
  }
  return versions;
}

// The second at which the product lets that version expire.
int64_t expiry_in_product(const s3::Lifecycle& lifecycle, std::string_view key,
                          const model::Version& version, size_t place) {
  s3::LifecycleObject object{key, version.bytes.length(), std::vector<s3::Tag>()};
  if (!version.tag.empty()) object.tags->push_back({std::string(model::kTagName), version.tag});
  if (place == 0)
    return lifecycle.expiry_of_current(object, version.made.time_since_epoch() / 1s).at;
  const int64_t replaced = version.noncurrent_since.time_since_epoch() / 1s;
  return lifecycle.expiry_of_noncurrent(object, replaced, place - 1).at;
}

}  // namespace

void try_access_settings(Random random, Violations& violations, Tally& tally) {
  for (int settings = 0; settings < kSettingsPerRun; ++settings) {
    AccessTrial trial(random);
    if (const auto accepted = trial.set_up(); !accepted)
      return violations.add(Oracle::kS3Model, "a valid policy is refused: {}",
                            accepted.error().message);
    for (int question = 0; question < kQuestionsPerSetting; ++question)
      trial.ask(violations, tally);
  }
}

void try_lifecycle_settings(Random random, Violations& violations, Tally& tally) {
  const model::AccountFacts site{.day = 10s};
  for (int settings = 0; settings < kSettingsPerRun; ++settings) {
    model::BucketState bucket;
    bucket.lifecycle = generate_lifecycle(random);
    const std::string document = lifecycle_document(bucket.lifecycle);
    auto lifecycle = s3::read_new_lifecycle(document);
    if (!lifecycle)
      return violations.add(Oracle::kS3Model, "a valid lifecycle is refused: {}",
                            lifecycle.error().message);
    lifecycle->day = site.day / 1s;
    for (const char* key : kTrialKeys) {
      bucket.keys[key].versions = draw_trial_versions(random);
      bucket.keys[key].uploads.push_back({kTrialUpload, {.made = Instant(100s)}});
    }
    // The model allows an expiration one second early.
    std::map<std::pair<std::string, std::string>, int64_t> earliest;
    for (const auto& due : expirations(site, bucket, Instant(24h), Instant(24h))) {
      int64_t& second = earliest.try_emplace({due.key, due.id}, INT64_MAX).first->second;
      second = std::min<int64_t>(second, due.due.time_since_epoch() / 1s + 1);
    }
    tally["settings.expirations"] += earliest.size();
    for (const auto& [key, state] : bucket.keys) {
      const int64_t due = earliest.try_emplace({key, kTrialUpload}, INT64_MAX).first->second;
      if (const int64_t found = lifecycle->expiry_of_upload(key, 100).at; found != due)
        return violations.add(Oracle::kS3Model,
                              "a lifecycle aborts an upload of {} at second {} instead of {}: {}",
                              key, found, due, document);
      for (size_t place = 0; place < state.versions.size(); ++place) {
        const model::Version& version = state.versions[place];
        const int64_t expected = earliest.try_emplace({key, version.id}, INT64_MAX).first->second;
        if (const int64_t found = expiry_in_product(*lifecycle, key, version, place);
            found != expected)
          return violations.add(Oracle::kS3Model,
                                "a lifecycle expires version {} of {}, with {} bytes and the tag "
                                "'{}', at second {} instead of {}: {}",
                                place, key, version.bytes.length(), version.tag, found, expected,
                                document);
      }
    }
  }
}

}  // namespace dogfs::sim
