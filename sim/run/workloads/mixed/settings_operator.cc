#include "sim/run/workloads/mixed/settings_operator.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "sim/run/workloads/objects/documents.h"
#include "sim/run/workloads/objects/object_calls.h"

namespace dogfs::sim::mixed {
namespace {

constexpr uint64_t kMixedTrashSeconds = 15;
constexpr uint64_t kQuotaSlackRecordsMax = 12;
// Each of these storage policies tolerates one damaged server, the most that a run injects.
constexpr std::string_view kMixedPolicies[] = {"rep-2", "rs-2-1", "rep-3", "rs-2-2"};
constexpr std::string_view kSettingNames[] = {"versioning", "retention", "quota", "policy",
                                              "encryption"};

}  // namespace

SettingsOperator::SettingsOperator(OperatorClients clients, Workspaces& workspaces,
                                   const ClusterShape& shape)
    : env_(clients.env),
      client_(clients.client),
      workspaces_(workspaces),
      random_(clients.env.random().fork("settings")) {
  const uint32_t width_max = std::max(3U, placement::Policy::parse(shape.policy)->width());
  for (const std::string_view text : kMixedPolicies)
    if (const auto policy = placement::Policy::parse(text); policy->width() <= width_max)
      policies_.push_back(*policy);
}

Timeline::Change& SettingsOperator::begin(Workspace& workspace, Setting setting,
                                          const std::string& directory, uint64_t value) {
  const std::string_view name = kSettingNames[std::to_underlying(setting)];
  env_.log().info("sets {} of {} to {}", name, directory, value);
  if (workspace.is_ready) ++workspaces_.tally[fmt::format("mixed_set.{}", name)];
  return workspace.journal.timeline(setting, directory).begin(value, workspaces_.now());
}

template <class Answer>
Result<void> SettingsOperator::conclude(Timeline::Change& change, const Result<Answer>& answer) {
  if (answer) {
    change.confirmed = workspaces_.now();
    return {};
  }
  workspaces_.errors.judge("a setting", change.began, answer.error(), Code::kPrecondition);
  if (!answer.error().is(Code::kUnknown)) change.began = kNever;
  env_.log().info("the setting failed: {}", answer.error());
  return fail(answer.error());
}

Task<Result<void>> SettingsOperator::set_trash(bool on) {
  ++workspaces_.tally["mixed_set.trash"];
  auto& change = workspaces_.surroundings.trash.begin(on ? 1 : 0, workspaces_.now());
  co_return conclude(change, co_await client_.set_trash(on ? kMixedTrashSeconds : 0));
}

Task<Result<void>> SettingsOperator::set_label(std::string bucket, metadata::LabelChange label,
                                               Timeline::Change& change) {
  metadata::ChangeBucket request{.bucket = {bucket.substr(1)}, .labels = {std::move(label)}};
  // The oracles notice if a replacement of the tags takes versioning or retention along.
  request.replace_tags = random_.chance(1, 3);
  co_return conclude(change, co_await change_object(client_, std::move(request)));
}

Task<Result<void>> SettingsOperator::set_versioning(Workspace& workspace, std::string bucket,
                                                    uint64_t value) {
  return set_label(bucket,
                   {.name = std::string(metadata::kVersioningLabel),
                    .value = value == kVersionsOn ? "Enabled" : "Suspended"},
                   begin(workspace, Setting::kVersioning, bucket, value));
}

Task<Result<void>> SettingsOperator::set_retention(Workspace& workspace, std::string bucket,
                                                   bool on) {
  CO_TRY_VOID(co_await set_versioning(workspace, bucket, kVersionsOn));
  std::string text = xml_element("ObjectLockEnabled", "Enabled");
  const std::string rule = xml_element("Mode", "COMPLIANCE") + xml_element("Days", "1");
  if (on) text += xml_element("Rule", xml_element("DefaultRetention", rule));
  co_return co_await set_label(bucket,
                               {.name = std::string(metadata::kLockConfigurationLabel),
                                .value = xml_element("ObjectLockConfiguration", text)},
                               begin(workspace, Setting::kRetention, bucket, on ? 1 : 0));
}

Task<Result<void>> SettingsOperator::set_quota(Workspace& workspace, std::string directory,
                                               bool on) {
  metadata::Quota quota;
  if (on)
    quota.bytes = workspace.latest().bytes_below(directory, false) +
                  random_.between(1, kQuotaSlackRecordsMax) * workspace.journal.record_bytes;
  auto& change = begin(workspace, Setting::kQuota, directory, quota.bytes.value_or(kUnlimited));
  co_return conclude(change, co_await client_.set_quota(directory, quota));
}

Task<Result<void>> SettingsOperator::set_layout(Workspace& workspace, std::string directory) {
  const placement::Policy policy = pick(policies_, random_);
  const bool encrypts = workspace.is_secret || random_.chance(1, workspace.is_ready ? 3 : 8);
  auto& losses = begin(workspace, Setting::kLosses, directory, policy.parity_shards());
  auto& encryption = begin(workspace, Setting::kEncryption, directory, encrypts ? 1 : 0);
  const std::string key(encrypts ? metadata::kDefaultKeyName : "");
  const auto set =
      co_await client_.set_layout(directory, {.policy = policy, .encryption_key = key}, false);
  std::ignore = conclude(losses, set);
  co_return conclude(encryption, set);
}

// The first bucket mostly starts unversioned, so that it has hard links when versioning is enabled.
Task<Result<void>> SettingsOperator::add_workspace() {
  if (!has_key_) {
    CO_TRY_VOID(co_await client_.check_key(std::string(metadata::kDefaultKeyName)));
    CO_TRY_VOID(co_await set_trash(true));
    has_key_ = true;
  }
  Workspace& made =
      workspaces_.all.emplace_back(workspaces_.all.size() + 1, Random(random_.next()));
  made.journal.note(workspaces_.now(), Inventory());
  for (const std::string& directory : made.directories) {
    CO_TRY_VOID(co_await client_.make_directory(directory, true, std::nullopt));
    CO_TRY_VOID(co_await set_layout(made, directory));
  }
  if (random_.chance(1, 2)) CO_TRY_VOID(co_await set_quota(made, made.directories[1], true));
  if (random_.chance(2, 3))
    CO_TRY_VOID(co_await set_retention(made, made.tops[random_.chance(1, 6) ? 0 : 1], true));
  made.is_ready = true;
  co_return Result<void>();
}

Task<> SettingsOperator::change_a_setting() {
  const std::vector<Workspace*> choices = workspaces_.in_use();
  if (choices.empty()) co_return;
  Workspace& workspace = *pick(choices, random_);
  const bool has_links = std::ranges::any_of(workspace.latest().items, &InventoryItem::linked);
  const std::string& bucket = workspace.tops[has_links || random_.chance(1, 6) ? 0 : 1];
  const std::string& directory = pick(workspace.directories, random_);
  const bool on = random_.chance(3, 4);
  switch (random_.below(has_links ? 12 : 8)) {
    case 0: std::ignore = co_await set_trash(on); break;
    case 1: std::ignore = co_await set_retention(workspace, bucket, on); break;
    case 2: std::ignore = co_await set_quota(workspace, bucket, !on); break;
    case 3:
    case 4: std::ignore = co_await set_quota(workspace, directory, random_.chance(1, 2)); break;
    case 5:
    case 6: std::ignore = co_await set_layout(workspace, directory); break;
    default:
      std::ignore =
          co_await set_versioning(workspace, bucket, on ? kVersionsOn : kVersionsSuspended);
  }
}

}  // namespace dogfs::sim::mixed
