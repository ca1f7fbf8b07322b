#pragma once
// Restores a backup into a local directory, without a cluster. Each file appears whole, files with
// the right bytes are kept, and nothing is removed. No symbolic link below the directory is
// followed.

#include <string>

#include "nodes/backup/crew.h"
#include "nodes/backup/restore/selection.h"

namespace dogfs::tool {

struct LocalRestoreOptions {
  std::string directory;  // gets the entries of a tree, or a single file; it is made if missing
  bool versions = false;  // noncurrent versions go to .dogfs-versions/ID/ of their directory
  backup::Observer observer = {};
};

// A file that fails is no error: the observer hears of it.
Task<Result<backup::Restored>> restore_locally(backup::Repository& repository,
                                               backup::Selection selection,
                                               LocalRestoreOptions options);

}  // namespace dogfs::tool
