#include "nodes/gateway/import/settings_import.h"

#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/s3/json_reader.h"
#include "nodes/gateway/auth/users.h"
#include "nodes/gateway/objects/import_record.h"

namespace dogfs::nodes {
namespace {

// A setting that no import copies. It is in use if its document has `sign` more than `usual` times.
struct UncopiedSetting {
  std::string_view name;
  std::string_view selector;
  std::string_view sign;
  size_t usual = 0;

  bool is_used_in(std::string_view document) const {
    size_t count = 0;
    for (size_t at = 0; (at = document.find(sign, at)) != std::string_view::npos; ++at) ++count;
    return count > usual;
  }
};
constexpr auto kUncopiedSettings =
    std::to_array<UncopiedSetting>({{"ACL", "acl", "</Grant>", 1},
                                    {"notifications", "notification", "</Event>"},
                                    {"replication", "replication", "</Rule>"},
                                    {"exclusions from versioning", "versioning", "<Exclude"},
                                    {"website", "website", "</WebsiteConfiguration>"}});

// MinIO prints the actions and resources of a policy in another order each time.
void sort_policy_lists(nlohmann::json& value) {
  if (!value.is_structured()) return;
  for (nlohmann::json& child : value) sort_policy_lists(child);
  if (value.is_array() && !value.empty() && value.front().is_string())
    std::sort(value.begin(), value.end());
}

// The policy in a fixed form, and with the name that the bucket has here.
std::string policy_for_copy(std::string policy, const ImportRequest& request) {
  if (auto json = s3::read_json_object(policy)) {
    sort_policy_lists(*json);
    policy = json->dump();
  }
  for (const char end : {'"', '/'}) {
    const std::string old = fmt::format("{}{}{}", s3::kResourcePrefix, request.from.bucket, end);
    const std::string next = fmt::format("{}{}{}", s3::kResourcePrefix, request.to, end);
    for (size_t at = 0; (at = policy.find(old, at)) != std::string::npos; at += next.size())
      policy.replace(at, old.size(), next);
  }
  return policy;
}

// MinIO can keep a number of versions whatever their age, but S3 demands an age. Gives such rules
// the least age, and returns whether there were any.
bool add_missing_noncurrent_days(std::string& lifecycle) {
  constexpr std::string_view kBegin = "<NoncurrentVersionExpiration>";
  constexpr std::string_view kEnd = "</NoncurrentVersionExpiration>";
  std::string completed;
  std::string_view rest = lifecycle;
  for (size_t end = 0; (end = rest.find(kEnd, 1)) != std::string_view::npos;
       rest.remove_prefix(end)) {
    const std::string_view before = rest.substr(0, end);
    const std::string_view action = before.substr(std::min(before.rfind(kBegin), end));
    completed += before;
    if (action.contains("<NewerNoncurrentVersions>") && !action.contains("<NoncurrentDays"))
      completed += "<NoncurrentDays>1</NoncurrentDays>";
  }
  completed += rest;
  return std::exchange(lifecycle, completed) != completed;
}

Task<Result<void>> store_in_turn(ImportRun& run, LabelChanges changes) {
  ObjectRequest request = run.link.request_here();
  CO_TRY_VOID(from_s3(co_await run.objects.change_bucket(request, [&] { return changes; })));
  co_return co_await run.reload_bucket();
}

Task<Result<void>> store_with_record(ImportRun& run, LabelChanges changes, ImportRecord record) {
  changes.labels.push_back(
      {metadata::LabelKind::kXattr, std::string(kImportRecordLabel), record.text()});
  co_return co_await store_in_turn(run, std::move(changes));
}

}  // namespace

Task<Result<void>> SettingsImport::before_objects(std::string versioning) {
  using enum BucketSetting;
  CO_TRY_VOID(co_await open_bucket());
  if (run_.with_versions) CO_TRY_VOID(co_await prepare_versioning(std::move(versioning)));
  if (run_.request.settings == ImportedSettings::kNever) co_return Result<void>();
  for (const BucketSetting setting :
       {kObjectLock, kEncryption, kPublicAccessBlock, kPolicy, kCors, kTags, kLifecycle}) {
    const auto outcome = co_await begin(setting);
    if (const auto& fatal = run_.remote.fatal_error()) co_return fail(*fatal);
    report(name_of_setting(setting), outcome);
    if (!outcome && (setting == kPolicy || setting == kPublicAccessBlock))
      run_.counts.refusals.push_back(
          fmt::format("the bucket's {}: {}", name_of_setting(setting), outcome.error().message));
  }
  run_.reads_acls = co_await run_.remote.uses_acls();
  co_return Result<void>();
}

Task<Result<void>> SettingsImport::after_objects() {
  if (run_.request.settings == ImportedSettings::kNever) co_return Result<void>();
  CO_TRY_VOID(co_await run_.reload_bucket());
  for (const auto& [setting, value] : deferred_)
    report(name_of_setting(setting), co_await follow(setting, value));
  for (const UncopiedSetting& setting : kUncopiedSettings) {
    const auto document = co_await run_.remote.setting(std::string(setting.selector));
    if (const auto& fatal = run_.remote.fatal_error()) co_return fail(*fatal);
    if (!document)
      report(setting.name, fail(document.error().as(Code::kUnsupported)));
    else if (setting.is_used_in(*document))
      report(setting.name, fail(Code::kUnsupported, "an import does not copy this setting"));
  }
  co_return Result<void>();
}

// Only an error that another run may not meet counts as a failure.
void SettingsImport::report(std::string_view setting, const Result<void>& outcome) {
  if (outcome) return;
  const std::string subject = fmt::format("the bucket's {}", setting);
  if (outcome.error().is(Code::kUnavailable))
    run_.add_failure(subject, outcome.error());
  else
    run_.add_difference(subject, outcome.error().message);
}

Task<Result<void>> SettingsImport::open_bucket() {
  if (const auto found = co_await run_.reload_bucket(); !found) {
    if (!found.error().is(Code::kNotFound)) co_return found;
    const auto made = co_await run_.objects.create_bucket(run_.request.to, {});
    if (!made && made.error().code != s3::ErrorCode::kBucketAlreadyExists) co_return from_s3(made);
    CO_TRY_VOID(co_await run_.reload_bucket());
  }
  if (run_.request.settings == ImportedSettings::kNever) co_return Result<void>();
  ImportRecord record = ImportRecord::of(run_.bucket->info.labels);
  copies_ = record.is_from(run_.source);
  if (copies_) co_return Result<void>();
  ObjectRequest request{.bucket_name = run_.request.to};
  CO_TRY(page, from_s3(co_await run_.objects.list(request, {.limit = 1}, true)));
  if (run_.request.settings != ImportedSettings::kAlways && !run_.is_way_back &&
      (page.more || !page.objects.empty()))
    co_return Result<void>();
  record.set_origin(run_.source);
  const auto stored = co_await store_with_record(run_, {}, record);
  copies_ = stored.has_value();
  // A user who may only write objects can still import them.
  co_return stored || stored.error().is(Code::kDenied) ? Result<void>() : stored;
}

// Versions need versioning, but the import does not overrule an owner who has suspended it.
Task<Result<void>> SettingsImport::prepare_versioning(std::string versioning) {
  constexpr BucketSetting kSetting = BucketSetting::kVersioning;
  if (!copies_ && run_.bucket->versioning == metadata::Versioning::kNever)
    CO_TRY_VOID(co_await store_in_turn(run_, changes_for_setting(kSetting, "Enabled")));
  const auto followed = co_await follow(kSetting, versioning);
  if (run_.bucket->versioning == metadata::Versioning::kNever) co_return followed;
  if (!followed && run_.bucket->versioning == metadata::Versioning::kSuspended)
    co_return fail(Code::kPrecondition,
                   "the other bucket has versions, but versioning is suspended in {}; enable it, "
                   "or give --latest",
                   run_.request.to);
  report(name_of_setting(kSetting), followed);
  co_return Result<void>();
}

Task<Result<std::string>> SettingsImport::read(BucketSetting setting) {
  CO_TRY(document, co_await run_.remote.setting(std::string(selector_of_setting(setting))));
  if (document.empty()) co_return document;
  if (setting == BucketSetting::kPolicy && document.size() <= s3::kPolicyBytesMax)
    document = policy_for_copy(std::move(document), run_.request);
  const bool keeps_longer =
      setting == BucketSetting::kLifecycle && add_missing_noncurrent_days(document);
  CO_TRY(value, parse_bucket_setting(setting, run_.request.to, document));
  if (keeps_longer)
    report(name_of_setting(setting), fail(Code::kUnsupported,
                                          "a rule that only counts versions gets NoncurrentDays 1 "
                                          "here, so surplus versions expire later"));
  co_return value;
}

Task<Result<void>> SettingsImport::begin(BucketSetting setting) {
  CO_TRY(value, co_await read(setting));
  const bool is_lock = setting == BucketSetting::kObjectLock;
  const std::string idle = is_lock ? plain_object_lock() : "";
  const std::string here = value_of_setting(setting, *run_.bucket);
  if (setting == BucketSetting::kLifecycle && run_.keeps_all() && !value.empty() && value != here)
    co_return fail(Code::kUnsupported, "it could remove versions, so only --delete copies it");
  // Rules that are in force already are replaced at once, since outdated rules do more harm.
  const bool defers = (is_lock || setting == BucketSetting::kLifecycle) && !value.empty() &&
                      (here.empty() || here == idle);
  if (!defers) co_return co_await follow(setting, std::move(value));
  if (is_lock && here.empty()) CO_TRY_VOID(co_await follow(setting, idle));
  deferred_[setting] = std::move(value);
  co_return Result<void>();
}

// Whether the other store's value replaces a value that was set here. On the way back, the values
// here are older than the failover. But the standby may never have got lifecycle rules or a key.
bool SettingsImport::overrules(BucketSetting setting, const std::string& value,
                               ChangedSide side) const {
  using enum BucketSetting;
  if (!run_.follows() || (value.empty() && (setting == kLifecycle || setting == kEncryption)))
    return false;
  return run_.is_way_back ||
         (side == ChangedSide::kBoth && (setting == kPolicy || setting == kPublicAccessBlock));
}

Task<Result<void>> SettingsImport::follow(BucketSetting setting, std::string value) {
  const auto field = static_cast<size_t>(setting);
  ImportRecord record = ImportRecord::of(run_.bucket->info.labels);
  const ChangedSide side =
      record.changed_side(field, {value_of_setting(setting, *run_.bucket), value});
  LabelChanges changes;
  if (side == ChangedSide::kNeither) {
    if (!copies_ || record.has_copied(field, value)) co_return Result<void>();
  } else {
    if (side != ChangedSide::kThere && !overrules(setting, value, side))
      co_return fail(Code::kExists, "the setting that was made here stays");
    if (!copies_)
      co_return fail(Code::kExists, "not copied to a bucket with other objects; give --settings");
    CO_TRY_VOID(co_await check_setting_fits(run_.objects, run_.bucket, setting, value));
    if (setting == BucketSetting::kPolicy) CO_TRY_VOID(co_await check_principals(value));
    changes = changes_for_setting(setting, value);
  }
  record.set_copied(field, value);
  CO_TRY_VOID(co_await store_with_record(run_, std::move(changes), record));
  if (side != ChangedSide::kNeither) ++run_.counts.settings;
  co_return Result<void>();
}

Task<Result<void>> SettingsImport::check_principals(std::string policy) {
  const auto parsed = s3::Policy::load_bucket_policy(policy, run_.request.to);
  Users users(run_.env, run_.link.client, "");
  for (const s3::NamedPrincipal& principal : parsed.principals()) {
    if (principal.name == kRootId || s3::is_person_id(principal.id)) continue;
    CO_TRY(user, co_await users.find_user(principal.name));
    if (!principal.id.empty() && principal.id != user.id)
      co_return fail(Code::kNotFound, "there is no user {}", principal.id);
  }
  co_return Result<void>();
}

}  // namespace dogfs::nodes
