#include "core/namespace/rules/tree/admission.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/storage_class.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/posix/set_id_bits.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/objects/native.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/trash.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/placement/class_choice.h"

namespace dogfs::metadata {
namespace {

// The bucket that contains the path; empty outside buckets.
std::string_view bucket_of_path(std::string_view path) {
  const size_t end = path.find('/', 1);
  const std::string_view top = path.substr(1, end - 1);
  return end != std::string_view::npos && may_be_bucket(top) ? top : std::string_view();
}

std::set<InodeId> directories_of_links(const Tables& tables, const FileRow& row) {
  std::set<InodeId> out;
  if (!has_admission(tables)) return out;
  for (const FileHandle link : row.posix.links)
    out.insert(tables.file(link)->posix.place->directory);
  return out;
}

// The nearest directory above the name that has a quota of bytes; 0: none.
InodeId nearest_byte_quota(const Tables& tables, const Resolved& place) {
  if (!has_admission(tables) || !any_quota(tables)) return {};
  for (const InodeId above : directories_from(tables, place.parent()))
    if (tables.directory(above)->quota.bytes) return above;
  return {};
}

// Only a file's first name is charged for its bytes; another hard link inherits them later. So a
// move must not separate them by a quota boundary. Usage totals count only the additional links.
Result<> admit_links_of_tree(const Tables& tables, const Rename& operation, const Resolved& from,
                             const Resolved& to) {
  const InodeId nearest = nearest_byte_quota(tables, to);
  if (nearest == nearest_byte_quota(tables, from) || returns_from_trash(tables, operation))
    return {};
  const Use tree = tables.use(from.entry->id);
  const bool enters = nearest && std::ranges::count(from.directories, nearest) == 0;
  const bool leaves_links = std::ranges::any_of(from.directories, [&](InodeId above) {
    return tree.bytes > 0 && std::ranges::count(to.directories, above) == 0 &&
           tables.directory(above)->quota.bytes && tables.use(above).links > tree.links;
  });
  if (tree.links > 0 && (enters || leaves_links))
    return fail(Code::kPrecondition,
                "{} holds hard links, which cannot cross the boundary of a quota; copy it instead",
                shown(operation.from));
  if (!leaves_links) return {};
  return fail(Code::kTooLarge,
              "{} cannot leave its quota at once, because hard links may lead to its files; move "
              "them one by one",
              shown(operation.from));
}

placement::Policy stored_policy(const Tables& tables, const Extent& extent) {
  return tables.block(extent.block)->assured_policy();
}

}  // namespace

LayoutInForce layout_in(const Tables& tables, InodeId directory) {
  std::vector<InodeId> above = directories_from(tables, directory);
  if (!above.empty() && !tables.directory(above.back())) above.pop_back();
  LayoutInForce layout = founding_layout(tables);
  for (uint32_t level = 1; level <= above.size(); ++level)
    layout = layout_below(std::move(layout), tables.layout(above[above.size() - level]), level);
  return layout;
}

LayoutInForce layout_of_new_bytes(const Tables& tables, InodeId directory, const FileRow& row,
                                  bool all_names) {
  LayoutInForce out{.policy = row.policy,
                    .block_bytes = block_bytes_of(tables, row),
                    .cell_bytes = cell_bytes_of(tables, row.cell_bytes)};
  const auto meet = [&](const LayoutInForce& demanded) {
    if (out.encryption_key.empty()) out.encryption_key = demanded.encryption_key;
    if (!has_admission(tables)) return;
    if (out.policy.is_weaker_than(demanded.policy)) out.policy = demanded.policy;
    out.content_mode = std::max(out.content_mode, demanded.content_mode);
  };
  if (directory) meet(layout_in(tables, directory));
  if (all_names)
    for (const InodeId other : directories_of_links(tables, row)) meet(layout_in(tables, other));
  if (is_stored_cold(storage_class_of(row.attributes.labels), row.policy.device_class()))
    out.policy = in_class_of(tables.map(), out.policy, row.policy);
  return out;
}

Result<> admit_growth(const Tables& tables, InodeId directory, const FileRow& row,
                      const Growth& growth) {
  TRY_VOID(check_quota(tables, directory, growth));
  if (!any_quota(tables) || growth.more.bytes <= growth.less.bytes) return {};
  for (const InodeId other : directories_of_links(tables, row))
    TRY_VOID(check_quota_of_moves(tables, {{directory, growth.more}}, other, {}));
  return {};
}

Use quota_freed_by(const Tables& tables, const DentryRow& name) {
  Use freed = use_of(tables, name);
  if (!has_admission(tables) || name.kind != EntryKind::kFile) return freed;
  const PosixRow posix = tables.file(name.file())->posix;
  if (posix.is_linked() || (posix.claims > 0 && fixes_protection(tables))) freed.bytes = 0;
  return freed;
}

bool is_frozen_by_links(const Tables& tables, const FileRow& row) {
  if (!has_admission(tables) || row.posix.links.empty() || !any_versioning(tables)) return false;
  std::set<InodeId> directories = directories_of_links(tables, row);
  directories.insert(row.posix.place->directory);
  const auto keeps_versions = [&](InodeId directory) {
    return bucket_above(tables, directory).versioning != Versioning::kNever;
  };
  return std::ranges::any_of(directories, keeps_versions);
}

placement::Policy weakest_policy(const Tables& tables, placement::Policy policy,
                                 std::span<const Extent> extents) {
  if (!has_admission(tables)) return policy;
  for (const Extent& extent : extents) {
    const placement::Policy stored = stored_policy(tables, extent);
    if (stored.is_weaker_than(policy)) policy = stored;
  }
  return policy;
}

// The row's policy is trusted for the blocks that this entry does not touch. The others are read,
// because a row from before kAdmissionVersion may overstate them.
Result<> admit_shared(const Tables& tables, const LayoutInForce& layout, const FileRow& source,
                      std::span<const Extent> extents, std::string_view path) {
  TRY_VOID(check_encrypted_for(layout, source, path));
  if (!has_admission(tables)) return {};
  const bool has_all = source.spans().empty() && extents.size() == source.extents.size();
  const placement::Policy stored =
      weakest_policy(tables, has_all ? layout.policy : source.policy, extents);
  if (!stored.is_weaker_than(layout.policy)) return {};
  return fail(Code::kPrecondition, ErrorReason::kWeakerBlocks,
              "{} is stored as {}, which is weaker than the target's storage policy {}; get it, "
              "and put it there",
              shown(path), stored.text(), layout.policy.text());
}

bool has_weakest_block(const Tables& tables, const FileRow& row, std::span<const Extent> extents) {
  return has_admission(tables) && std::ranges::any_of(extents, [&](const Extent& extent) {
           return !row.policy.is_weaker_than(stored_policy(tables, extent));
         });
}

void raise_policy(const Tables& tables, placement::Policy demanded, FileRow& row) {
  if (!has_admission(tables) || !row.spans().empty() ||
      row.extents.size() > limits::kBlocksPerLocation ||
      has_weakest_block(tables, row, row.extents))
    return;
  if (!row.extents.empty())
    row.policy = weakest_policy(tables, stored_policy(tables, row.extents.front()), row.extents);
  else if (row.policy.is_weaker_than(demanded))
    row.policy = demanded;
}

bool admits_link(const Tables& tables, std::string_view one_path, const Resolved& one,
                 std::string_view other_path, const Resolved& other) {
  return bucket_of_path(one_path) == bucket_of_path(other_path) &&
         one.layout.encryption_key == other.layout.encryption_key &&
         !versioned_place(tables, one_path) && !versioned_place(tables, other_path) &&
         nearest_byte_quota(tables, one) == nearest_byte_quota(tables, other);
}

Result<> admit_move(const Tables& tables, const Rename& operation, const Resolved& from,
                    const Resolved& to) {
  TRY_VOID(check_encrypted_move(tables, operation, from, to));
  if (from.entry->kind == EntryKind::kFile) return {};
  TRY_VOID(check_place_of_tree(tables, operation.to));
  TRY_VOID(admit_links_of_tree(tables, operation, from, to));
  return check_tree_move(tables, operation, from, to);
}

void copy_permissions(const Asker* asker, const FileRow& replaced, bool is_copy,
                      InodeAttributes& attributes) {
  const InodeAttributes& old = replaced.attributes;
  if (replaced.posix.type != FileType::kRegular) return;
  if (!old.mode) {
    if (is_copy || asker != nullptr) return;
    if (attributes.owner.empty()) attributes.owner = old.owner;
    if (attributes.group.empty()) attributes.group = old.group;
    return;
  }
  // A user cannot make a file in another user's name.
  attributes.owner = asker == nullptr || asker->root ? old.owner : asker->user;
  attributes.group = old.group;
  attributes.protection.acl = old.protection.acl;
  attributes.mode = without_set_id_bits(*old.mode);
}

bool drop_set_id_bits(const Tables& tables, InodeAttributes& attributes) {
  if (!has_admission(tables) || !attributes.mode) return false;
  const uint16_t mode = without_set_id_bits(*attributes.mode);
  return std::exchange(*attributes.mode, mode) != mode;
}

void drop_foreign_set_id_bits(const Tables& tables, const Asker* asker,
                              InodeAttributes& attributes) {
  if (!has_admission(tables) || asker == nullptr || asker->root || !attributes.mode) return;
  if (attributes.owner != asker->user) *attributes.mode &= 03777;
  if (std::ranges::count(asker->groups, attributes.group) == 0) *attributes.mode &= 05777;
}

}  // namespace dogfs::metadata
