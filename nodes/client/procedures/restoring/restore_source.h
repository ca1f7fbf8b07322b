#pragma once
// RestoreSource: the snapshot or the backup that a restore reads. Owned by its restore;
// any number of calls at a time.

#include <memory>

#include "nodes/client/procedures/job_pool.h"
#include "nodes/client/procedures/restoring/wanted_images.h"

namespace dogfs::procedures {

struct FileToWrite {
  NamePair pair = {};
  metadata::RestoreEntry step = {};
  // Where the upload begins: the step's path, or its highest parent with only noncurrent versions.
  std::string put_path = {};
  bool keeps_versions = false;
  bool is_same = false;    // the present file equals the saved file in all but its hard links
  bool adopts = false;     // it has the saved bytes, and a mirror has yet to label it so
  bool separates = false;  // it has hard links that the saved file must not share
};

class RestoreSource {
 public:
  enum class UserRecord : uint8_t { kRestored, kKept, kEditedSinceRestore };
  using Consumer = std::function<Task<Result<void>>(nodes::ByteSource&)>;

  virtual ~RestoreSource() = default;
  // Checks the request, and returns the saved directories from "/" down, and then the saved entry.
  virtual Task<Result<std::vector<SavedEntry>>> open(WantedImages& wanted) = 0;
  virtual std::unique_ptr<SavedListing> list(const NamePair& directory) = 0;
  // Whether the restore must neither write nor remove this path of the target.
  virtual bool leaves_alone(const std::string& path, bool is_parent_leaving) const = 0;
  // Whether a mirror must keep a directory that the source lacks.
  virtual bool keeps_directory(const std::string&) const { return false; }
  // Prepares the record of a user, key, group or policy.
  virtual UserRecord adapt_user(NamePair&) { return UserRecord::kRestored; }
  virtual Task<bool> has_saved_bytes(NamePair& file, bool keeps_versions) = 0;
  // False if the file surely shares its bytes in a directory with this layout.
  virtual bool may_store(const SavedEntry&, const metadata::Layout&) const { return true; }
  // The bytes that a differing file would store anew in a directory with this layout.
  virtual Task<uint64_t> bytes_to_store(NamePair& file, bool has_bytes,
                                        metadata::Layout layout) = 0;
  // Offers the bytes of a file that will be replaced or removed. True: they may be reused.
  virtual bool offer(const NamePair&, bool /*keeps_versions*/) { return false; }
  // Whether a mirror must label this file, which has the saved bytes.
  virtual bool needs_adoption(const NamePair&, bool /*is_same*/) { return false; }
  // Completes the step before its first attempt.
  virtual Task<Result<void>> prepare(FileToWrite&) { co_return Result<void>(); }
  // Writes the file with bytes that the cluster has. False: the bytes have to be stored.
  virtual Task<Result<bool>> share(FileToWrite& file, bool is_repeated) = 0;
  // Completes the holes in the step's image, and gives `consume` the data around them. Stops `pool`
  // if the source has failed for all files.
  virtual Task<Result<void>> read(FileToWrite& file, Consumer consume, JobPool& pool) = 0;
};

}  // namespace dogfs::procedures
