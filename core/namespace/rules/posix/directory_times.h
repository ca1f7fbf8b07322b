#pragma once
// The times of directories, once mounts are enabled. They lie in a row of the directory's slot that
// no other group holds a copy of, so that a new name needs no transaction. The names of a striped
// directory lie in other slots, and mounts pass their times on (WriteInode::changed).

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Records the names that one operation changes, until it is destroyed.
class NameRecorder {
 public:
  explicit NameRecorder(Tables& tables) : tables_(tables) {
    if (tables_.serves_mounts()) tables_.record_names(&changes_);
  }
  ~NameRecorder() { tables_.record_names(nullptr); }
  NameRecorder(const NameRecorder&) = delete;
  NameRecorder& operator=(const NameRecorder&) = delete;

  // The directories of those names were modified now.
  void set_times(const EntryContext& entry);

 private:
  Tables& tables_;
  Tables::NameChanges changes_;
};

// The directory's inode has changed now. Call it before its row gets another time.
void note_directory_change(Tables& tables, const EntryContext& entry, InodeId directory,
                           std::optional<WallTime> modified);
// A name in the directory changed at that time. A later change, such as utimensat(2), prevails.
void pass_on_time(Tables& tables, InodeId directory, WallTime time);

}  // namespace dogfs::metadata
