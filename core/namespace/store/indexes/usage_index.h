#pragma once
// UsageIndex: a summary of each directory, with the bytes and entries below it, and the named files
// whose directory must be found without a path. A file counts while it has a name in this group.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "core/namespace/store/btree.h"
#include "core/namespace/store/groups/row_guard.h"
#include "core/namespace/store/indexes/group_index.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// The parts of a directory's row that most operations need, kept decoded.
struct DirectoryTraits {
  InodeId parent;  // 0 for the root and for a directory in removal
  Layout layout;
  bool implied = false;  // the directory exists only for the object keys below it
  bool has_default_acl = false;
  bool lets_all_enter = false;  // the mode lets everyone enter, and there is no ACL
};

struct DirectorySummary {
  DirectoryTraits traits;
  Use below;  // usage of this metadata group's names below the directory, excluding the directory
  bool holds_parts = false;     // the directory is a multipart upload
  LogIndex use_changed_at;      // the latest log entry that changed `below`
  LogIndex holding_changed_at;  // when it last began or ceased to hold objects or versions
};

// Whether any current objects, and any noncurrent versions, are stored below a directory.
struct ObjectPresence {
  bool keys = false;
  bool versions = false;

  static ObjectPresence of(const Use& use) { return {use.keys > 0, use.versions > 0}; }
  bool operator==(const ObjectPresence&) const = default;
};

// Files under object-lock retention, by expiry on the cluster's clock, with their directories.
using Retentions = std::map<std::pair<uint64_t, FileHandle>, InodeId>;

// The members of UsageIndex that depend on names, counted from the rows.
struct UsageRecount {
  std::map<InodeId, Use> uses;
  std::map<FileHandle, InodeId> unsealed;
  std::map<FileHandle, InodeId> unfinished;
  Retentions retentions;
  std::multiset<FileHandle> growing_versions;
  uint64_t steps = 0;  // rows and directories visited
};

class UsageIndex {
 public:
  struct Totals {
    uint64_t named_bytes = 0;  // total size of all linked files, including removed trees
    uint64_t part_bytes = 0;   // total size of the parts of multipart uploads
    bool operator==(const Totals&) const = default;
  };

  // Null if the directory has no row.
  const DirectorySummary* find(InodeId directory) const;
  // summary() and below() return the defaults if the directory has no row.
  const DirectorySummary& summary(InodeId directory) const;
  Use below(InodeId directory) const;
  uint32_t depth(InodeId directory) const;
  // The id of /.packs, which is excluded from the root's usage; 0: it does not exist.
  InodeId packs() const { return packs_; }
  const std::map<InodeId, Quota>& quotas() const { return quotas_; }
  // Files whose last block is not sealed, with their directories.
  const std::map<FileHandle, InodeId>& unsealed() const { return unsealed_; }
  // Versions that a mount is still writing, with their directories.
  const std::map<FileHandle, InodeId>& unfinished() const { return unfinished_; }
  const Retentions& retentions() const { return retentions_; }
  const Totals& totals() const { return totals_; }

  // Indexes (sign 1) or drops (-1) a directory's row. Its usage totals stay until forget().
  void account(InodeId directory, const DirectoryRow& row, bool is_upload, int sign);
  void forget(InodeId directory) { directories_.erase(directory); }
  // Indexes a file that gains (sign 1) or loses (-1) its name in `directory`, and returns its
  // usage. `version`: whether the name is of a noncurrent version; absent if the name stays.
  Use account_file(InodeId directory, FileHandle file, const FileRow& row, int sign,
                   std::optional<bool> version);
  // Adds or subtracts the bytes that an encoded file row charges to quotas after its removal.
  void account_charges(std::string_view file, int sign, LogIndex now);
  // Adds or subtracts usage in the directory and all its ancestors. `guard` may be null.
  void count_upwards(InodeId directory, const Use& amount, int sign, LogIndex now, RowGuard* guard);
  // Changes the ancestors that count_upwards() updates, without changing any usage total.
  void set_parent(InodeId directory, InodeId parent);

  // Recomputes usage from the rows, visiting each directory once, even in a (corrupt) cycle.
  UsageRecount recount(const BTreeView& rows, const GroupIndex& groups) const;
  // Recomputes the totals from the directories' usage, which must be correct.
  Totals recount_totals() const;
  void adopt(UsageRecount recounted);

  // These methods fill a cross-group view (../row_store.h) with figures that the groups report.
  void load_use(InodeId directory, const Use& use);
  void load_unsealed(FileHandle file, InodeId directory) { unsealed_.try_emplace(file, directory); }
  void load_retentions(const Retentions& retentions, size_t most);

 private:
  // Adds the sum of each directory to its ancestors; returns the number of steps.
  uint64_t sum_upwards(std::map<InodeId, Use>& uses) const;

  std::map<InodeId, DirectorySummary> directories_;
  InodeId packs_;
  std::map<InodeId, Quota> quotas_;
  std::map<FileHandle, InodeId> unsealed_;
  std::map<FileHandle, InodeId> unfinished_;
  Retentions retentions_;
  // Noncurrent versions whose last append block was open: no other version changes its length.
  std::multiset<FileHandle> growing_versions_;
  // Use::open_bytes by directory. A charge may outlast its directory, and is not summed upwards.
  std::map<InodeId, uint64_t> open_bytes_;
  Totals totals_;
};

}  // namespace dogfs::metadata
