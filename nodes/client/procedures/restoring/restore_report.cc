#include "nodes/client/procedures/restoring/restore_report.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "core/base/digest.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/posix/acl.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/restoring/restore_rules.h"

namespace dogfs::procedures {
namespace {

using SettingTexts = std::map<std::string, std::string>;

std::string s3_setting_name(const metadata::Label& label) {
  if (label.kind == metadata::LabelKind::kTag) return "tag " + label.name;
  if (label.name == metadata::kPolicyLabel) return "bucket policy";
  return label.name == metadata::kAclLabel ? "S3 ACL" : label.name.substr(3);
}

void add_directory_settings(const std::string& path, const metadata::EntryImage& image,
                            SettingTexts& out) {
  const metadata::Layout& layout = image.layout;
  if (layout.policy) out["storage policy"] = layout.policy->text();
  if (layout.block_bytes) out["block size"] = std::to_string(*layout.block_bytes);
  if (layout.cell_bytes) out["cell size"] = std::to_string(*layout.cell_bytes);
  constexpr const char* kContentModes[] = {"off", "sha256", "dedup"};
  if (layout.content_mode)
    out["content mode"] = kContentModes[std::to_underlying(*layout.content_mode)];
  if (layout.encryption_key)
    out["encryption key"] = layout.encryption_key->empty() ? "off" : *layout.encryption_key;
  if (image.quota.bytes) out["byte quota"] = std::to_string(*image.quota.bytes);
  if (image.quota.entries) out["entry quota"] = std::to_string(*image.quota.entries);
  for (const metadata::Label& label : image.attributes.labels)
    if (is_s3_setting(path, label)) out[s3_setting_name(label)] = label.value;
}

void add_inode_rights(const metadata::InodeAttributes& inode, SettingTexts& out) {
  out["owner"] = inode.owner;
  out["group"] = inode.group;
  if (inode.mode) out["mode"] = fmt::format("{:03o}", *inode.mode);
  out["ACL"] = posix_acl_text(complete_acl(inode.protection.acl, inode.mode.value_or(0)));
  out["default ACL"] = posix_acl_text(inode.protection.default_acl);
  for (const metadata::SecurityAttribute& attribute : inode.protection.security)
    out["security." + attribute.name] = attribute.value.value_or("");
  if (const auto acl = find_label(inode.labels, metadata::LabelKind::kXattr, metadata::kAclLabel))
    out["S3 ACL"] = *acl;
}

void add_object_lock(const metadata::Labels& labels, SettingTexts& out) {
  if (has_legal_hold(labels)) out["legal hold"] = "on";
  if (const auto retention = retention_of(labels))
    out["retention"] = fmt::format("{} {}", retention_mode_name(retention->mode), retention->until);
}

SettingTexts users_record_text(const RestoreReport& report, const std::string& path,
                               const metadata::Labels& labels) {
  const auto text = find_label(labels, metadata::LabelKind::kXattr, "s3.record").value_or("");
  const std::string kind = parent_path(path);
  if (kind == "/") return {{"disabled users", text}};
  if (kind.ends_with("/users")) return {{"user", text}};
  if (kind.ends_with("/groups")) return {{"user group", text}};
  if (kind.ends_with("/policies")) return {{"access policy", text}};
  std::string words = fmt::format("record {:08x}", Digest().add(text).value() >> 32);
  if (kind.ends_with("/webhooks")) return {{"webhook", std::move(words)}};
  if (report.key_holder) words += " of " + report.key_holder(text);
  return {{"access key", std::move(words)}};
}

bool is_same_object_version(const metadata::EntryImage& one, const metadata::EntryImage& other) {
  constexpr auto kKind = metadata::LabelKind::kXattr;
  return find_label(one.attributes.labels, kKind, metadata::kVersionLabel) ==
         find_label(other.attributes.labels, kKind, metadata::kVersionLabel);
}

}  // namespace

void RestoreReport::compare(const std::string& path, const States& states) const {
  const bool stays = states.present != nullptr && states.wanted != nullptr;
  const auto texts_of = [&](const metadata::EntryImage* image) {
    SettingTexts out;
    if (image == nullptr) return out;
    if (image->is_directory)
      add_directory_settings(path, *image, out);
    else if (holds_users(path))
      return users_record_text(*this, path, image->attributes.labels);
    if (stays) add_inode_rights(image->attributes, out);
    if (stays && is_same_object_version(*states.present, *states.wanted))
      add_object_lock(image->attributes.labels, out);
    return out;
  };
  SettingTexts before = texts_of(states.present);
  SettingTexts after = texts_of(states.wanted);
  SettingTexts original = texts_of(states.saved);
  for (const SettingTexts* other : {&after, &original})
    for (const auto& [setting, value] : *other) before.try_emplace(setting);
  for (const auto& [setting, value] : before) {
    if (value != after[setting])
      change({path, setting, value, after[setting], false});
    else if (value != original[setting])
      change({path, setting, value, original[setting], true});
  }
  if (stays && states.saved != nullptr) compare_bucket_access(path, *states.wanted, *states.saved);
}

void RestoreReport::compare_bucket_access(const std::string& path,
                                          const metadata::EntryImage& wanted,
                                          const metadata::EntryImage& original) const {
  if (!wanted.is_directory || parent_path(path) != "/") return;
  for (const std::string_view name : {metadata::kPolicyLabel, metadata::kAclLabel}) {
    constexpr auto kKind = metadata::LabelKind::kXattr;
    const auto now = find_label(wanted.attributes.labels, kKind, name);
    const auto then = find_label(original.attributes.labels, kKind, name);
    if (now == then || (!now && !then->contains("Deny"))) continue;
    return note(
        fmt::format("the bucket {} has another policy or ACL than the files had when they "
                    "were saved; check who may read them there",
                    metadata::shown(path)));
  }
}

}  // namespace dogfs::procedures
