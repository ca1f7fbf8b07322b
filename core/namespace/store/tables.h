#pragma once
// Tables: the typed, guarded view of a RowStore, and the only view that a rule is given. Each read
// and write goes to the RowGuard first, which locks the row, fetches it from another group, or ends
// the operation. So a rule sees one namespace, however many groups hold it. Unguarded state must be
// asked for by name: local(), unguarded() or store().
//
// Owned by the StateMachine, and owns its store. Reading a row that is there never fails: rows were
// checked when they came in.

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/namespace/store/local_rows.h"
#include "core/namespace/store/row_store.h"
#include "core/namespace/store/schema.h"
#include "core/namespace/store/snapshots/old_rows.h"
#include "core/placement/cluster_map.h"
#include "core/placement/placement.h"

namespace dogfs::metadata {

// The names that one operation changes. A file that loses a name and gets another remembers its
// new place.
struct NameChanges {
  std::set<InodeId> directories;
  std::set<FileHandle> unlinked;
};

class Tables {
 public:
  // Tables whose store is an overlay on the store of `own`.
  static Tables view_over(const Tables& own, uint64_t clock);

  // --- Unguarded state ---
  // This group's own rows. In a transaction they lack the transaction's writes.
  LocalRows local() const { return LocalRows(store_.own()); }
  // In an overlay: only the rows that were loaded or written so far. Otherwise as local().
  LocalRows unguarded() const { return LocalRows(store_); }
  auto& store(this auto& self) { return self.store_; }

  // --- Reading ---
  // Every group has these two. An operation waits for locks on the settings before it starts.
  const SettingsRow& settings() const { return store_.settings(); }
  const placement::ClusterMap& map() const { return store_.map(); }
  // Unlike settings(), it waits for every transaction that changes a setting.
  uint64_t trash_seconds() const;

  std::optional<DirectoryRow> directory(InodeId id) const;
  std::optional<TimesRow> times(InodeId directory) const;
  std::optional<DentryRow> dentry(InodeId directory, std::string_view name) const;
  std::optional<FileRow> file(FileHandle file) const;
  std::optional<BlockRow> block(BlockId block) const;
  std::optional<ReferrerRow> referrer(BlockId block, InodeId file) const;
  std::optional<KnownRow> known(InodeId directory, const Sha256Digest& digest) const;
  SlotRow slot(Slot slot) const;
  std::optional<OutboxRow> outbox(Slot slot, OutboxKind kind, uint64_t id) const;
  std::optional<RingKey> ring_key(uint32_t id) const;
  // The first dentry of a directory whose name sorts after `after`; nothing behind the last.
  std::optional<NamedDentry> next_entry(InodeId directory, std::string_view after) const;
  // The first dentry from this name on, hidden names (hidden_names.h) included.
  std::optional<NamedDentry> first_entry(InodeId directory, std::string_view from) const;
  // The first file from this id on that refers to a shared block.
  std::optional<FileHandle> first_referrer(BlockId block, InodeId from) const;

  // These four decode no row. Only layout() needs the directory to exist.
  const DirectoryTraits& traits(InodeId directory) const;
  InodeId parent(InodeId directory) const { return traits(directory).parent; }
  const Layout& layout(InodeId directory) const;
  const BucketSettings& bucket(InodeId directory) const;
  // The bytes and entries below a directory, in all groups; zero if it does not exist.
  Use use(InodeId directory) const;
  bool is_pinned(FileHandle file) const;
  // The directory that has the name of a file whose last block is not sealed.
  InodeId directory_of_unsealed(FileHandle file) const;
  // The work for the leader's steps, as in the indexes. A transaction sees only its first part.
  struct PendingSteps {
    const std::set<std::string>& removals;
    const Retentions& retentions;
    const std::set<InodeId>& old_version_holders;
  };
  PendingSteps backlog() const;

  // --- Writing ---
  // Whether a directory is implied may change only while it has a name.
  void put(InodeId directory, const DirectoryRow& row) { store_.put_directory(directory, row); }
  void put(InodeId directory, const TimesRow& row);
  // The row of what gets the name must be there: its use is counted in all directories above. The
  // length of a file with a name changes only by resize().
  void put(InodeId directory, std::string_view name, const DentryRow& row);
  void put(FileHandle file, const FileRow& row);
  // Of a file that has a name in that directory: its bytes, its lock, its writer, or whether its
  // last block is sealed, may change.
  void resize(InodeId directory, FileHandle file, const FileRow& row);
  void put(BlockId block, const BlockRow& row);
  void put(BlockId block, InodeId file, const ReferrerRow& row);
  void put(InodeId directory, const Sha256Digest& digest, const KnownRow& row);
  void put(ClientId client, const SessionRow& row);
  void put(Slot slot, const SlotRow& row);
  void put(Slot slot, OutboxKind kind, uint64_t id, const OutboxRow& row);
  void put(const SettingsRow& row);
  void put(const GroupRow& row);

  void erase_directory(InodeId directory);
  void erase_dentry(InodeId directory, std::string_view name);
  // Erases an existing row of any other kind.
  void erase(const std::string& key);
  // The following changes of names are recorded there; null ends the recording.
  void record_names(NameChanges* changes) { name_changes_ = changes; }

 private:
  template <class Row>
  std::optional<Row> read(const std::string& key) const;
  void guard_naming(InodeId directory, std::string_view name, const DentryRow* entry) const;
  void note_name(InodeId directory, std::string_view name, const DentryRow& entry, int sign);

  RowStore store_;
  NameChanges* name_changes_ = nullptr;
};

// Whether any file refers to a shared block.
bool has_referrers(const Tables& tables, BlockId block);
bool has_default_acl(const Tables& tables, InodeId directory);
bool has_no_names(const Tables& tables, InodeId directory);
// The amount that the name of an entry adds to the use of its directory.
Use use_of(const Tables& tables, const DentryRow& entry);
// Brings the rows of the file's hard links up to date. Tables::resize() does so by itself.
void update_links(Tables& tables, FileHandle linked, const FileRow& row);

}  // namespace dogfs::metadata
