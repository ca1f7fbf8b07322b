#pragma once
// EntryWriter: makes one entry of a cluster equal to its record, by the cheapest means: a hard
// link, bytes that the cluster has, or a put. Owned by a restore; any number of calls at a time.

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/env/event.h"
#include "nodes/backup/job_pool.h"
#include "nodes/backup/restore/present_files.h"
#include "nodes/backup/restore/restore_selection.h"
#include "nodes/client/client.h"
#include "nodes/client/procedures/restoring/deep_paths.h"

namespace dogfs::backup {

struct FileToWrite {
  std::string path;
  // Where the upload begins: `path`, or its highest parent that holds only noncurrent versions.
  std::string put_path = {};
  Record record = {};
  metadata::RestoreMode mode = metadata::RestoreMode::kAsPut;
  // The file at the path, if it equals the record in everything but its hard links.
  metadata::FileHandle unchanged = {};
  // The existing file, if its bytes match the backup but no restore has labelled it as matching.
  std::optional<PresentFile> to_adopt = {};
  bool separates = false;  // the file at the path has hard links that the record must not share
};

class EntryWriter {
 public:
  EntryWriter(Repository& repository, nodes::Client& client, JobPool& crew,
              const ProgressObserver& observer, PresentFiles& present, procedures::DeepPaths& deep)
      : repository_(repository),
        client_(client),
        crew_(crew),
        observer_(observer),
        present_(present),
        deep_(deep) {}

  Task<Result<void>> write_file(FileToWrite file);
  // Applies one restore operation. Enables mounts or creates the encryption key if it needs them.
  Task<Result<void>> take_step(metadata::RestoreEntry step);

  RestoreSummary counts;

 private:
  // The first name of a file with hard links.
  struct FirstName {
    explicit FirstName(Env& env) : written(env) {}
    Event written;
    std::string path;  // empty: the write has failed
    metadata::FileHandle unchanged;
  };
  Task<Result<void>> prepare_cluster(metadata::RestoreEntry step);
  Task<Result<void>> send(metadata::RestoreEntry step);
  Task<Result<void>> write_alone(FileToWrite file);
  Task<Result<void>> write_at_valid_path(FileToWrite file);
  Task<Result<metadata::FileHandle>> find_donor(FileToWrite& file);
  Task<Result<void>> attempt(FileToWrite file, metadata::RestoreEntry step, bool repeated);
  Task<Result<void>> put(std::string path, Record record, metadata::RestoreEntry step);

  Repository& repository_;
  nodes::Client& client_;
  JobPool& crew_;
  const ProgressObserver& observer_;
  PresentFiles& present_;
  procedures::DeepPaths& deep_;
  std::map<uint64_t, FirstName> first_names_;  // keyed by Record::link_group
  std::set<std::string> keys_;
  bool serves_mounts_ = false;
};

}  // namespace dogfs::backup
