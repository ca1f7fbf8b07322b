#include "sim/check/programs/program_tree.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include <fmt/format.h>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/posix/acl.h"
#include "sim/check/content.h"

namespace dogfs::sim {
namespace {

ProgramEntry restored_directory(ProgramEntry saved, const ProgramEntry& present,
                                const RestoreRequest& request, bool is_top) {
  saved.conversion = present.conversion;
  metadata::InodeAttributes& wanted = saved.attributes;
  const metadata::InodeAttributes& old = present.attributes;
  for (const auto& [kind, name, value] : old.labels)
    if (!request.removes && !has_label(wanted.labels, name))
      set_label(wanted.labels, kind, name, value);
  if (request.of_backup && request.removes && is_top) {
    const auto keep = [](auto& setting, const auto& added) { setting = setting ? setting : added; };
    keep(saved.settings.policy, present.settings.policy);
    keep(saved.settings.block_bytes, present.settings.block_bytes);
    keep(saved.settings.cell_bytes, present.settings.cell_bytes);
    keep(saved.settings.content_mode, present.settings.content_mode);
    keep(saved.settings.encryption_key, present.settings.encryption_key);
    keep(saved.settings.quota.bytes, present.settings.quota.bytes);
    keep(saved.settings.quota.entries, present.settings.quota.entries);
  }
  if (request.settings) return saved;
  saved.settings = present.settings;
  if (request.removes || !old.mode) return saved;
  if (!wanted.mode)
    wanted = {old.owner, old.group, old.mode, wanted.accessed, wanted.labels, old.protection};
  // Members of another group had only the rights of others. The sticky bit stays.
  const int group = wanted.group == old.group ? 070 : (*old.mode & 7) << 3;
  wanted.mode = static_cast<uint16_t>((*wanted.mode & (*old.mode | 07700) & (07707 | group)) |
                                      (*old.mode & 01000));
  saved.derives_rights |= wanted.protection.acl != old.protection.acl;
  return saved;
}

// A parent that kept other users out must find a successor, or the entry takes its place.
void narrow_restored_top(ProgramEntry& top, const std::vector<const ProgramEntry*>& saved_parents,
                         const std::vector<const ProgramEntry*>& parents) {
  metadata::InodeAttributes& own = top.attributes;
  const auto admitted = [](const ProgramEntry* entry) {
    return entry->attributes.mode.value_or(0777) & 011;
  };
  const auto shuts_out = [](const metadata::AclEntry& entry) { return (entry.rights & 1) == 0; };
  for (const ProgramEntry* parent : saved_parents | std::views::reverse) {
    const metadata::InodeAttributes& guard = parent->attributes;
    const metadata::PosixAcl& acl = guard.protection.acl;
    const auto succeeds = [&](const ProgramEntry* other) {
      return other->is_directory() &&
             (admitted(other) == 0 ||
              ((admitted(other) & ~admitted(parent)) == 0 &&
               other->attributes.group == guard.group && other->attributes.protection.acl == acl));
    };
    if ((admitted(parent) == 011 && std::ranges::none_of(acl.entries, shuts_out)) ||
        top.kind == ProgramEntry::Kind::kSymlink || succeeds(&top) ||
        std::ranges::any_of(parents, succeeds))
      continue;
    if (!own.mode) own = {guard.owner, guard.group, 0755, own.accessed, own.labels};
    const bool keeps_group = admitted(parent) == 010 && own.group == guard.group && acl.empty() &&
                             own.protection.acl.empty();
    *own.mode &= keeps_group ? 07770 : 07700;
  }
}

std::string settings_in_words(const DirectorySettings& settings) {
  const auto shown = [](const auto& value) { return value ? fmt::to_string(*value) : "-"; };
  return fmt::format(
      "[policy {}, block {}, cell {}, content mode {}, key {}, quota {} {}, public {}]",
      settings.policy ? settings.policy->text() : "-", shown(settings.block_bytes),
      shown(settings.cell_bytes),
      settings.content_mode ? static_cast<int>(*settings.content_mode) : -1,
      shown(settings.encryption_key), shown(settings.quota.bytes), shown(settings.quota.entries),
      settings.is_public);
}

std::string flaw_of_entry(ProgramEntry promised, const ProgramEntry& found) {
  metadata::InodeAttributes& wanted = promised.attributes;
  if (promised.derives_rights) {
    // Derived rights are never wider than the requested rights.
    wanted.mode =
        static_cast<uint16_t>(wanted.mode.value_or(07777) & found.attributes.mode.value_or(0));
    wanted.protection = found.attributes.protection;
  }
  if (wanted.accessed && wanted.accessed != found.attributes.accessed)
    return "has another time of access";
  // A file that fits its inode has zeros in place of holes.
  if (promised.hole_bytes && promised.hole_bytes != found.hole_bytes &&
      !found.stored.has_inline_bytes && found.bytes.size() > 4 * limits::kKiB)
    return "has other holes";
  if (promised.is_encrypted && !found.is_encrypted && found.is_file() &&
      found.bytes.size() > found.hole_bytes)
    return "is not encrypted";
  if (promised.bytes != found.bytes && promised.bytes.size() == found.bytes.size()) {
    const auto at = std::ranges::mismatch(promised.bytes, found.bytes).in1 - promised.bytes.begin();

    return fmt::format("has other bytes from offset {} on", at);
  }
  if (promised.describe() != found.describe())
    return fmt::format("is {}, and should be {}", found.describe(), promised.describe());
  if (promised.settings != found.settings)
    return fmt::format("has the settings {}, and should have {}", settings_in_words(found.settings),
                       settings_in_words(promised.settings));
  if (promised.modified && found.modified && promised.modified != found.modified)
    return "has another time";
  if (!promised.is_new && promised.inode != found.inode) return "has another id";
  for (const metadata::LocatedBlock& block : found.stored.blocks)
    if (!block.log && block.policy.parity_shards() < promised.losses)
      return fmt::format("was promised to survive {} losses, and its block {} is {}",
                         promised.losses, block.block, block.policy.text());
  return "";
}

}  // namespace

std::string ProgramEntry::describe() const {
  constexpr std::array kKinds{"directory", "file", "symbolic link", "special file"};
  const auto& [acl, default_acl, security] = attributes.protection;
  std::string text =
      fmt::format("a {} of {}:{} with {} bytes ({:x}), mode {:o}, ACLs [{}] [{}]",
                  kKinds.at(static_cast<size_t>(kind)), attributes.owner, attributes.group,
                  bytes.size(), content_of(bytes).digest, attributes.mode.value_or(0),
                  posix_acl_text(acl), posix_acl_text(default_acl));
  for (const auto& [name, value] : security) text += ", " + name + '=' + value.value_or("");
  for (const metadata::Label& label : attributes.labels)
    text += fmt::format(", {}/{}={}", static_cast<int>(label.kind), label.name, label.value);
  return text;
}

std::string directory_above(const std::string& path) { return path.substr(0, path.rfind('/')); }

const ProgramEntry* ProgramTree::find(const std::string& path) const {
  const auto found = entries.find(path);
  return found == entries.end() ? nullptr : &found->second;
}

bool ProgramTree::has_directory(const std::string& path) const {
  return entries.contains(path) && entries.at(path).is_directory();
}

bool ProgramTree::has_file(const std::string& path) const {
  return entries.contains(path) && entries.at(path).is_file();
}

std::vector<std::string> ProgramTree::below(const std::string& top) const {
  std::vector<std::string> paths;
  for (const auto& [path, entry] : entries)
    if (metadata::is_at_or_below(path, top)) paths.push_back(path);
  return paths;
}

std::vector<const ProgramEntry*> ProgramTree::above(std::string path) const {
  std::vector<const ProgramEntry*> parents;
  for (path = directory_above(path); !path.empty(); path = directory_above(path))
    if (const ProgramEntry* parent = find(path)) parents.push_back(parent);
  return parents;
}

placement::Policy ProgramTree::inherited_policy(const std::string& path) const {
  for (const ProgramEntry* parent : above(path))
    if (parent->settings.policy) return *parent->settings.policy;
  return {};
}

bool ProgramTree::encrypts(const std::string& path) const {
  for (const ProgramEntry* parent : above(path))
    if (parent->settings.encryption_key) return !parent->settings.encryption_key->empty();
  return false;
}

bool ProgramTree::is_converting(const std::string& path) const {
  return std::ranges::any_of(above(path), [](const ProgramEntry* parent) {
    return parent->conversion != ProgramEntry::Conversion::kNone;
  });
}

PromisedUse ProgramTree::use(const std::string& directory) const {
  std::set<InodeId> outside, counted;
  for (const auto& [path, entry] : entries)
    if (!metadata::is_at_or_below(path, directory) && !path.starts_with("/.trash"))
      outside.insert(entry.inode);
  PromisedUse sum;
  for (const std::string& path : below(directory)) {
    const ProgramEntry& entry = entries.at(path);
    sum.entries += path == directory ? 0 : 1;
    if (entry.kind == ProgramEntry::Kind::kSpecial) continue;
    if (!entry.is_new && !counted.insert(entry.inode).second) continue;
    sum.bytes_max += entry.bytes.size();
    if (entry.is_new || !outside.contains(entry.inode))
      sum.bytes_min += entry.bytes.size() - entry.unsealed_bytes;
  }
  return sum;
}

void ProgramTree::remove(const std::string& top) {
  for (const std::string& path : below(top)) entries.erase(path);
}

void ProgramTree::move(const std::string& from, const std::string& to) {
  // A conversion's walk may be inside the moved directory.
  if (ProgramEntry& top = entries.at(from); top.is_directory() && is_converting(from))
    top.conversion = std::max(top.conversion, ProgramEntry::Conversion::kEnding);
  for (const std::string& path : below(from))
    entries[to + path.substr(from.size())] = std::move(entries.extract(path).mapped());
}

void ProgramTree::update(const ProgramEntry& entry) {
  for (auto& [path, name] : entries)
    if (name.inode == entry.inode && name.is_new == entry.is_new) name = entry;
}

void ProgramTree::follow_conversions() {
  std::map<InodeId, uint32_t> demanded;  // by the strongest directory of each file's names
  for (const auto& [path, entry] : entries)
    if (!entry.is_new && !path.starts_with("/.trash"))
      demanded[entry.inode] =
          std::max(demanded[entry.inode], inherited_policy(path).parity_shards());
  for (auto& [path, entry] : entries) {
    if (!entry.is_file() || !is_converting(path) || path.starts_with("/.trash")) continue;
    entry.losses = std::min(entry.losses, entry.is_new ? inherited_policy(path).parity_shards()
                                                       : demanded[entry.inode]);
    if (entry.was_linked && !entry.is_new) update(entry);
  }
}

void ProgramTree::inherit_protection() {
  for (auto& [path, entry] : entries) {
    const ProgramEntry* parent = entry.is_new ? find(directory_above(path)) : nullptr;
    if (parent == nullptr) continue;
    entry.is_encrypted |= encrypts(path);
    entry.derives_rights |=
        parent->derives_rights || !parent->attributes.protection.default_acl.empty();
  }
}

bool ProgramTree::restore(const ProgramTree& saved, const RestoreRequest& request) {
  const bool in_place = request.from == request.to;
  for (auto path = directory_above(request.to); !path.empty(); path = directory_above(path))
    if (!entries.contains(path))
      (entries[path] = in_place ? saved.entries.at(path) : ProgramEntry()).is_new = true;
  const ProgramTree before = *this;
  if (request.removes) remove(request.to);
  std::set<InodeId> separated;  // a plain file gets no hard link in an encrypted directory
  bool is_complete = true;
  for (const std::string& source : saved.below(request.from)) {
    const std::string path = request.to + source.substr(request.from.size());
    if (path != request.to && !has_directory(directory_above(path))) continue;
    ProgramEntry entry = saved.entries.at(source);
    entry.is_new = entry.was_restored = true;
    entry.losses = 0;
    entry.settings.is_public = entry.settings.is_public && in_place;
    if (path == request.to) narrow_restored_top(entry, saved.above(source), above(path));
    if (!in_place && !request.settings && entry.settings.encryption_key == "")
      entry.settings.encryption_key.reset();
    const ProgramEntry* present = before.find(path);
    if (!entry.is_encrypted && (encrypts(path) || before.encrypts(path + '/')))
      separated.insert(entry.inode);
    // An equal file may stay as it is, and a snapshot's file is stored anew if its blocks are
    // weaker than the target, or are about to be weakened.
    const bool may_stay =
        entry.was_linked ||
        (present != nullptr && (present->bytes == entry.bytes || present->is_directory()));
    if (!may_stay) entry.is_encrypted |= encrypts(path);
    if (!request.of_backup && may_stay) {
      entry.is_encrypted = false;
      entry.attributes.accessed.reset();
      entry.hole_bytes.reset();
    }
    if (present != nullptr && present->is_directory() != entry.is_directory() && !request.removes)
      is_complete = false;
    else if (present != nullptr && present->is_directory() && entry.is_directory())
      entries[path] = restored_directory(std::move(entry), *present, request, path == request.to);
    else
      entries[path] = std::move(entry);
  }
  for (auto& [path, entry] : entries)
    if (entry.is_new && separated.contains(entry.inode)) entry.inode = {};
  return is_complete;
}

std::string ProgramTree::find_flaw(const ProgramTree& found, const std::string& top) const {
  for (const auto& [path, entry] : found.entries)
    if (!entries.contains(path)) return path + " should not exist";
  std::map<InodeId, std::string> promised_names, found_names;
  for (const std::string& path : below(top)) {
    const ProgramEntry& promised = entries.at(path);
    const ProgramEntry* entry = found.find(path);
    if (entry == nullptr) return path + " is missing";
    if (const std::string flaw = flaw_of_entry(promised, *entry); !flaw.empty())
      return path + ' ' + flaw;
    if (promised.is_new && promised.inode &&
        promised_names.try_emplace(promised.inode, path).first->second !=
            found_names.try_emplace(entry->inode, path).first->second)
      return path + " has other hard links";
  }
  return "";
}

void ProgramTree::learn(const ProgramTree& found) {
  for (const auto& [path, seen] : found.entries) {
    ProgramEntry& entry = entries.at(path);
    entry.inode = seen.inode;
    entry.is_new = entry.derives_rights = false;
    entry.attributes = seen.attributes;
    entry.hole_bytes = seen.hole_bytes;
    entry.is_encrypted = seen.is_encrypted;
    entry.modified = seen.modified;
    entry.stored = seen.stored;
    entry.was_linked = entry.was_linked || seen.was_linked;
    entry.unsealed_bytes = seen.unsealed_bytes;
  }
  for (const auto& [path, seen] : found.entries)
    if (seen.was_linked) update(entries.at(path));
}

}  // namespace dogfs::sim
