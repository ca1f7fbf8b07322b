#pragma once
// PresentFiles: finds the files of the target that already have a record's bytes, so that a restore
// need not store them again. A file that a restore has written carries a fingerprint of its bytes.
// A mirror reads other files, and *adopts* those that are equal: it gives them the fingerprint.
// Owned by a restore; any number of calls at a time.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "nodes/backup/store/repository.h"
#include "nodes/client/client.h"

namespace dogfs::backup {

// The part of an ImageFound that adoption needs.
struct PresentFile {
  PresentFile(std::string where, const metadata::ImageFound& found, bool is_versioned);

  std::string path;
  std::string version;  // empty outside a bucket that keeps versions
  std::string fingerprint;
  std::string encryption_key;
  metadata::FileHandle file;
  uint64_t contents;
  uint64_t form;  // a digest of the length, the type and the customer's encryption
  bool has_holes;
  bool has_links;
  bool is_locked;
};

class PresentFiles {
 public:
  PresentFiles(Repository& repository, nodes::Client& client)
      : repository_(repository), client_(client) {}

  // Equal for records whose files can share their bytes and their inode.
  std::string fingerprint_of(const Record& record);

  // Remembers a file that will be replaced or removed. The backup may have it under another name.
  void offer(const PresentFile& file, const metadata::EntryImage& image);
  // An offered file with the record's ETag and length; if possible, the same version of that path.
  const PresentFile* find_offered(const std::string& path, const Record& record) const;

  // Reserves a file for the record's fingerprint. False: another fingerprint has it. So two saved
  // files never end as hard links of one file.
  bool reserve(const PresentFile& file, const Record& record);
  // Reads the file, at most once, and reserves it if it is equal. An unreadable file is not equal.
  Task<bool> compare(PresentFile file, Record record);
  // Labels a file that compare() has found equal. Any write since its listing voids the label.
  Task<Result<void>> adopt(PresentFile file, Record record);

 private:
  // By contents and length, so that a write voids an earlier comparison.
  using FileState = std::pair<uint64_t, uint64_t>;
  BlobId bytes_id_of(const Record& record);

  Repository& repository_;
  nodes::Client& client_;
  // By the digests of ETag and form, and of key and version id.
  std::map<std::pair<uint64_t, uint64_t>, PresentFile> offered_;
  std::map<FileState, BlobId> reserved_;
  std::set<std::pair<FileState, BlobId>> unequal_;
};

}  // namespace dogfs::backup
