#pragma once
// The entries of one directory, in the order of rank_of(): as a backup has them, and as a cluster
// has them. Both readers hold one page. One call at a time.

#include <string>
#include <string_view>
#include <vector>

#include "nodes/backup/crew.h"
#include "nodes/backup/store/repository.h"
#include "nodes/client/client.h"

namespace dogfs::backup {

class SavedEntries {
 public:
  SavedEntries(Repository& repository, std::vector<BlobId> blobs)
      : repository_(repository), blobs_(std::move(blobs)) {}
  // Null at the end.
  Task<Result<const Record*>> peek();
  Record take();

 private:
  Repository& repository_;
  const std::vector<BlobId> blobs_;
  size_t next_blob_ = 0;
  std::vector<Record> page_;  // the next record is last
};

class LiveEntries {
 public:
  enum class From : uint8_t { kStart, kHistory };
  LiveEntries(nodes::Client& client, Crew& crew, std::string path, From from = From::kStart);
  // Null at the end. kNotFound: there is no such directory.
  Task<Result<const metadata::ImageFound*>> peek();
  metadata::ImageFound take();

 private:
  Task<Result<void>> fetch();
  Task<Result<void>> complete(metadata::ImageFound& entry);

  nodes::Client& client_;
  Crew& crew_;
  metadata::ListQuery query_;
  bool more_ = true;
  std::vector<metadata::ImageFound> page_;  // the next entry is last
};

Task<Result<metadata::ImageFound>> live_entry(nodes::Client& client, std::string path,
                                              uint64_t sequence = 0);

// The trash, the packs, multipart uploads and the list of root keys belong to one cluster.
bool stays_with_cluster(std::string_view path);

}  // namespace dogfs::backup
