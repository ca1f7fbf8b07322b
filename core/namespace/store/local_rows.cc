#include "core/namespace/store/local_rows.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/store/response_coding.h"
#include "core/namespace/store/stored_rows.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {

SpaceCounts LocalRows::space() const {
  const auto trash_name = tree().find(key::dentry(kRootDirectory, kTrashName));
  const Use trash =
      trash_name ? usage().below(must_decode_dentry(*trash_name, kRootDirectory).id) : Use();
  const Use all = usage().below(kRootDirectory);
  SpaceCounts counts = store_.indexes().space.counts();
  counts.part_bytes = usage().totals().part_bytes;
  counts.version_bytes = all.version_bytes - trash.version_bytes;
  counts.trash_bytes = trash.bytes;
  counts.dead_bytes = store_.own().indexes().rewrites.dead_bytes();
  counts.snapshot_bytes = counters().held_bytes;
  counts.removed_bytes += usage().totals().named_bytes - all.bytes;
  return counts;
}

uint64_t LocalRows::estimated_pack_log_bytes() const {
  return store_.indexes().space.counts().pack_log_bytes * (kSlots / slots().size());
}

uint64_t LocalRows::levels_max() const {
  return counters().directories + groups().shared_directories() + limits::kPathDepthMax;
}

bool LocalRows::space_adds_up() const {
  return SpaceIndex::recount_space(tree(), groups()) == store_.indexes().space.counts() &&
         usage().recount_totals() == usage().totals();
}

// A pack (container of small files) belongs to the group whose first slot its name encodes.
bool LocalRows::keeps_pack(std::string_view path) const {
  return slot_of_pack(path).value == slots().first;
}

std::optional<SharedFile> LocalRows::shared(FileHandle file) const {
  const auto bytes = groups().any_shared_file() ? tree().find(key::shared(file)) : std::nullopt;
  return bytes ? std::optional(must_unpack<SharedFile>(*bytes)) : std::nullopt;
}

bool LocalRows::is_shared_directory(const DentryRow& entry) const {
  return entry.kind == EntryKind::kDirectory && shared(entry.id) != nullptr;
}

SharingMarks LocalRows::marks() const {
  return {[*this](InodeId directory) {
            const SharedDirectory* mark = shared(directory);
            return mark != nullptr ? std::optional(*mark) : std::nullopt;
          },
          [*this](FileHandle file) { return shared(file); }};
}

bool LocalRows::shares_work() const {
  return partitioned() && store_.settings().settings.cluster_version >= kLocalGroupsVersion;
}

bool LocalRows::lends(InodeId directory) const {
  return usage().quotas().contains(directory) && shared(directory) != nullptr && shares_work();
}

std::optional<DecisionRow> LocalRows::decision(const TransactionId& transaction) const {
  const auto bytes = tree().find(key::decision(transaction));
  return bytes ? std::optional(must_unpack<DecisionRow>(*bytes)) : std::nullopt;
}

std::optional<Response> LocalRows::result(ClientId client, RequestId request) const {
  const auto bytes = tree().find(key::result(client, request));
  if (!bytes) return std::nullopt;
  auto response = decode_response(*bytes);
  CHECK(response.has_value(), "{}", response.error());
  return std::optional<Response>(std::in_place, *std::move(response));
}

std::optional<NamedDentry> LocalRows::entry_among(InodeId directory,
                                                  const KeyInterval& keys) const {
  const auto at = tree().seek(keys.begin);
  if (!at.valid() || at.key() >= keys.end) return std::nullopt;
  return NamedDentry{std::string(must_parse(at.key()).tail),
                     must_decode_dentry(at.value(), directory)};
}

std::optional<NamedDentry> LocalRows::first_held_entry(InodeId directory,
                                                       std::string_view from) const {
  return entry_among(
      directory, {key::dentry(directory, from), key::all_of(directory.value, Tag::kDentry).end});
}

std::optional<NamedDentry> LocalRows::first_own_entry(InodeId directory,
                                                      std::string_view from) const {
  if (!slots_of_names(directory, shared(directory)).meets(slots())) return std::nullopt;
  auto entry = first_held_entry(directory, from);
  while (entry && !groups().counts_name(directory, entry->name))
    entry = first_held_entry(directory, entry->name + '\0');
  return entry;
}

std::optional<std::string_view> LocalRows::name_of_directory(InodeId directory) const {
  const ShownSnapshot* snapshot = store_.shown_snapshot();
  if (snapshot == nullptr) return store_.own().indexes().posix.name_of(directory);
  const auto found = snapshot->directory_names.find(directory);
  if (found == snapshot->directory_names.end()) return std::nullopt;
  return found->second;
}

// The owner holds the name too, so a local lookup suffices. All groups work on a partitioned trash.
std::optional<InodeId> LocalRows::own_top_directory(std::string_view name) const {
  const auto row = tree().find(key::dentry(kRootDirectory, name));
  const auto entry =
      row ? decode_dentry(*row, kRootDirectory) : DentryRow{.kind = EntryKind::kFile};
  if (entry->kind != EntryKind::kDirectory) return std::nullopt;
  const SharedDirectory* mark = shared(entry->id);
  const bool stamped = mark != nullptr && mark->naming == NameSlotMapping::kStamped;
  return stamped || owns_slot(slot_of(entry->id)) ? std::optional(entry->id) : std::nullopt;
}

std::optional<std::string> LocalRows::next_removal(const std::string& after,
                                                   bool of_shared_tree) const {
  for (auto at = work().removals().upper_bound(after); at != work().removals().end(); ++at) {
    const std::string_view tail = key::parse(*at)->tail;
    const bool is_shared = key::outbox_kind_of(tail) == OutboxKind::kRemoveTree &&
                           shared(InodeId(key::outbox_id_of(tail))) != nullptr;
    if (is_shared == of_shared_tree) return *at;
  }
  return std::nullopt;
}

std::optional<InodeId> LocalRows::next_directory_to_sweep(InodeId after) const {
  if (!shares_work()) return std::nullopt;
  for (auto at = work().detached().upper_bound(after); at != work().detached().end(); ++at)
    if (shared(*at) != nullptr && first_own_entry(*at, "")) return *at;
  return std::nullopt;
}

std::optional<InodeId> LocalRows::bucket_to_settle() const {
  if (!shares_work()) return std::nullopt;
  for (const auto& [bucket, settings] : objects().buckets()) {
    const SharedDirectory* mark = shared(bucket);
    if (settings.versioning != Versioning::kNever && mark != nullptr &&
        !mark->no_old_versions.value && groups().counts_name(bucket, kOldVersions) &&
        !objects().old_version_holders().contains(bucket))
      return bucket;
  }
  return std::nullopt;
}

}  // namespace dogfs::metadata
