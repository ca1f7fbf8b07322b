#include "nodes/backup/restore/wanted_images.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/placement/placement.h"

namespace dogfs::backup {

using metadata::EntryImage;

namespace {

// This label marks a directory that a restore has created, until it gets its saved quota.
constexpr std::string_view kQuotaDueLabel = "s3.restore-quota";
constexpr std::string_view kUnfitPolicyLabel = "s3.restore-policy";

// Adds the present layout and quota where the saved image sets none.
EntryImage with_settings_of(const EntryImage& present, EntryImage saved) {
  const auto fill = [](auto& setting, const auto& other) {
    if (!setting) setting = other;
  };
  fill(saved.layout.policy, present.layout.policy);
  fill(saved.layout.block_bytes, present.layout.block_bytes);
  fill(saved.layout.cell_bytes, present.layout.cell_bytes);
  fill(saved.layout.content_mode, present.layout.content_mode);
  fill(saved.layout.encryption_key, present.layout.encryption_key);
  fill(saved.quota.bytes, present.quota.bytes);
  fill(saved.quota.entries, present.quota.entries);
  return saved;
}

// Keeps the target's retention if it is longer. It cannot be shortened, even if the source's was.
void keep_longer_retention(const metadata::Labels& present, metadata::Labels& labels,
                           WallTime now) {
  const auto running = retention_of(present);
  if (!running || running->until <= now.seconds()) return;
  const metadata::RetentionLabel saved = retention_of(labels).value_or(*running);
  const metadata::RetentionLabel kept{std::max(running->mode, saved.mode),
                                      std::max(running->until, saved.until)};
  set_label(labels, metadata::LabelKind::kXattr, metadata::kRetentionLabel, kept.label().value);
}

}  // namespace

void WantedImages::fit_policy(EntryImage& image) const {
  constexpr auto kKind = metadata::LabelKind::kXattr;
  auto& policy = image.layout.policy;
  if (const auto text = find_label(image.attributes.labels, kKind, kUnfitPolicyLabel)) {
    if (const auto original = placement::Policy::parse(*text); original && !policy)
      policy = *original;
    erase_label(image.attributes.labels, kKind, kUnfitPolicyLabel);
  }
  if (!policy || placement::check_fits(cluster.map, *policy)) return;
  note(
      fmt::format("this cluster is too small for the storage policy {}; such entries get the "
                  "policy of the directory above",
                  policy->text()));
  if (image.is_directory)
    set_label(image.attributes.labels, kKind, kUnfitPolicyLabel, policy->text());
  policy.reset();
}

EntryImage WantedImages::directory(const RecordPair& pair) const {
  EntryImage saved = pair.saved->image;
  const EntryImage* present = pair.present_image();
  fit_policy(saved);
  // The top of a standby keeps the layout and the quota that its administrator has added.
  if (rules.removes)
    return present != nullptr && pair.path == rules.to ? with_settings_of(*present, saved) : saved;
  EntryImage wanted = rules.directory(pair.path, saved, present);
  if (is_new_cluster && pair.path == "/") wanted = with_settings_of(saved, std::move(wanted));
  if (has_label(wanted.attributes.labels, kQuotaDueLabel) && wanted.quota == metadata::Quota())
    wanted.quota = saved.quota;
  erase_label(wanted.attributes.labels, metadata::LabelKind::kXattr, kQuotaDueLabel);
  return wanted;
}

EntryImage WantedImages::unfinished_directory(const RecordPair& pair, bool needs_space) const {
  EntryImage image = directory(pair);
  const bool is_standbys_own =
      pair.path == rules.to && pair.saved->image.quota == metadata::Quota();
  const bool lifts_quota =
      !pair.has_directory() || (rules.settings && needs_space && !is_standbys_own);
  metadata::Quota meanwhile = lifts_quota ? metadata::Quota() : pair.present->image.quota;
  // A limit that only the standby has is recorded nowhere else, so it must stay.
  if (rules.removes && pair.path == rules.to) {
    if (!pair.saved->image.quota.bytes) meanwhile.bytes = image.quota.bytes;
    if (!pair.saved->image.quota.entries) meanwhile.entries = image.quota.entries;
  }
  if (std::exchange(image.quota, meanwhile) != meanwhile && !rules.removes)
    set_label(image.attributes.labels, metadata::LabelKind::kXattr, kQuotaDueLabel, "");
  return image;
}

void WantedImages::adapt_file(RecordPair& pair, placement::Policy inherited,
                              bool keeps_versions) const {
  EntryImage& image = pair.saved->image;
  if (image.layout.policy && !inherited.is_weaker_than(*image.layout.policy))
    image.layout.policy.reset();
  fit_policy(image);
  metadata::InodeAttributes& inode = image.attributes;
  inode = rules.file(pair.path, std::move(inode));
  // A version that leaves its bucket is like a copy: it has no id and no lock.
  if (!keeps_versions && has_label(inode.labels, metadata::kVersionLabel)) {
    erase_label(inode.labels, metadata::LabelKind::kXattr, metadata::kVersionLabel);
    std::erase_if(inode.labels, metadata::is_lock_label);
  }
  if (!pair.has_file()) return;
  const metadata::InodeAttributes& present = pair.present->image.attributes;
  if (version_id_of(image) == version_id_of(pair.present->image)) {
    keep_longer_retention(present.labels, inode.labels, now);
    if (!rules.removes && has_legal_hold(present.labels))
      set_label(inode.labels, metadata::LabelKind::kXattr, metadata::kLegalHoldLabel, "ON");
  }
  // A file that was saved without a mode stays as private as the file that it replaces.
  if (rules.removes || inode.mode || !present.mode) return;
  if (inode.owner.empty()) inode.owner = present.owner;
  if (inode.group.empty()) inode.group = present.group;
  inode.mode = static_cast<uint16_t>(*present.mode & 0644);
  inode.protection.acl = present.protection.acl;
}

std::string version_id_of(const EntryImage& image) {
  return find_label(image.attributes.labels, metadata::LabelKind::kXattr, metadata::kVersionLabel)
      .value_or("null");
}

bool images_match(EntryImage one, EntryImage other) {
  for (EntryImage* image : {&one, &other}) {
    image->changed = image->changed.value_or(image->modified);
    image->names_modified = image->names_modified.value_or(image->modified);
    image->holes.clear();
    if (!image->is_directory) image->layout = {};
  }
  return one == other;
}

}  // namespace dogfs::backup
