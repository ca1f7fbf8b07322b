#pragma once
// Tables: the rows of the metadata tree, typed, with what is derived from them: counters, the set
// of open uploads and of pending removals, the cluster map, and the rows that every command reads.
// One class writes rows, so that what is derived is right by construction; scan_counters()
// recomputes it for the checkers.
//
// Owned by the StateMachine; the operations in directories.h, uploads.h, garbage.h and cluster.h
// work on it. Reading a row that is there never fails: rows were checked when they came in.

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/namespace/api/objects/bucket_settings.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/store/btree.h"
#include "core/namespace/store/garbage_index.h"
#include "core/namespace/store/groups/change_journal.h"
#include "core/namespace/store/groups/holders.h"
#include "core/namespace/store/groups/row_guard.h"
#include "core/namespace/store/rewrite_index.h"
#include "core/namespace/store/row_listener.h"
#include "core/namespace/store/schema.h"
#include "core/namespace/store/snapshots/old_rows.h"
#include "core/namespace/store/snapshots/snapshot_index.h"
#include "core/placement/cluster_map.h"
#include "core/placement/placement.h"

namespace dogfs::metadata {

class ImportCheck;

class Tables {
 public:
  // --- Reading ---
  std::optional<DirectoryRow> directory(InodeId id) const;
  std::optional<DentryRow> dentry(InodeId directory, std::string_view name) const;
  std::optional<FileRow> file(FileHandle file) const;
  std::optional<BlockRow> block(BlockId block) const;
  std::optional<ReferrerRow> referrer(BlockId block, InodeId file) const;
  std::optional<KnownRow> known(InodeId directory, const Sha256Digest& digest) const;
  // Whether any file is in the set of those that refer to a shared block.
  bool referred(BlockId block) const;
  std::optional<SessionRow> session(ClientId client) const;
  std::optional<Response> result(ClientId client, RequestId request) const;
  SlotRow slot(Slot slot) const;
  // In all slots of this group, deleted blocks included.
  uint64_t blocks_given_out() const;
  std::optional<OutboxRow> outbox(Slot slot, OutboxKind kind, uint64_t id) const;
  const SettingsRow& settings() const { return settings_; }
  // Unlike settings(), it waits for a transaction that changes the settings.
  uint64_t trash_seconds() const;
  bool created() const { return static_cast<bool>(settings_.settings.cluster); }
  const placement::ClusterMap& map() const { return local().map_; }
  const placement::Strategy& strategy() const;
  // The first dentry of a directory whose name sorts after `after`; nothing behind the last.
  struct Entry {
    std::string name;
    DentryRow dentry;
  };
  std::optional<Entry> next_entry(InodeId directory, std::string_view after) const;
  // The first from this name on, hidden names (hidden_names.h) included.
  std::optional<Entry> first_entry(InodeId directory, std::string_view from) const;

  // The newest noncurrent version of a name, of those up to this sequence.
  std::optional<Entry> first_version(InodeId directory, std::string_view name,
                                     uint64_t sequence) const;
  // The first file from this id on in the set of those that refer to a block.
  std::optional<FileHandle> first_referrer(BlockId block, InodeId from) const;
  // The cluster has kObjectRowsVersion.
  bool keeps_objects() const;
  // The cluster has kAdmissionVersion.
  bool has_admission() const;
  std::optional<VersionIdRow> version_id(InodeId directory, std::string_view name,
                                         std::string_view id) const;
  // Of a directory of the root; the defaults for all else.
  const BucketSettings& bucket(InodeId directory) const;
  bool any_versioning() const { return local().versioned_buckets_ > 0 || own_ != nullptr; }
  // It exists only for the keys below it.
  bool implied(InodeId directory) const;
  bool has_default_acl(InodeId directory) const;
  // Its mode lets everybody enter, and it has no ACL. Unlike directory(), it decodes no row.
  bool lets_all_enter(InodeId directory) const;
  // Directories with the label of a key, by the directory that they are in.
  struct MultipartUpload {
    InodeId uploads;
    std::string key;
    InodeId id;
    auto operator<=>(const MultipartUpload&) const = default;
  };
  bool is_multipart_upload(const MultipartUpload& upload) const;
  // At least all of those in this directory.
  const std::set<MultipartUpload>& multipart_uploads(InodeId uploads) const;
  // The bucket's entry kOldVersions.
  std::optional<DentryRow> old_versions(InodeId bucket) const;
  // A bucket whose other groups do not know yet that it has no kOldVersions, and telling them.
  std::optional<InodeId> bucket_to_settle() const;
  void settle_bucket(InodeId bucket);
  // Directories that have a directory kOldVersions.
  const std::set<InodeId>& old_version_holders() const { return backlog(old_version_holders_); }
  bool is_pinned(FileHandle file) const;
  // The directory that has the name of a file whose last block is not sealed.
  InodeId directory_of_unsealed(FileHandle file) const;

