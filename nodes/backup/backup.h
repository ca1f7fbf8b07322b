#pragma once
// Backs up a directory of a cluster, from a tree snapshot that it takes and deletes. The manifest
// comes last, so a run that ends early leaves only packs, which the next run uses.

#include <cstdint>
#include <string>

#include "nodes/backup/crew.h"
#include "nodes/backup/store/repository.h"
#include "nodes/client/client.h"

namespace dogfs::backup {

struct BackupOptions {
  std::string path;
  bool read_all = false;  // also the files that seem unchanged
  Observer observer = {};
};

struct BackedUp {
  Manifest manifest = {};
  uint64_t data_sent = 0;  // bytes
  uint64_t records_sent = 0;
  Code first_failure = Code::kUnavailable;  // of an incomplete backup
};

// An unreadable file is no error: the observer hears of it, and the manifest is not complete.
// Errors: those of Repository::open(), of StoreLock, of the store and of the cluster.
Task<Result<BackedUp>> back_up(Repository& repository, nodes::Client& client,
                               BackupOptions options);

}  // namespace dogfs::backup
