#include "core/namespace/rules/objects/locks.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/trash.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {
namespace {

// The cluster's clock advances in steps. This slack keeps a retention from outlasting its date.
constexpr int64_t kCountSlackSeconds = 3;
constexpr int64_t kLookAgainSecondsMax = 60;
constexpr int64_t kCountLagSecondsMax = 60;  // the counted clock advances at least this often
constexpr size_t kReleasesPerEntry = 1000;

bool locks_hold(const Tables& tables) {
  return tables.settings().settings.cluster_version >= kLocksVersion;
}

uint64_t clock_after(const Tables& tables, int64_t seconds) {
  return tables.settings().trash_clock +
         static_cast<uint64_t>(std::max<int64_t>(seconds - kCountSlackSeconds, 0));
}

// The seconds that the retention still lasts; 0: it has ended.
int64_t seconds_retained(const Tables& tables, const EntryContext& entry,
                         const std::optional<RetentionLabel>& retention) {
  if (!retention || retention->released) return 0;
  const uint64_t counted = std::min(retention->clock, tables.settings().trash_clock);
  return std::max(static_cast<int64_t>(retention->clock - counted),
                  retention->until - entry.wall.seconds());
}

void set_retention(std::vector<Label>& labels, const std::optional<RetentionLabel>& retention) {
  std::erase_if(labels, [](const Label& label) {
    return is_lock_label(label) && label.name != kLegalHoldLabel;
  });
  if (!retention) return;
  labels.push_back(retention->label());
  std::ranges::sort(labels, {},
                    [](const Label& label) { return std::tie(label.kind, label.name); });
}

// "/photos/" for "/photos/dog.jpg"; empty for an entry of the root.
std::string_view bucket_of(std::string_view path) { return path.substr(0, path.find('/', 1) + 1); }

// The labels by which readers find a version and interpret its bytes.
std::vector<Label> identity_labels(InodeAttributes attributes) {
  std::erase_if(attributes.labels, [](const Label& label) {
    const bool names = label.kind == LabelKind::kXattr &&
                       (label.name == kVersionLabel || label.name == kMarkerLabel);
    return !names && label.kind != LabelKind::kHeader;
  });
  return std::move(attributes.labels);
}

// The retention that replaces `old`. kDenied: the request would weaken a running retention.
Result<std::optional<RetentionLabel>> next_retention(const Tables& tables,
                                                     const EntryContext& entry,
                                                     const std::optional<RetentionLabel>& old,
                                                     const RetentionRequest& asked) {
  const bool binds = seconds_retained(tables, entry, old) > 0 &&
                     !(asked.bypass && old->mode == RetentionMode::kGovernance);
  if (binds && (asked.mode != old->mode || asked.until < old->until)) {
    return fail(Code::kDenied, "the file has a {} retention, which can only be extended",
                retention_mode_name(old->mode));
  }
  if (asked.mode == RetentionMode::kNone) return std::nullopt;
  const int64_t now = std::min(asked.asked_at, entry.wall.seconds());
  const uint64_t clock = std::max(clock_after(tables, asked.until - now), binds ? old->clock : 0);
  return RetentionLabel{.mode = asked.mode, .until = asked.until, .clock = clock};
}

Result<InodeAttributes> with_retention(const Tables& tables, const EntryContext& entry,
                                       std::optional<RetentionLabel> retention,
                                       InodeAttributes asked) {
  const bool asks = std::ranges::any_of(asked.labels, [](const Label& label) {
    return is_lock_label(label) && label.name == kRetainLabel;
  });
  if (asks) {
    const auto request = retention_request_of(asked.labels);
    if (!request) {
      return fail(Code::kInvalid, "the label {} is not well-formed; set a retention through S3",
                  kRetainLabel);
    }
    TRY(next, next_retention(tables, entry, retention, *request));
    retention = next;
  }
  set_retention(asked.labels, retention);
  if (retention)
    TRY_VOID(
        check_attributes(asked, keeps_objects(tables) ? kObjectLabelBounds : kFileLabelBounds));
  return asked;
}

}  // namespace

Result<> check_unlocked(const Tables& tables, const EntryContext& entry,
                        const std::optional<DentryRow>& target, std::string_view path,
                        bool bypass) {
  if (!target || !locks_hold(tables)) return {};
  if (has_admission(tables) && target->kind == EntryKind::kDirectory &&
      tables.bucket(target->id).retention != RetentionMode::kNone &&
      tables.use(target->id).unfinished > 0)
    return fail(
        Code::kDenied,
        "{} holds locked files, whose retentions begin when they are closed, replaced or removed",
        shown(path));
  if (!any_lock(tables)) return {};
  if (target->kind == EntryKind::kDirectory) {
    const uint64_t locked = tables.use(target->id).locked;
    if (locked == 0) return {};
    return fail(Code::kDenied,
                "{} holds locked files ({}); wait until their retentions end, and lift their legal "
                "holds",
                shown(path), locked);
  }
  const auto labels = tables.file(target->file())->attributes.labels;
  if (has_legal_hold(labels)) {
    return fail(Code::kDenied, "{} is locked by a legal hold; lift that first", shown(path));
  }
  const auto retention = retention_of(labels);
  const int64_t left = seconds_retained(tables, entry, retention);
  if (left == 0 || (bypass && retention->mode == RetentionMode::kGovernance)) return {};
  return fail(Code::kDenied, "{} is locked by a {} retention; wait {} seconds, until that ends",
              shown(path), retention_mode_name(retention->mode), left);
}

Result<> check_may_move(const Tables& tables, const EntryContext& entry,
                        const std::optional<DentryRow>& target, std::string_view from,
                        std::string_view to) {
  if (!bucket_of(from).empty() && bucket_of(from) == bucket_of(to)) return {};
  return check_unlocked(tables, entry, target, from);
}

