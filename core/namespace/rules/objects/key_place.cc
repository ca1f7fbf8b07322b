#include "core/namespace/rules/objects/key_place.h"

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/objects/object_names.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

DentryRow name_of_directory(InodeId id) {
  return {.kind = EntryKind::kDirectory, .id = id, .home = {}};
}

DirectoryRow implied_row(InodeId parent, WallTime modified, const Asker* asker) {
  const InodeAttributes attributes{.labels = {{LabelKind::kXattr, std::string(kImpliedLabel), ""}}};
  return {.parent = parent, .modified = modified, .attributes = made_by(asker, attributes)};
}

// Whether the directory may go with its last key. A quota, a layout, a mode or a user's extended
// attribute keeps it, and so does an ACL that it has not inherited.
bool is_only_for_keys(const Tables& tables, InodeId directory) {
  if (!tables.traits(directory).implied) return false;
  const DirectoryRow row = *tables.directory(directory);
  const auto of_user = [](const Label& label) {
    return label.kind == LabelKind::kXattr && !label.name.starts_with("s3.");
  };
  InodeAttributes inherited;
  inherit_acl(tables, row.parent, EntryKind::kDirectory, inherited);
  const bool has_settings = row.layout() != Layout() || row.quota != Quota() ||
                            row.attributes.mode != inherited.mode ||
                            row.attributes.protection != inherited.protection ||
                            std::ranges::any_of(row.attributes.labels, of_user);
  if (has_admission(tables) && has_label(row.attributes.labels, kGivenLabel)) return false;
  return !has_settings;
}

// Proves from local rows that a directory which spans metadata groups is not empty, to avoid asking
// them all. Tries a few entries, because a transaction may have erased the first.
bool has_name_in_this_group(const Tables& tables, InodeId directory) {
  if (tables.settings().settings.cluster_version < kAgingVersion ||
      !tables.local().groups().is_striped(directory))
    return false;
  std::string from;
  for (int tries = 0; tries < 3; ++tries) {
    const auto own = tables.local().first_own_entry(directory, from);
    if (!own || is_hidden_name(own->name)) return false;
    if (own->name != kOwnObject && tables.dentry(directory, own->name)) return true;
    from = own->name + '\0';
  }
  return false;
}

// Removes a visible directory that no key needs. Returns true if its parent may now be empty.
bool prune_live(Tables& tables, InodeId parent, std::string_view name, InodeId directory) {
  if (has_name_in_this_group(tables, directory)) return false;
  const auto first = tables.next_entry(directory, "");
  const bool own = first && first->name == kOwnObject && first->dentry.kind == EntryKind::kFile;
  if (first && (!own || tables.next_entry(directory, kOwnObject))) return false;
  if (!is_only_for_keys(tables, directory)) return false;
  if (own) tables.erase_dentry(directory, kOwnObject);
  retire_empty_directory(tables, parent, name, directory);
  if (own) tables.put(parent, name, first->dentry);
  return !own;
}

bool prune_dormant(Tables& tables, InodeId parent, std::string_view name, InodeId directory) {
  if (tables.first_entry(directory, "")) return false;
  tables.erase_dentry(parent, dormant_name(name));
  tables.erase_directory(directory);
  return true;
}

}  // namespace

KeyPlace place_of(const Tables& tables, InodeId bucket, std::vector<std::string> names) {
  KeyPlace out{.names = std::move(names),
               .directories = {bucket},
               .versioning = tables.bucket(bucket).versioning};
  for (size_t i = 0; i + 1 < out.names.size(); ++i) {
    auto next = tables.dentry(out.directories[i], out.names[i]);
    if (next && next->kind == EntryKind::kDirectory) {
      ++out.live;
    } else {
      next = tables.dentry(out.directories[i], dormant_name(out.names[i]));
      if (!next) break;
    }
    out.directories.push_back(next->id);
  }
  return out;
}

