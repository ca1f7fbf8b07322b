#pragma once
// The timestamps of directories, once mounts are enabled. They are in a separate row that only one
// metadata group holds, so that creating a file needs no transaction. If a directory's entries span
// groups, mounts report its times instead (WriteInode::changed).

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Records the names that one operation changes, until it is destroyed.
class NameRecorder {
 public:
  explicit NameRecorder(Tables& tables) : tables_(tables) {
    if (tables_.settings().serves_mounts) tables_.record_names(&changes_);
  }
  ~NameRecorder() { tables_.record_names(nullptr); }
  NameRecorder(const NameRecorder&) = delete;
  NameRecorder& operator=(const NameRecorder&) = delete;

  // Sets the modification time of each directory in which a recorded name changed.
  void set_times(const EntryContext& entry);

 private:
  Tables& tables_;
  NameChanges changes_;
};

// Sets the directory's change time (ctime). Call it before its row gets another modification time.
void note_directory_change(Tables& tables, const EntryContext& entry, InodeId directory,
                           std::optional<WallTime> modified);
// Records that a name in the directory changed at `time`. A later change (utimensat) wins.
void pass_on_time(Tables& tables, InodeId directory, WallTime time);

}  // namespace dogfs::metadata
