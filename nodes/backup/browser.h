#pragma once
// Browser: lists and searches the names in backups. It reads directory records, and no file data.
// Damaged records are reported to the observer and skipped; other errors are those of the Store.
// Made after the repository's index is loaded; one call at a time.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/backup/job_pool.h"
#include "nodes/backup/store/repository.h"

namespace dogfs::backup {

struct BrowseOptions {
  // Called for each result, in the order of the backup's records.
  std::function<void(const Manifest&, const std::string& path, const Record&)> found;
  // Chooses the names that list() reports. It must always give the same answer for a name.
  std::function<bool(std::string_view name)> matches = [](std::string_view) { return true; };
  bool recursive = false;
  bool versions = false;  // includes noncurrent versions, delete markers and their directories
  ProgressObserver observer = {};
};

class Browser {
 public:
  Browser(Repository& repository, BrowseOptions options);

  // The records of one path: its current entry, and with `versions` its history. Empty if the
  // backup lacks the path. Each directory on the path is bisected, and not read whole.
  Task<Result<std::vector<Record>>> look_up(const Manifest* backup, std::string path);
  // Reports the entries of a directory. Records without a match are read once for all backups.
  Task<Result<void>> list(const Manifest* backup, std::string path, Record directory);

 private:
  // Appends the directory's entries that are named like `wanted`: from its current names, or from
  // its version history, whichever `wanted` belongs to.
  Task<Result<void>> collect(Record directory, Record wanted, std::string path,
                             std::vector<Record>& into);
  Task<Result<std::vector<Record>>> read(BlobId blob);
  // Reads a blob of directory records. Reports a damaged blob, and returns no records for it.
  Task<Result<std::vector<Record>>> read_or_report(BlobId blob, std::string path);

  Repository& repository_;
  const BrowseOptions options_;
  std::vector<bool> without_match_;  // by blob number: the blob is known to hold no match
  uint64_t reports_ = 0;             // results and damaged blobs so far
  uint64_t backup_number_ = 0;
};

}  // namespace dogfs::backup
