#pragma once
// EntryWriter: makes one entry of a cluster equal to its saved entry, by the cheapest means: a hard
// link, bytes that the cluster has, or a put. Owned by a restore; any number of calls at a time.

#include <map>
#include <set>

#include "core/env/event.h"
#include "nodes/client/procedures/restoring/deep_paths.h"
#include "nodes/client/procedures/restoring/restore_options.h"
#include "nodes/client/procedures/restoring/restore_source.h"

namespace dogfs::procedures {

class EntryWriter {
 public:
  EntryWriter(nodes::Client& client, RestoreSource& source, const WantedImages& wanted,
              const RestoreOptions& options, JobPool& pool, DeepPaths& deep)
      : client_(client),
        source_(source),
        wanted_(wanted),
        options_(options),
        pool_(pool),
        deep_(deep) {}

  Task<Result<void>> write_file(FileToWrite file);
  // Applies one restore operation. Enables mounts or creates the encryption key if it needs them.
  Task<Result<void>> take_step(metadata::RestoreEntry step);
  // Call this before the same files are written again.
  void forget_links() { first_names_.clear(); }

  RestoreSummary counts;

 private:
  // The first name of a file with hard links.
  struct FirstName {
    explicit FirstName(Env& env) : written(env) {}
    Event written;
    std::string path;  // empty: the write has failed
    metadata::FileHandle unchanged;
  };
  Task<Result<void>> prepare_cluster(metadata::RestoreEntry& step);
  Task<Result<void>> send(metadata::RestoreEntry step);
  Task<Result<void>> write_alone(FileToWrite file);
  Task<Result<void>> write_at_valid_path(FileToWrite& file);
  Task<Result<void>> attempt(FileToWrite file, bool is_repeated);
  Task<Result<void>> put(FileToWrite& file, nodes::ByteSource& data);
  void note_written(const FileToWrite& file);

  nodes::Client& client_;
  RestoreSource& source_;
  const WantedImages& wanted_;
  const RestoreOptions& options_;
  JobPool& pool_;
  DeepPaths& deep_;
  std::map<uint64_t, FirstName> first_names_;  // keyed by SavedEntry::link_group
  std::set<std::string> keys_;
  bool serves_mounts_ = false;
};

}  // namespace dogfs::procedures
