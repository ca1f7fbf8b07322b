#include "nodes/client/procedures/restoring/restore_rules.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/namespace/api/events/watch_settings.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/users_directory.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::procedures {
namespace {

std::string_view top_level_of(std::string_view path) { return path.substr(0, path.find('/', 1)); }

bool is_s3_label(const metadata::Label& label) {
  return label.kind == metadata::LabelKind::kXattr && label.name.starts_with("s3.");
}

bool enables_versions(const metadata::Label& label) {
  return label.name == metadata::kVersioningLabel ||
         label.name == metadata::kLockConfigurationLabel;
}

// Whether the inode has no owner, group or mode, and so allows access to everybody.
bool is_unprotected(const metadata::InodeAttributes& inode) {
  return !inode.mode && inode.owner.empty() && inode.group.empty();
}

bool keeps_users_out(const metadata::InodeAttributes& directory) {
  const uint16_t mode = directory.mode.value_or(0755);
  const auto denies = [](const metadata::AclEntry& entry) { return (entry.rights & 1) == 0; };
  return (mode & 011) != 011 || std::ranges::any_of(directory.protection.acl.entries, denies);
}

bool admits_no_more(const metadata::InodeAttributes& directory,
                    const metadata::InodeAttributes& model) {
  const uint32_t admitted = directory.mode.value_or(0755) & 011U;
  return admitted == 0 || ((admitted & ~*model.mode) == 0 && directory.group == model.group &&
                           directory.protection.acl == model.protection.acl);
}

metadata::Labels labels_of_existing(const RestoreRules& rules, std::string_view path,
                                    metadata::Labels saved, const metadata::Labels& present) {
  // S3 cannot turn versioning or object lock off again.
  const bool keeps_versioning = std::ranges::count_if(present, enables_versions) >
                                std::ranges::count_if(saved, enables_versions);
  const auto stays = [&](const metadata::Label& label) {
    if (!is_s3_setting(path, label)) return is_s3_label(label);
    return !rules.settings || (keeps_versioning && enables_versions(label));
  };
  std::erase_if(saved, stays);
  metadata::Labels labels;
  for (const metadata::Label& label : present)
    if (stays(label) || (!rules.removes && !is_s3_setting(path, label))) labels.push_back(label);
  labels.insert(labels.end(), saved.begin(), saved.end());
  return metadata::sorted_labels(std::move(labels));
}

}  // namespace

bool holds_users(std::string_view path) {
  return top_level_of(path) == metadata::kUsersDirectory || path == metadata::kDisabledUsersFile;
}

bool is_s3_setting(std::string_view directory, const metadata::Label& label) {
  if (parent_path(directory) != "/" || directory == "/") return false;
  return label.kind == metadata::LabelKind::kTag ||
         (is_s3_label(label) && label.name != metadata::kImpliedLabel &&
          label.name != metadata::kOwnLabel && !label.name.starts_with("s3.restore") &&
          !is_watch_label(label));
}

std::string RestoreRules::saved_path(std::string_view path) const {
  if (in_place()) return std::string(path);
  return path == to ? from : path_below(from, path.substr(to == "/" ? 1 : to.size() + 1));
}

metadata::EntryImage RestoreRules::directory(std::string_view path, metadata::EntryImage saved,
                                             const metadata::EntryImage* present) const {
  metadata::Labels& labels = saved.attributes.labels;
  if (!in_place()) {
    const bool is_bucket = parent_path(path) == "/";
    const bool was_bucket = parent_path(saved_path(path)) == "/";
    std::erase_if(labels, [&](const metadata::Label& label) {
      if (!is_s3_label(label)) return false;
      if (!is_bucket || !was_bucket) return is_bucket || was_bucket;
      return !settings && label.name != metadata::kPublicAccessLabel &&
             label.name != metadata::kVersioningLabel && !(locks && enables_versions(label));
    });
    // A directory that is restored to another place loses its exemption from encryption.
    if (!settings && saved.layout.encryption_key == "") saved.layout.encryption_key.reset();
  }
  if (present == nullptr) return saved;
  labels = labels_of_existing(*this, path, std::move(labels), present->attributes.labels);
  if (settings) return saved;
  saved.layout = present->layout;
  saved.quota = present->quota;
  // If files newer than the saved state stay, do not widen the permissions that protect them.
  if (!removes) grant_no_more(present->attributes, saved.attributes);
  return saved;
}

