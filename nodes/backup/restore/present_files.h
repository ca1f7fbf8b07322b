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

// A file that exists in the restore's target, with the fields needed to reuse its bytes.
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

  // Returns a digest that is equal for saved files that can share their bytes and their inode.
  std::string fingerprint_of(const Record& record);

  // Remembers a file that will be replaced or removed. The backup may have it under another name.
  void offer(const PresentFile& file, const metadata::EntryImage& image);
  // Finds a file from offer() with the record's ETag and length; prefers the same version of
  // `path`.
  const PresentFile* find_offered(const std::string& path, const Record& record) const;

  // Claims an existing file as the source of this record's bytes. Returns false if a record with
  // another fingerprint has claimed it, so that two saved files never become hard links of one
  // file.
  bool reserve(const PresentFile& file, const Record& record);
  // Whether the existing file has the record's bytes; if so, calls reserve(). The file is read at
  // most once, and counts as different if it is unreadable.
  Task<bool> compare(PresentFile file, Record record);
  // Labels a file that compare() has found equal. Any write since its listing voids the label.
  Task<Result<void>> adopt(PresentFile file, Record record);

 private:
  // A file's content id and length. A write changes this key, and so voids an earlier comparison.
  using FileState = std::pair<uint64_t, uint64_t>;
  BlobId bytes_id_of(const Record& record);

  Repository& repository_;
  nodes::Client& client_;
  // The files from offer(), keyed by digests of (ETag, PresentFile::form) and (key, version id).
  std::map<std::pair<uint64_t, uint64_t>, PresentFile> offered_;
  std::map<FileState, BlobId> reserved_;
  std::set<std::pair<FileState, BlobId>> unequal_;
};

}  // namespace dogfs::backup