  // What lies below a directory, itself not counted; nothing for one that is not there.
  Use use(InodeId directory) const;
  struct Holding {
    bool keys = false;
    bool versions = false;
    bool operator==(const Holding&) const = default;
  };
  Holding holding(InodeId directory) const;
  // What the name of an entry adds to the use of its directory.
  Use use_of(const DentryRow& entry) const;
  // The directory above; 0 for the root and for one in removal.
  InodeId parent(InodeId directory) const;
  // What a directory sets for the files in it; it must be there.
  const Layout& layout(InodeId directory) const;
  // The directory of packs, which no directory above it counts; 0: there is none.
  InodeId packs() const { return packs_; }
  // Some directory has a quota.
  bool any_quota() const { return !quotas_.empty() || own_ != nullptr; }
  // Whether the directory's quota surely has room for so much more. False says nothing.
  bool has_credit(InodeId directory, const Credit& growth) const;
  // Some file may be locked.
  bool any_lock() const;
  // The uploads_name() of a bucket that lies with a file of this name; nothing: use kUploads.
  std::optional<uint16_t> uploads_number(InodeId bucket, InodeId parent,
                                         std::string_view name) const;
  // kUnsupported: no directory can be moved to this path.
  Result<> check_place_of_tree(std::string_view path) const;
  // Whether one entry may copy an object only if it has at most limits::kSharedPerEntry blocks.
  bool bounds_object_copies() const;
  // Whether the pack with this path may be opened here.
  bool keeps_pack(std::string_view path) const;
  // A directory of the root, if it exists and its background work is done here.
  std::optional<InodeId> own_top_directory(std::string_view name) const;
  // The slot whose outbox takes a file or a tree that an entry of `applied_in` drops.
  Slot outbox_slot(Slot applied_in, InodeId dropped) const;
  // Each group does its own part of the work on shared directories (kLocalGroupsVersion).
  bool shares_work() const;
  // The first name from `from` on that lies here. No guard hears of it, so it only suggests what to
  // read. first_own_entry() leaves out the copies of other groups' names.
  std::optional<Entry> first_held_entry(InodeId directory, std::string_view from) const;
  std::optional<Entry> first_own_entry(InodeId directory, std::string_view from) const;
  // Removal by each group, in groups/group_removals.cc. The key of the next outbox row of a removal
  // after `after`, among the trees that other groups have parts of, or among the rest.
  std::optional<std::string> next_removal(const std::string& after, bool of_shared_tree) const;
  // The next shared directory in removal in which this group owns a name.
  std::optional<InodeId> next_directory_to_sweep(InodeId after) const;
  bool is_shared_directory(const DentryRow& entry) const;
  bool has_no_names(InodeId directory) const;
  // Rows of other groups can be used, at no further cost in log entries of this group.
  bool in_transaction() const { return own_ != nullptr; }
  std::optional<RingKey> ring_key(uint32_t id) const;

