#include "nodes/client/procedures/snapshots/restored_images.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "core/base/mutation.h"
#include "core/namespace/api/objects/labels.h"
#include "nodes/client/byte_copy.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::procedures {
namespace {

bool is_s3_setting(const metadata::Label& label) {
  return label.kind == metadata::LabelKind::kXattr && label.name.starts_with("s3.");
}

}  // namespace

metadata::InodeAttributes attributes_to_restore(const RestoredPaths& paths,
                                                metadata::InodeAttributes then) {
  erase_label(then.labels, metadata::LabelKind::kXattr, metadata::kVersionLabel);
  // Mutant M4601: a clone loses its owners.
  if (paths.from != paths.to && MUTANT("M4601")) then.owner.clear();
  return nodes::attributes_to_copy({.from = paths.from, .to = paths.to}, std::move(then));
}

bool is_restored(const RestoredPaths& paths, const metadata::EntryImage& then,
                 const metadata::EntryImage& now) {
  auto wanted = attributes_to_restore(paths, then.attributes);
  auto found = attributes_to_restore({paths.to, paths.to}, now.attributes);
  found.accessed = wanted.accessed;
  // Mutant M4602: a file with the same length and time counts as restored.
  if (MUTANT("M4602")) found.labels = wanted.labels;
  const auto facts = [](const metadata::EntryImage& image) {
    return std::tie(image.type, image.device, image.target, image.length, image.modified);
  };
  return wanted == found && facts(then) == facts(now);
}

metadata::EntryImage directory_to_restore(const RestoredPaths& paths, metadata::EntryImage then,
                                          const metadata::EntryImage* now) {
  const bool elsewhere = paths.from != paths.to;
  const bool of_bucket = parent_path(paths.from) == "/" || parent_path(paths.to) == "/";
  metadata::Labels& labels = then.attributes.labels;
  if (now != nullptr || (of_bucket && elsewhere)) std::erase_if(labels, is_s3_setting);
  // An exemption from encryption was not meant for another place.
  if (elsewhere && then.layout.encryption_key == "") then.layout.encryption_key.reset();
  if (now == nullptr) return then;
  std::ranges::copy_if(now->attributes.labels, std::back_inserter(labels), is_s3_setting);
  labels = metadata::in_order(std::move(labels));
  then.layout = now->layout;
  then.quota = now->quota;
  return then;
}

}  // namespace dogfs::procedures