std::optional<KeyPlace> versioned_place(const Tables& tables, std::string_view path,
                                        bool directory) {
  if (!keeps_objects(tables) || !any_versioning(tables)) return std::nullopt;
  const auto parsed = parse_path(path);
  if (!parsed || parsed->size() < 2 || !may_be_bucket(parsed->front())) return std::nullopt;
  const auto bucket = tables.dentry(kRootDirectory, parsed->front());
  if (!bucket || tables.bucket(bucket->id).versioning == Versioning::kNever) return std::nullopt;
  std::vector<std::string> names(parsed->begin() + 1, parsed->end());
  if (directory) names.emplace_back(kLastPiece);
  if (names.size() > 1 && names.back() == kOwnObject) names.pop_back();
  const auto reserved = [](const std::string& name) { return part_of_key(name).reserved; };
  if (std::ranges::any_of(names, reserved)) return std::nullopt;
  return place_of(tables, bucket->id, std::move(names));
}

LayoutInForce layout_at(const Tables& tables, const KeyPlace& place) {
  LayoutInForce layout = layout_below(founding_layout(tables), tables.layout(kRootDirectory), 1);
  for (uint32_t i = 0; i < place.live; ++i)
    layout = layout_below(layout, tables.layout(place.directories[i]), i + 2);
  return layout;
}

// One entry needs ids for at most a copy, a delete marker, a new file and some directories.
Result<> check_ids_left(const Tables& tables, const KeyPlace& place) {
  constexpr uint64_t kIdsMax = 2 * limits::kJoinedFilesMax + limits::kPathDepthMax;
  const auto has_ids = [&](InodeId id) {
    return tables.local().groups().has_inodes(slot_of(id), kIdsMax);
  };
  if (std::ranges::all_of(place.directories, has_ids)) return {};
  return fail(Code::kTooLarge, "the directory of {} has used up its file numbers; use another key",
              shown(place.name()));
}

void make_parent_directories(Tables& tables, const EntryContext& entry, KeyPlace& place) {
  for (; place.live < place.names.size(); ++place.live) {
    const InodeId parent = place.deepest_live_directory();
    const std::string& name = place.names[place.live - 1];
    if (place.live < place.directories.size())
      tables.erase_dentry(parent, dormant_name(name));
    else
      place.directories.push_back(allocate_directory(tables, parent, name));
    const InodeId id = place.directories[place.live];
    const auto file = tables.dentry(parent, name);
    if (file) tables.erase_dentry(parent, name);
    DirectoryRow row = implied_row(parent, entry.wall, entry.asker);
    inherit_acl(tables, parent, EntryKind::kDirectory, row.attributes);
    tables.put(id, row);
    tables.put(parent, name, name_of_directory(id));
    if (!file) continue;
    tables.put(id, kOwnObject, *file);
    note_own_object(tables, id, kOwnObject);
  }
}

void make_dormant_parents(Tables& tables, const EntryContext& entry, KeyPlace& place) {
  while (!place.parent()) {
    const InodeId parent = place.directories.back();
    const InodeId id =
        allocate_directory(tables, parent, place.names[place.directories.size() - 1]);
    tables.put(id, implied_row(parent, entry.wall, nullptr));
    tables.put(parent, dormant_name(place.names[place.directories.size() - 1]),
               name_of_directory(id));
    place.directories.push_back(id);
  }
}

void retire_empty_directory(Tables& tables, InodeId parent, std::string_view name,
                            InodeId directory) {
  const bool has_history = tables.first_entry(directory, "").has_value();
  if (has_history)
    tables.put(directory, implied_row(parent, tables.directory(directory)->modified, nullptr));
  tables.erase_dentry(parent, name);
  if (has_history)
    tables.put(parent, dormant_name(name), name_of_directory(directory));
  else
    tables.erase_directory(directory);
}

void prune(Tables& tables, KeyPlace place) {
  // If the key also names a directory, the object was stored inside it; that may now be unneeded.
  if (place.live == place.names.size()) {
    const auto named = tables.dentry(place.parent(), place.name());
    if (named && named->kind == EntryKind::kDirectory)
      prune_live(tables, place.parent(), place.name(), named->id);
  }
  for (size_t i = place.directories.size() - 1; i > 0; --i) {
    const auto step = i < place.live ? prune_live : prune_dormant;
    if (!step(tables, place.directories[i - 1], place.names[i - 1], place.directories[i])) return;
  }
}

}  // namespace dogfs::metadata