  const BTreeView& rows() const { return rows_; }
  // As BTree::count_reads(). Views over these tables count there, too.
  void count_reads(uint64_t* counter) { rows_.count_reads(counter); }
  // The list is null or outlives these tables. Returns whether it was in use already.
  bool tell(const RowListeners* listeners) {
    return std::exchange(listeners_, listeners) == listeners;
  }
  const Counters& counters() const { return counters_; }
  // Of this group, without a walk; in tables_space.cc.
  SpaceCounts space() const;
  // The sums behind space() agree with a recount of the rows.
  bool space_adds_up() const;
  // SpaceCounts::pack_log_bytes of the cluster, if all groups were like this group.
  uint64_t estimated_pack_log_bytes() const;
  // Keys of the outbox rows that RemoveStep works on, and of those of garbage per slot.
  const std::set<std::string>& removals() const { return backlog(removals_); }
  const GarbageIndex& garbage() const { return garbage_; }
  const std::map<Slot, uint64_t>& garbage_slots() const { return garbage_slots_; }
  const std::map<FileHandle, OpenUpload>& uploads() const { return uploads_; }  // all leases
  size_t leases(LeaseKind kind) const { return leases_[std::to_underlying(kind)]; }
  const std::map<ClientId, SessionRow>& sessions() const { return sessions_; }
  // Blocks in use with append logs, open or not, and those with former generations.
  const std::set<BlockId>& appends() const { return appends_; }
  const std::set<BlockId>& formers() const { return formers_; }
  // These four are of this group, also in a view. No guard hears of them.
  const RewriteIndex& rewrites() const { return local().rewrites_; }
  const Counters& own_counters() const { return local().counters_; }
  bool has_snapshots() const { return local().snapshots_.any(); }
  bool is_directory_of_packs(InodeId directory) const { return directory == local().packs_; }
  void note_cut(BlockId block, FileHandle file) { rewrites_.note_cut(block, file); }
  // Files whose last block is not sealed, and the directory that has their name.
  const std::map<FileHandle, InodeId>& unsealed() const { return unsealed_; }
  // Likewise the unfinished versions whose names lie in this group.
  const std::map<FileHandle, InodeId>& unfinished() const { return local().unfinished_; }
  // Files whose retention is not released, by its clock, and the directory that has their name.
  using Retentions = std::map<std::pair<uint64_t, FileHandle>, InodeId>;
  const Retentions& retentions() const { return backlog(retentions_); }

  // --- Writing ---
  // Whether a directory is implied may change only while it has a name.
  void put(InodeId directory, const DirectoryRow& row);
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
  void put(InodeId directory, std::string_view name, std::string_view id, const VersionIdRow& row);
  void put(ClientId client, const SessionRow& row);
  void put(ClientId client, RequestId request, const Response& response);
  void put(Slot slot, const SlotRow& row);
  void put(Slot slot, OutboxKind kind, uint64_t id, const OutboxRow& row);
  void put(const SettingsRow& row);
  void put(const TrustRow& row);  // or erases it
  void put(const RingKey& row);
  // Applies a change of the cluster map and writes the rows of the nodes it stamped.
  template <class Change>
  auto change_map(Change change) {
    const MapVersion before = map_.version();
    auto outcome = change(map_);
    write_nodes_since(before);
    return outcome;
  }

  void erase_directory(InodeId directory);
  void erase_dentry(InodeId directory, std::string_view name);
  void erase_file(FileHandle file);
  void erase_block(BlockId block);
  void erase_referrer(BlockId block, InodeId file);
  void erase_known(InodeId directory, const Sha256Digest& digest);
  void erase_version_id(InodeId directory, std::string_view name, std::string_view id);
  void erase_outbox(Slot slot, OutboxKind kind, uint64_t id);
  // The results from `from` on and below `below`; returns how many there were.
  uint32_t erase_results(ClientId client, RequestId below, RequestId from = {});
  void erase_session(ClientId client);  // with all its results

  // A fresh client id for the key `holder` (Clearance::holder).
  ClientId new_client(uint64_t holder);
  // The session that a command came in; nothing if it has expired.
  std::optional<SessionRow> session_for(const Command& command);
  // Erases a session by the entry at `index`, so that no earlier request opens it again.
  void expire_session(ClientId client, LogIndex index);

  // Whether a slot has so many ids left that were never used.
  bool has_inodes(Slot slot, uint64_t count = 1) const;
  bool has_blocks(Slot slot, size_t count) const;
  // Fresh ids of a slot, which must have some.
  InodeId new_inode(Slot slot);
  BlockId new_block(Slot slot);
  // Ids for a file or a directory that is to get this name.
  FileHandle new_file(InodeId directory, std::string_view name);
  InodeId new_directory(InodeId parent, std::string_view name);
  // The slot of a directory about to be made in a directory of `parent`'s slot. It has ids left.
  Slot new_directory_slot(Slot parent);

  BTreeView freeze() { return rows_.freeze(); }
  // Whether a row may be restored.
  static Result<> check(const key::Parsed& key, std::string_view value);
  static Result<> check(std::string_view key, std::string_view value);
  // A row of a snapshot. kUnsupported and kCorrupt as decode(); also for bytes that are no key.
  Result<> restore(std::string_view key, std::string_view value);
  // After the last of them: what directories hold.
  void finish_restore();

  // The check of an import that is under way, or nothing: what is kept of it is no part of the
  // state, which says how many steps of it are done.
  std::shared_ptr<ImportCheck>& import_check() { return import_check_; }

