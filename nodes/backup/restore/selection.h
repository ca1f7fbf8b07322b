#pragma once
// Chooses the backup and the entry that a restore begins with, and reads the data of saved files.
// Restores into a cluster and into a local directory share both.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "nodes/backup/store/repository.h"
#include "nodes/client/byte_stream.h"

namespace dogfs::backup {

struct Selection {
  Manifest manifest;
  std::string path;
  std::vector<Record> way;  // from the root of the backup to the entry at `path`
};

// Opens the repository and loads its index. Without a number: the newest complete backup that
// covers the path. An empty path: all of the backup. kNotFound; kInvalid: the store has backups of
// several paths; kCorrupt: a backup that may be the newest is damaged.
Task<Result<Selection>> select(Repository& repository, std::optional<uint64_t> number,
                               std::string path);

// The data of a file, without its holes.
class SavedBytes final : public nodes::ByteSource {
 public:
  // Both outlive it.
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
  std::vector<Buffer> chunks_;  // the next is last
  Result<void> state_;
};

struct Restored {
  uint64_t files = 0;  // that were written or changed
  uint64_t bytes = 0;  // of their data that came from the store
  uint64_t unchanged = 0;
  uint64_t removed = 0;
  uint64_t failed = 0;
  Code first_failure = Code::kIo;
};

}  // namespace dogfs::backup
