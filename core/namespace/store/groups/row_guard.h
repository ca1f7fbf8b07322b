#pragma once
// RowGuard: Tables calls it before every access to a row, while an operation of a partitioned
// cluster runs. A guard may load the row, or end the operation (partition/conflict.h). So the
// operations themselves know nothing of groups.

#include <string>

#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class RowGuard {
 public:
  virtual ~RowGuard() = default;

  virtual void read(const std::string& key) = 0;
  // Announces a read of the first row among these keys, which belong to these slots.
  virtual void read_first(const KeyInterval& keys, SlotRange slots) = 0;
  // Announces a read of the bytes and entries below a directory.
  virtual void read_sum(InodeId directory) = 0;
  // Announces a read of whether a directory has any objects or versions below it.
  virtual void read_holding(InodeId directory) { read_sum(directory); }
  // Announces a read of a file's pins, or of its directory while it is appended to.
  virtual void read_facts(FileHandle file) = 0;
  // Announces a read of the queues of background work: removals, retentions, version migration.
  virtual void read_backlog() = 0;

  // Announces a write or erasure. For a resized file, `resized_in` is the directory that counts it.
  virtual void write(const std::string& key, InodeId resized_in) = 0;
  // Announces that the file or directory gets a name, or loses it.
  virtual void link(const DentryRow& entry) = 0;
  // Announces a change of the bytes and entries below a directory.
  virtual void count(InodeId directory) = 0;
  // The operation allocates this id, so no row has it yet.
  virtual void note_allocated_id(uint64_t id, Tag kind) = 0;
};

}  // namespace dogfs::metadata
