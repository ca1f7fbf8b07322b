#pragma once
// Reads the data of one file from a cluster, and gives its chunks to a PackWriter. Holes are left
// out, and a file with a customer's key stays encrypted with that key.

#include "nodes/backup/job_pool.h"
#include "nodes/backup/store/pack_writer.h"
#include "nodes/client/client.h"

namespace dogfs::backup {

struct FileSaver {
  nodes::Client& client;
  PackWriter& packs;
  const ProgressObserver& observer;
  uint64_t chunk_bytes = 0;

  // Uploads the file's data, and lists its blobs and holes in `record`. Safe to retry.
  Task<Result<void>> save(metadata::ImageFound file, Record& record) const;
};

// Compares a cluster's file with a backup record of equal length. kPrecondition: they differ.
Task<Result<void>> check_saved_bytes(Repository& repository, nodes::Client& client,
                                     metadata::ImageFound file, Record record);

}  // namespace dogfs::backup