metadata::InodeAttributes RestoreRules::file(std::string_view path,
                                             metadata::InodeAttributes saved) const {
  if (in_place()) return saved;
  if (!settings && top_level_of(saved_path(path)) != top_level_of(path))
    erase_label(saved.labels, metadata::LabelKind::kXattr, metadata::kAclLabel);
  return saved;
}

bool has_settings(const metadata::EntryImage* present, const metadata::EntryImage& wanted) {
  return present != nullptr && present->attributes == wanted.attributes &&
         present->layout == wanted.layout && present->quota == wanted.quota;
}

void grant_no_more(const metadata::InodeAttributes& present, metadata::InodeAttributes& wanted) {
  if (is_unprotected(present)) return;
  if (is_unprotected(wanted)) {
    wanted = {
        present.owner,     present.group, present.mode, wanted.accessed, std::move(wanted.labels),
        present.protection};
    return;
  }
  const uint32_t mode = present.mode.value_or(0755);
  const auto& present_acl = present.protection.acl.entries;
  auto& acl = wanted.protection.acl.entries;
  const auto whom = [](const metadata::AclEntry& entry) { return std::tie(entry.tag, entry.name); };
  uint32_t allowed = mode | 07700;
  if (wanted.group != present.group) allowed &= 07707 | (mode & 7) << 3;
  for (metadata::AclEntry& entry : acl) {
    const auto same = std::ranges::find(present_acl, whom(entry), whom);
    if (same != present_acl.end())
      entry.rights &= same->rights;
    else if (entry.is_named())
      entry.rights &= mode;
  }
  // A user or group whose ACL entry is dropped falls back to the mode, so narrow the mode to match.
  for (const metadata::AclEntry& entry : present_acl)
    if (std::ranges::find(acl, whom(entry), whom) == acl.end())
      allowed &= 07700 | entry.rights << 3 | (entry.is_named() ? entry.rights : 7);
  const auto narrowed =
      static_cast<uint16_t>((wanted.mode.value_or(0755) & allowed) | (mode & 01000));
  if (wanted.mode || narrowed != 0755) wanted.mode = narrowed;
}

bool keep_private(metadata::EntryImage& entry, std::span<const metadata::EntryImage> saved_parents,
                  std::span<const metadata::EntryImage> present_parents) {
  metadata::InodeAttributes& inode = entry.attributes;
  const auto saved_mode = inode.mode;
  for (const metadata::EntryImage& parent : saved_parents) {
    const metadata::InodeAttributes& guard = parent.attributes;
    const auto replaces_guard = [&](const metadata::EntryImage& other) {
      return other.is_directory && admits_no_more(other.attributes, guard);
    };
    if (entry.type == metadata::FileType::kSymlink || !keeps_users_out(guard) ||
        replaces_guard(entry) || std::ranges::any_of(present_parents, replaces_guard))
      continue;
    if (is_unprotected(inode)) {
      inode.owner = guard.owner;
      inode.group = guard.group;
    }
    const bool admits_group = (*guard.mode & 010) != 0 && guard.group == inode.group &&
                              guard.protection.acl.empty() && inode.protection.acl.empty();
    inode.mode = static_cast<uint16_t>(inode.mode.value_or(entry.is_directory ? 0755 : 0644) &
                                       (admits_group ? 07770 : 07700));
  }
  return inode.mode != saved_mode;
}

}  // namespace dogfs::procedures
