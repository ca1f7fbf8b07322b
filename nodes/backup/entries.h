#pragma once
// SavedEntries reads one directory's entries from a backup, sorted by rank_of(). It holds one page
// in memory; one call at a time. The functions below classify the paths of a backup.

#include <string>
#include <string_view>
#include <vector>

#include "nodes/backup/job_pool.h"
#include "nodes/backup/store/repository.h"
#include "nodes/client/client.h"
#include "nodes/client/procedures/restoring/name_pairs.h"

namespace dogfs::backup {

class SavedEntries final : public procedures::SavedListing {
 public:
  SavedEntries(Repository& repository, std::vector<BlobId> blobs)
      : repository_(repository), blobs_(std::move(blobs)) {}
  // The next record, or null at the end. After an error, the next call skips the unreadable blob.
  Task<Result<const Record*>> peek() override;
  Record take() override;

 private:
  Repository& repository_;
  const std::vector<BlobId> blobs_;
  size_t next_blob_ = 0;
  std::vector<Record> page_;  // the next record is last
};

// The names in an absolute path of any depth and length, as a backup may hold it. kInvalid.
Result<std::vector<std::string>> saved_names(std::string_view path);

// True for paths that are never saved or restored: the trash, the cluster's packs, multipart
// uploads and the list of root keys.
bool stays_with_cluster(std::string_view path);

// If the path looks like an object of a backup store, returns that store's directory; else "".
std::string store_directory_of(std::string_view path);
// Whether the path names an object of the store in the directory `store_path`, which may be empty.
inline bool is_store_object(std::string_view store_path, std::string_view path) {
  return !store_path.empty() && store_directory_of(path) == store_path;
}

}  // namespace dogfs::backup
