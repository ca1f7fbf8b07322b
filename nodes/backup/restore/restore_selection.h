#pragma once
// Chooses the backup and the entry that a restore begins with, and reads the data of saved files.
// Restores into a cluster and into a local directory share both.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/backup/store/repository.h"
#include "nodes/client/byte_stream.h"
#include "nodes/client/procedures/restoring/restore_options.h"

namespace dogfs::backup {

using procedures::RestoreOptions;
using procedures::RestoreSummary;

struct RestoreSelection {
  Manifest manifest;
  std::string path;
  std::vector<Record> way;        // from the root of the backup to the entry at `path`
  uint64_t newer_incomplete = 0;  // the number of a newer backup that was passed over
  bool is_by_number = false;

  // True if an early release has made the backup, which did not record the directories above it.
  bool lacks_parents() const { return manifest.parents.empty() && manifest.path.rfind('/') != 0; }
  // The directories above `path`, from "/" down. Unrecorded directories have no attributes, but
  // with `is_private` the lowest admits only the backup's owner.
  std::vector<metadata::EntryImage> parents(bool is_private) const;
};

inline constexpr std::string_view kUnknownParentsNote =
    "this backup does not record the modes of the directories above it, so only the owner gets "
    "access; use chmod to let others in";

// Opens the repository and loads its index. Without a number: the newest complete backup that
// covers the path. An empty path: all of the backup. kNotFound; kInvalid: the store has backups of
// several paths; kCorrupt: a backup that may be the newest is damaged.
Task<Result<RestoreSelection>> select(Repository& repository, std::optional<uint64_t> number,
                                      std::string path);

// The data of a file, without its holes.
class SavedBytes final : public nodes::ByteSource {
 public:
  // The repository and the record outlive the source.
  SavedBytes(Repository& repository, const Record& record)
      : repository_(repository), record_(record) {}
  Task<Result<Buffer>> read(size_t max) override;
  // The error of the store that has ended a read.
  const Result<void>& state() const { return state_; }

 private:
  Task<Result<void>> fetch(size_t ahead);

  Repository& repository_;
  const Record& record_;
  size_t next_blob_ = 0;
  std::vector<Buffer> chunks_;  // fetched chunks not yet read; the next chunk is last
  Result<void> state_;
};

}  // namespace dogfs::backup
