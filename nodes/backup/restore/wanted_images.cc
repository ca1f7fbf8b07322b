#include "nodes/backup/restore/wanted_images.h"

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"

namespace dogfs::backup {

using metadata::EntryImage;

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

EntryImage added_to(const EntryImage& present, EntryImage saved) {
  // NOLINTNEXTLINE(readability-suspicious-call-argument): the present settings prevail
  const EntryImage settings = with_settings_of(saved, present);
  saved.layout = settings.layout;
  saved.quota = settings.quota;
  metadata::Labels labels = std::move(saved.attributes.labels);
  erase_label(labels, metadata::LabelKind::kXattr, metadata::kImpliedLabel);
  labels.insert(labels.end(), present.attributes.labels.begin(), present.attributes.labels.end());
  if (!saved.attributes.mode && saved.attributes.owner.empty())
    saved.attributes = present.attributes;
  saved.attributes.labels = metadata::in_order(std::move(labels));
  return saved;
}

void drop_version(EntryImage& image) {
  metadata::Labels& labels = image.attributes.labels;
  if (!has_label(labels, metadata::kVersionLabel)) return;
  erase_label(labels, metadata::LabelKind::kXattr, metadata::kVersionLabel);
  std::erase_if(labels, metadata::is_lock_label);
}

bool look_alike(EntryImage one, EntryImage other) {
  for (EntryImage* image : {&one, &other}) {
    image->changed = image->changed.value_or(image->modified);
    image->names_modified = image->names_modified.value_or(image->modified);
    image->holes.clear();
    if (!image->is_directory) image->layout = {};
  }
  return one == other;
}

}  // namespace dogfs::backup
