#pragma once
// Restores a backup into a cluster. It compares the two and writes only the differences, so the
// same call resumes a restore and keeps a standby. Each file appears whole; the tree does not.

#include <functional>
#include <string>

#include "nodes/backup/crew.h"
#include "nodes/backup/restore/selection.h"
#include "nodes/client/client.h"

namespace dogfs::backup {

struct RestoreOptions {
  std::string to = {};  // empty: the path that the entry had
  bool mirror = false;  // also removes the names and versions that the backup lacks
  bool force = false;   // a mirror may replace and remove files that no restore has written
  bool dry_run = false;
  bool users = true;  // they are restored only to their own path
  // May change the record of an access key. It must give the same result each time.
  std::function<void(Record&)> adapt_key = [](Record&) {};
  Observer observer = {};
};

// A file that fails is no error: the observer hears of it, and nothing is removed then.
// kPrecondition, before any change: a mirror would lose a file that somebody has written, or its
// backup is incomplete.
Task<Result<Restored>> restore(Repository& repository, nodes::Client& client, Selection selection,
                               RestoreOptions options);

}  // namespace dogfs::backup
