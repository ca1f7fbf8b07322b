#pragma once
// EnclosingDirectory: the facts about a directory of a restore's target that its entries depend on.
// A plain value.

#include <string>
#include <string_view>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "nodes/client/procedures/restoring/name_pairs.h"

namespace dogfs::procedures {

struct EnclosingDirectory {
  std::string path;
  metadata::Layout layout;  // with the inherited settings
  metadata::RestoreMode mode = metadata::RestoreMode::kAsPut;
  bool keeps_versions = false;
  std::string dormant_path;  // the highest parent that holds only noncurrent versions, or empty
  bool is_leaving = false;   // the source has no such directory
  bool keeps_own_object = false;
};

inline bool is_versioned(const metadata::EntryImage& image) {
  return image.is_directory && has_label(image.attributes.labels, metadata::kVersioningLabel);
}

inline bool is_bucket_path(std::string_view path) {
  return path.size() > 1 && path.rfind('/') == 0 && metadata::may_be_bucket(path.substr(1));
}

// The facts inside a directory of `around` that gets this image.
inline EnclosingDirectory inside(EnclosingDirectory around, const NamePair& directory,
                                 const metadata::EntryImage& image) {
  around.path = directory.path;
  if (image.layout.policy) around.layout.policy = image.layout.policy;
  if (image.layout.content_mode) around.layout.content_mode = image.layout.content_mode;
  if (image.layout.encryption_key) around.layout.encryption_key = image.layout.encryption_key;
  around.is_leaving = !directory.saves_directory();
  around.keeps_own_object = around.is_leaving && directory.saved;
  if (is_bucket_path(around.path)) {
    around.keeps_versions =
        is_versioned(image) || (directory.present && is_versioned(directory.present->image));
  }
  if (around.dormant_path.empty() &&
      (directory.saved ? directory.saved->dormant : directory.present->dormant))
    around.dormant_path = around.path;
  return around;
}

}  // namespace dogfs::procedures