  // The counters, counted from the rows.
  Counters scan_counters() const;
  // The same for the uses of directories, each looked at once, however deep they lie and whatever
  // the rows say: of directories in a ring, which no sound state has, the sums lack each other.
  struct UseScan {
    std::map<InodeId, Use> uses;
    std::map<FileHandle, InodeId> unsealed;  // as unsealed()
    std::map<FileHandle, InodeId> unfinished;
    Retentions retentions;
    std::multiset<FileHandle> growing_versions;
    uint64_t steps = 0;  // rows and directories looked at
  };
  UseScan scan_uses() const;

  // --- Mounts (rules/posix/README.md); in tables_posix.cc ---
  bool serves_mounts() const { return settings_.serves_mounts; }
  std::optional<TimesRow> times(InodeId directory) const;
  void put(InodeId directory, const TimesRow& row);
  // These two know only the names that this group holds, and no guard hears of them.
  std::optional<std::string_view> name_of_directory(InodeId directory) const;
  uint32_t subdirectories(InodeId directory) const;
  // Whether the rows of this inode, and the times of this directory, belong to this group.
  bool owns(InodeId inode) const { return group_.slots.contains(slot_of(inode)); }
  // Where the names of a directory lie: all in its own slot, or hashed over stripes.
  bool has_names_at_home(InodeId directory) const;
  bool is_striped(InodeId directory) const;
  // No walk upwards is longer, unless a planted bug has made a loop.
  uint64_t levels_max() const;
  const std::set<FileHandle>& lingering() const { return lingering_; }
  // Brings the rows of the file's further names up to date. resize() does so by itself.
  void update_links(FileHandle file, const FileRow& row);
  // The names that one operation changes. A file that loses a name and gets another remembers its
  // new place.
  struct NameChanges {
    std::set<InodeId> directories;
    std::set<FileHandle> unlinked;
  };
  void record_names(NameChanges* changes) { name_changes_ = changes; }

  // --- Tree snapshots (../snapshots/README.md); in snapshots/tables_snapshots.cc ---
  // Of this group, also in a view. No guard hears of these calls.
  const SnapshotIndex& snapshots() const { return local().snapshots_; }
  void begin_tree_snapshot(const TreeSnapshot& record);
  // A row of a tree as of a snapshot. Only its owner knows for sure that a row did not exist.
  OldRow row_at(SnapshotNumber snapshot, const std::string& key) const;
  OldRow as_old_row(const key::Parsed& key, std::optional<std::string_view> value) const;
  // Whether the file is older than the newest snapshot, which may be of another directory.
  bool would_keep(FileHandle file) const;
  // False for the old row of a file of another group, if this group no longer hears of its changes.
  bool knows_policy_of(const std::string& key, const OldRow& row) const;
  // The directory with the first name of a published file.
  InodeId directory_of_file(FileHandle file) const;
  // Null unless these tables are the view of a snapshot.
  const ShownSnapshot* shown_snapshot() const { return shown_; }
  void show(const ShownSnapshot* shown) { shown_ = shown; }

  // --- Groups (partition/README.md); in groups/group_tables.cc ---

  bool partitioned() const { return !group_.slots.all(); }
  const GroupRow& group() const { return group_; }
  void set_guard(RowGuard* guard) const { guard_ = guard; }
  // Empty tables that borrow the settings and the cluster map of `own`, for a JointView.
  static Tables view_over(const Tables& own, uint64_t clock);
  // Of a view: the tables of its own group. Otherwise these.
  const Tables& local() const { return own_ != nullptr ? *own_ : *this; }
  // What this group holds, also in a view. These reads wait for no transaction.
  bool owns_slot(Slot slot) const { return local().group_.slots.contains(slot); }
  uint32_t last_own_slot() const { return local().group_.slots.last; }
  SlotRange own_slots() const { return local().group_.slots; }
  bool has_own_stripe(InodeId directory) const { return local().is_striped(directory); }
  const std::map<ClientId, SessionRow>& own_sessions() const { return local().sessions_; }
  const std::map<FileHandle, OpenUpload>& own_leases() const { return local().uploads_; }
  const auto& own_rows() const { return local().rows(); }

