#pragma once
// TreeSaver: walks a snapshot, and turns it into blobs. It lists every entry, and reads the files
// that the previous backup lacks. Owned by one backup.

#include <string>
#include <vector>

#include "nodes/backup/entries.h"
#include "nodes/backup/file_saver.h"

namespace dogfs::backup {

class TreeSaver {
 public:
  // `files.client` reads the snapshot. `lock_name` is the object of the run's lock, which was
  // stored before the snapshot was taken.
  TreeSaver(Repository& repository, const FileSaver& files, Manifest& manifest,
            std::string lock_name)
      : repository_(repository),
        files_(files),
        manifest_(manifest),
        lock_name_(std::move(lock_name)),
        pool_(repository.env(), files.observer) {}

  // Fills in the manifest's root, parents and counts. An unreadable file is reported to the
  // observer, and is no error. `previous`: the root's blobs in an earlier backup of this cluster
  // and path.
  Task<Result<void>> save(std::vector<BlobId> previous);
  Code first_failure() const { return pool_.first_failure(); }

 private:
  struct Directory;
  Task<Result<void>> save_root_and_parents();
  Task<Result<void>> look_for_own_store(std::string directory);
  Task<Result<bool>> is_in_own_store(Directory& directory, std::string path);
  Task<> save_directory(std::string path, InodeId id, std::vector<BlobId> previous, Record& record);
  Task<Result<void>> save_entries(Directory& directory, Record& record);
  Task<Result<void>> start_batch(Nursery& children, Directory& directory);
  Task<> save_file(std::string path, metadata::ImageFound file, Record& record);
  bool can_reuse(const Record& previous, const metadata::ImageFound& file);
  void leave_out(const std::string& path, const Error& error, Record& record);

  Repository& repository_;
  const FileSaver files_;
  Manifest& manifest_;
  const std::string lock_name_;
  JobPool pool_;
};

}  // namespace dogfs::backup
