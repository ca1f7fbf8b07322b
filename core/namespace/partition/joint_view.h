#pragma once
// JointView: makes empty tables seem to hold the rows of all metadata groups. It loads each row
// from its RowSources when an operation first uses it. The operation writes to the view, and the
// view remembers each row as it was before. Lives within one execution.

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/namespace/partition/row_sources.h"
#include "core/namespace/store/groups/row_guard.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The rows that belong to one name: the name itself, its dormant directory and its versions.
std::array<KeyInterval, 4> keys_of_name(InodeId directory, const std::string& name);

class JointView final : private RowGuard {
 public:
  // `tables` come from Tables::view_over(), and must outlive this object.
  JointView(const RowSources& sources, Tables& tables);
  JointView(const JointView&) = delete;
  JointView& operator=(const JointView&) = delete;

  Tables& tables() { return *tables_; }
  const RowSources& sources() const { return sources_; }

  // The rows that were written, by key, with their former values.
  const std::map<std::string, RowWrite>& previous_values() const { return former_; }
  // The directories whose names were loaded.
  struct Level {
    InodeId parent;
    std::string name;
    size_t depth = 0;  // below the highest directory that the operation has passed
  };
  const std::map<InodeId, Level>& levels() const { return levels_; }
  // The directories whose usage the operation changed, and a directory's usage as it was loaded.
  const std::set<InodeId>& counted() const { return counted_; }
  Use loaded_use(InodeId directory) const;
  // Counts the row as written, so that it is sent to the metadata groups that must hold it.
  void touch(const std::string& key) { write(key, {}); }
  // Whether the row belongs to a directory, a file or a block that this operation made.
  bool is_fresh(const key::Parsed& key) const;

 private:
  void read(const std::string& key) override;
  void read_first(const KeyInterval& keys, SlotRange slots) override;
  void read_sum(InodeId directory) override;
  void read_facts(FileHandle file) override;
  void read_backlog() override;
  void write(const std::string& key, InodeId resized_in) override;
  void link(const DentryRow& entry) override;
  void count(InodeId directory) override;
  void note_allocated_id(uint64_t id, Tag kind) override;

  void load(const key::Parsed& parsed, const std::string& key, std::string_view value);
  std::vector<WantedLock> locks_wanted_for(const key::Parsed& key, Slot owner);

  const RowSources& sources_;
  Tables* const tables_;
  std::set<std::string> known_;  // keys that were loaded, written, or found missing
  std::map<std::string, RowWrite> former_;
  std::map<InodeId, Level> levels_;
  std::map<InodeId, Use> summed_;
  std::set<InodeId> counted_;
  std::set<FileHandle> with_facts_;
  std::set<uint64_t> fresh_inodes_;
  std::set<uint64_t> fresh_blocks_;
  std::vector<BlockId> blocks_of_files_;      // the blocks of all loaded files
  std::vector<std::vector<FileHandle>> kin_;  // per loaded file: its hard links or extent rows
  bool has_backlog_ = false;
  bool has_missed_block_ = false;
};

}  // namespace dogfs::metadata