  // No guard hears of the reads from here on.
  const SharedDirectory* shared(InodeId directory) const;
  std::optional<SharedFile> shared(FileHandle file) const;
  // The slots in which names below the directory may lie.
  SlotRange slots_of_tree(InodeId directory) const {
    const SharedDirectory* mark = shared(directory);
    return mark != nullptr ? mark->scope : SlotRange::of(slot_of(directory));
  }
  Marks marks() const;
  uint32_t depth(InodeId directory) const;
  // The part of use() that the names of this group make.
  Use own_use(InodeId directory) const;
  ChangeJournal& journal() { return journal_; }
  const ChangeJournal& journal() const { return journal_; }
  // The latest entries that changed own_use(), and that changed what holding() says of it.
  LogIndex use_changed_at(InodeId directory) const;
  LogIndex holding_changed_at(InodeId directory) const;
  const std::map<InodeId, Quota>& quotas() const { return quotas_; }
  // The directory is shared and has a quota, of which the groups hold credits.
  bool lends(InodeId directory) const;

  uint32_t pins_on(FileHandle file) const { return static_cast<uint32_t>(pins_.count(file)); }
  const std::map<TransactionId, LockRow>& locks() const { return locks_; }
  const std::set<TransactionId>& decisions() const { return decisions_; }
  std::optional<DecisionRow> decision(const TransactionId& transaction) const;
  uint64_t shared_directories() const { return shared_directories_.size(); }
  uint64_t row_bytes() const { return row_bytes_; }
  // Rises when install() may have changed the users.
  uint64_t user_changes() const { return user_changes_; }

  Slot slot_of_name(InodeId directory, std::string_view name) const;
  void put(const GroupRow& row);
  void mark(InodeId directory, const std::optional<SharedDirectory>& shared);
  void mark(FileHandle file, const std::optional<SharedFile>& shared);
  Credit credit(GroupId group, InodeId directory) const;
  void put(GroupId group, InodeId directory, const Credit& credit);
  // Takes `growth` from this group's credit. False, with nothing written, if that is too small.
  bool spend_credit(InodeId directory, const Credit& growth);
  // Gives a directory another mark, and sends its row to the groups that hold it.
  void mark_again(InodeId directory, const SharedDirectory& shared);
  // Writes or erases a row that is no name, and changes no sum.
  void put_row(const std::string& key, const std::optional<std::string>& value);
  // Writes rows of any kind, each at most once, in any order.
  void install(const std::vector<RowWrite>& writes);
  // The rows of the group that the last entry split off, until somebody takes them.
  std::optional<BTreeView>& split_off() { return split_off_; }

  // For a view: what is so in the groups.
  void load(const std::string& key, std::string_view value);
  void load_use(InodeId directory, const Use& use);
  void load_facts(FileHandle file, uint32_t pins, InodeId unsealed_in);
  void load_retentions(const Retentions& retentions, size_t most);

 private:
  class Installation;

  struct Directory {
    InodeId parent;
    Use below;
    Layout layout;
    bool implied = false;
    bool has_default_acl = false;
    bool lets_all_enter = false;
    bool holds_parts = false;  // it is a multipart upload
    LogIndex use_changed_at;
    LogIndex holding_changed_at;
  };
  // Adds what each directory holds to all above it; returns the steps that took.
  uint64_t sum_upwards(std::map<InodeId, Use>& uses) const;
  // Adds what the entry holds to the directory and all above it, or takes it away.
  void count_entry(InodeId directory, std::string_view name, const DentryRow& entry, int sign);
  // The same for a name of this group. `version` is absent where only the file changes.
  void count_named(InodeId directory, const DentryRow& entry, int sign,
                   std::optional<bool> version = {});
  // Copies of rows and names count in the group that owns them.
  bool counts_all() const { return own_ != nullptr || !partitioned(); }
  bool counts_name(InodeId directory, std::string_view name) const;
  bool leaves_full_slot(InodeId parent, Slot full) const;
  Slot slot_before_split(InodeId parent, std::string_view name);
  bool counts_name_of(InodeId directory) const;
  bool counts_row(const key::Parsed& key) const;

