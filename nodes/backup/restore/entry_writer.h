#pragma once
// EntryWriter: makes one entry of a cluster equal to its record, by the cheapest means: a hard
// link, bytes that the cluster has, or a put. Owned by a restore; any number of calls at a time.

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/env/event.h"
#include "nodes/backup/crew.h"
#include "nodes/backup/restore/selection.h"
#include "nodes/client/client.h"

namespace dogfs::backup {

struct FileToWrite {
  std::string path;
  std::string put_path;  // has a live directory, and stands for `path` where bytes are stored
  Record record;
  metadata::RestoreMode mode = metadata::RestoreMode::kAsPut;
  metadata::FileHandle present =
      {};                  // a file at that path that is as it should be, but for its links
  bool separates = false;  // the file at that path has hard links, and the record has none
};

class EntryWriter {
 public:
  EntryWriter(Repository& repository, nodes::Client& client, Crew& crew, const Observer& observer)
      : repository_(repository), client_(client), crew_(crew), observer_(observer) {}

  // Equal for records whose files can share their bytes and their inode.
  std::string fingerprint_of(const Record& record);
  // A file of the cluster that is not where the backup has it.
  void offer(const metadata::ImageFound& file);

  Task<Result<void>> write_file(FileToWrite file);
  // Also enables mounts and creates the key, if the step's image needs them.
  Task<Result<void>> take_step(metadata::RestoreEntry step);

  Restored counts;

 private:
  // The first name of a file with hard links.
  struct FirstName {
    explicit FirstName(Env& env) : written(env) {}
    Event written;
    std::string path;  // empty: it has failed
    metadata::FileHandle present;
  };
  Task<Result<void>> prepare_cluster(metadata::RestoreEntry step);
  Task<Result<void>> send(metadata::RestoreEntry step);
  Task<Result<void>> write_alone(FileToWrite file);
  Task<Result<void>> attempt(FileToWrite file, metadata::RestoreEntry step, bool repeated);
  Task<Result<void>> put(std::string path, Record record, metadata::RestoreEntry step);

  Repository& repository_;
  nodes::Client& client_;
  Crew& crew_;
  const Observer& observer_;
  std::map<BlobId, metadata::FileHandle> donors_;  // by fingerprint
  std::map<uint64_t, FirstName> first_names_;      // by link group
  std::set<std::string> keys_;
  bool serves_mounts_ = false;
};

}  // namespace dogfs::backup