Result<InodeAttributes> attributes_of_new_file(const Tables& tables, const EntryContext& entry,
                                               InodeAttributes asked, LabelBounds bounds) {
  TRY_VOID(check_attributes(asked, bounds));
  if (!locks_hold(tables)) return asked;
  return with_retention(tables, entry, std::nullopt, std::move(asked));
}

DefaultRetention due_retention(const BucketSettings& bucket, const FileRow& row) {
  const DefaultRetention& promise = row.posix.default_retention;
  if (!promise.is_promised()) return {bucket.retention, bucket.retention_seconds};
  return {std::max(promise.mode, bucket.retention),
          std::max(promise.seconds, bucket.retention_seconds)};
}

void add_default_retention(const Tables& tables, const EntryContext& entry,
                           const BucketSettings& bucket, FileRow& row) {
  DefaultRetention due = due_retention(bucket, row);
  if (row.posix.default_retention.is_promised()) row.posix.default_retention = {};
  if (due.mode == RetentionMode::kNone || retention_of(row.attributes.labels)) return;
  due.started = entry.wall.seconds();
  due.until = due.started + due.seconds;
  set_retention(row.attributes.labels, RetentionLabel{.mode = due.mode,
                                                      .until = due.until,
                                                      .clock = clock_after(tables, due.seconds)});
  if (fixes_protection(tables) && due.started >= 0) row.posix.default_retention = due;
}

Result<InodeAttributes> attributes_of_changed_file(const Tables& tables, const EntryContext& entry,
                                                   const FileRow& file, InodeAttributes asked,
                                                   std::string_view path) {
  if (!locks_hold(tables)) return asked;
  const auto old = retention_of(file.attributes.labels);
  const auto said = retention_of(asked.labels);
  if (old.has_value() != said.has_value() || (old && old->label() != said->label())) {
    return fail(Code::kDenied,
                "the label {} of {} belongs to the cluster; set a retention through S3",
                kRetentionLabel, shown(path));
  }
  for (const std::string_view name : {kVersionLabel, kMarkerLabel}) {
    const bool same = find_label(file.attributes.labels, LabelKind::kXattr, name) ==
                      find_label(asked.labels, LabelKind::kXattr, name);
    if (same || !keeps_objects(tables)) continue;
    return fail(Code::kDenied, "the label {} of {} belongs to the cluster", name, shown(path));
  }
  if (counts_as_locked(file.attributes.labels) &&
      identity_labels(file.attributes) != identity_labels(asked)) {
    return fail(Code::kDenied, "{} is locked, and so are its version and its headers", shown(path));
  }
  TRY(changed, with_retention(tables, entry, old, std::move(asked)));
  if (counts_as_locked(changed.labels) && (file.unsealed() || !check_not_in_trash(tables, path))) {
    return fail(Code::kPrecondition,
                "{} cannot be locked while it is appended to, or lies in the trash", shown(path));
  }
  return changed;
}

InodeAttributes without_lock(const Tables& tables, InodeAttributes attributes) {
  if (locks_hold(tables)) std::erase_if(attributes.labels, is_lock_label);
  return attributes;
}

std::optional<int64_t> corrected_retention_date(const Tables& tables, const FileRow& row,
                                                WallTime now) {
  const DefaultRetention& given = row.posix.default_retention;
  const auto label = retention_of(row.attributes.labels);
  // A date that a client has chosen is never corrected.
  if (!label || label->released || label->mode != given.mode || label->until != given.until ||
      now.seconds() < 0)
    return std::nullopt;
  const int64_t first_date = given.started + given.seconds;
  if (given.started <= now.seconds() + kRedatingStepSeconds)
    return label->until == first_date ? std::nullopt : std::optional(first_date);
  const uint64_t left = label->clock - std::min(label->clock, tables.settings().trash_clock);
  const int64_t date =
      std::min(first_date, now.seconds() + static_cast<int64_t>(left) + kCountLagSecondsMax);
  if (std::abs(date - label->until) <= kRedatingStepSeconds / 2) return std::nullopt;
  return date;
}

// The date is in no index or sum, so the file's directory need not be known.
Response apply(Tables& tables, const EntryContext& entry, const RedateRetentions& operation) {
  for (const FileHandle file : operation.files) {
    auto row = tables.file(file);
    const auto date = row ? corrected_retention_date(tables, *row, entry.wall) : std::nullopt;
    if (!date) continue;
    auto retention = retention_of(row->attributes.labels);
    retention->until = row->posix.default_retention.until = *date;
    set_retention(row->attributes.labels, retention);
    tables.put(file, *row);
  }
  return Done{};
}

// A retention whose date has not come yet is checked again later, so that it delays no others.
void release_retentions(Tables& tables, const EntryContext& entry) {
  if (!locks_hold(tables)) return;
  std::vector<std::pair<FileHandle, InodeId>> due;
  for (const auto& [end, directory] : tables.backlog().retentions) {
    if (end.first > tables.settings().trash_clock || due.size() == kReleasesPerEntry) break;
    due.emplace_back(end.second, directory);
  }
  for (const auto& [file, directory] : due) {
    FileRow row = *tables.file(file);
    auto retention = retention_of(row.attributes.labels);
    const int64_t left = seconds_retained(tables, entry, retention);
    retention->released = left == 0;
    if (retention->released) row.posix.default_retention = {};
    retention->clock = clock_after(tables, std::min(left, kLookAgainSecondsMax));
    set_retention(row.attributes.labels, retention);
    tables.resize(directory, file, row);
  }
}

}  // namespace dogfs::metadata