  std::optional<std::string_view> find(const std::string& key) const;
  template <class Row>
  std::optional<Row> read(const std::string& key) const;
  std::optional<Entry> entry_among(InodeId directory, const KeyInterval& keys) const;
  void guard_directory(InodeId directory) const;
  void guard_naming(InodeId directory, std::string_view name, const DentryRow* entry) const;
  template <class Work>
  const Work& backlog(const Work& work) const {
    if (guard_ != nullptr) guard_->read_backlog();
    return work;
  }
  void count_upwards(InodeId directory, const Use& amount, int sign);
  void note_unsealed(InodeId directory, const DentryRow& entry, int sign);
  enum class Act { kWritten, kReplaced, kErased };
  void write(const std::string& key, std::string_view value, const BTree::Replaced& replaced = {});
  void erase(const std::string& key);
  // Rows with begin <= key < end; returns how many there were.
  uint32_t erase_range(const std::string& begin, const std::string& end);
  void write_nodes_since(MapVersion before);
  // Adds what a row that was written contributes to the derived parts, or takes away that of one
  // that goes.
  void account(const key::Parsed& parsed, std::string_view value, Act act);
  // Sign 1 adds, -1 takes away.
  void account_directory(InodeId directory, std::string_view value, int sign);
  void account_objects(InodeId directory, const DirectoryRow& row, int sign);
  void account_old_versions(const key::Parsed& parsed, std::string_view value, int sign);
  void account_upload(const key::Parsed& parsed, std::string_view value, int sign);
  void account_session(const key::Parsed& parsed, std::string_view value, Act act);
  void account_outbox(const key::Parsed& parsed, int sign);
  void account_append(BlockId block, std::string_view value, int sign);
  void account_group_row(const key::Parsed& parsed, std::string_view value, int sign);
  struct SpaceSums {
    SpaceCounts counts;        // without those that space() looks up
    uint64_t named_bytes = 0;  // of all files with a name, in removed trees too
    // Noncurrent versions whose last append block was open: no other version changes its length.
    std::multiset<FileHandle> growing_versions;
  };
  static void count_space(SpaceCounts& counts, Tag tag, std::string_view value, int sign);
  // Returns the file's part of Use::version_bytes.
  uint64_t count_space_of_name(FileHandle file, const FileRow& row, int sign,
                               std::optional<bool> version);
  SpaceSums scan_space() const;
  void keep_for_snapshots(const std::string& key, const key::Parsed& parsed,
                          std::optional<std::string_view> after);
  void keep_old_place(const key::Parsed& parsed, std::string_view value, bool is_new);
  void keep_old_row(const std::string& key, std::optional<std::string_view> before, bool goes);
  void lower_old_policies(const std::string& key, const placement::Policy& policy);
  void account_for_snapshots(const key::Parsed& parsed, std::string_view value, int sign);
  void note_change(const std::string& key, Tag tag);
  void account_directory_name(const key::Parsed& parsed, std::string_view value, int sign);
  void account_lingering(const key::Parsed& parsed, std::string_view value, int sign);
  void note_name(InodeId directory, std::string_view name, const DentryRow& entry, int sign);

  BTree rows_;
  Counters counters_;
  SpaceSums space_;
  std::set<std::string> removals_;
  std::map<Slot, uint64_t> garbage_slots_;
  GarbageIndex garbage_;
  std::map<FileHandle, OpenUpload> uploads_;
  std::array<size_t, kLeaseKindNames.size()> leases_{};
  std::map<ClientId, SessionRow> sessions_;
  std::set<BlockId> appends_;
  std::set<BlockId> formers_;
  RewriteIndex rewrites_;
  std::map<FileHandle, InodeId> unsealed_;
  std::map<FileHandle, InodeId> unfinished_;
  Retentions retentions_;
  std::map<Slot, SlotRow> slots_;
  std::map<InodeId, Directory> directories_;
  std::map<InodeId, BucketSettings> buckets_;
  uint64_t versioned_buckets_ = 0;
  std::set<MultipartUpload> multipart_uploads_;
  std::set<InodeId> old_version_holders_;
  std::multiset<FileHandle> pins_;
  std::set<FileHandle> lingering_;
  std::map<InodeId, std::pair<InodeId, std::string>> directory_names_;  // with their parents
  std::map<InodeId, uint32_t> subdirectories_;
  NameChanges* name_changes_ = nullptr;
  InodeId packs_;
  std::map<InodeId, Quota> quotas_;
  std::set<InodeId> detached_;  // directories in removal
  SettingsRow settings_;
  std::shared_ptr<ImportCheck> import_check_;
  placement::ClusterMap map_;
  SnapshotIndex snapshots_;
  const ShownSnapshot* shown_ = nullptr;
  bool is_restoring_ = false;
  GroupRow group_;
  std::map<InodeId, SharedDirectory> shared_directories_;
  uint64_t shared_files_ = 0;
  std::map<TransactionId, LockRow> locks_;
  std::set<TransactionId> decisions_;
  ChangeJournal journal_;
  uint64_t user_changes_ = 0;
  uint64_t row_bytes_ = 0;
  std::optional<BTreeView> split_off_;
  const Tables* own_ = nullptr;  // of a view
  const RowListeners* listeners_ = nullptr;
  mutable RowGuard* guard_ = nullptr;
};

}  // namespace dogfs::metadata
