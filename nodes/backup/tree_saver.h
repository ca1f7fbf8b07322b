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
  // The saver's client reads the snapshot.
  TreeSaver(Repository& repository, const FileSaver& files, Manifest& manifest)
      : repository_(repository),
        files_(files),
        manifest_(manifest),
        crew_(repository.env(), files.observer) {}

  // Fills in the root and the counts of the manifest. An unreadable file is no error: the observer
  // hears of it. `previous`: the blobs of the root in an earlier backup of this cluster and path.
  Task<Result<void>> save(std::vector<BlobId> previous);
  Code first_failure() const { return crew_.first_failure(); }

 private:
  struct Directory;
  Task<> save_directory(std::string path, std::vector<BlobId> previous, Record& record);
  Task<Result<void>> save_entries(Directory& directory, Record& record);
  Task<Result<void>> start_batch(Nursery& children, Directory& directory);
  Task<> save_file(std::string path, metadata::ImageFound file, Record& record);
  bool can_reuse(const Record& previous, const metadata::ImageFound& file);
  void leave_out(const std::string& path, const Error& error, Record& record);

  Repository& repository_;
  const FileSaver files_;
  Manifest& manifest_;
  Crew crew_;
};

}  // namespace dogfs::backup
