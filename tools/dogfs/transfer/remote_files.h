#pragma once
// What commands on files of the cluster share: the paths that an argument stands for, one thing
// done for each of several paths, and walks through directories.

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/namespace/api/queries.h"
#include "nodes/client/client.h"
#include "nodes/client/directory_pages.h"

namespace dogfs::tool {

class Output;

// What one argument stands for: the path, or all that match the pattern, sorted. A path that is
// there counts as itself, whatever its name holds. With a slash at its end it stands for
// directories only. No pattern matches a reserved name (reserved_names.h).
// kNotFound: nothing matches; kPrecondition: a file with a slash behind it.
Task<Result<std::vector<std::string>>> expand_path(nodes::Client& client, std::string typed);

// All that several arguments stand for; the first error ends it.
Task<Result<std::vector<std::string>>> expand_paths(nodes::Client& client,
                                                    std::vector<std::string> typed);

// Those among them that were typed with "." at the end: what is in them is meant.
Task<Result<std::set<std::string>>> dotted_paths(nodes::Client& client,
                                                 std::vector<std::string> typed);

// Does something for each of several paths. One that fails is told at once and the others go on; at
// the end it is said how many failed. Nothing more is tried when the cluster does not answer. The
// error of a single path is returned.
using PerPath = std::function<Task<Result<void>>(std::string path)>;
Task<Result<void>> for_all(Output& output, std::vector<std::string> paths, PerPath perform);
// The same for each path that the arguments stand for. `forgiving`: what is not there is no
// failure.
Task<Result<void>> for_each_path(nodes::Client& client, Output& output,
                                 std::vector<std::string> typed, PerPath perform,
                                 bool forgiving = false);

// For a copy of the directory `path`: says which buckets may have versions that the copy lacks.
Task<> note_omitted_versions(nodes::Client& client, Output& output, std::string path);

// The entries of a directory by name, a page at a time. A file that is being appended to has the
// length that stat() knows, or, while its servers do not say, what it had before they began.
class DirectoryReader {
 public:
  DirectoryReader(nodes::Client& client, std::string path)
      : client_(client), path_(std::move(path)), pages_(client, path_) {}
  // Empty at the end. Errors of Client::list.
  Task<Result<std::vector<metadata::ListEntry>>> next();
  bool at_end() const { return pages_.at_end(); }
  // Corrects those lengths in entries of this directory that were listed in another way.
  Task<> measure(std::vector<metadata::ListEntry>& entries);

 private:
  nodes::Client& client_;
  const std::string path_;
  nodes::DirectoryPages pages_;
};

struct Visited {
  std::string path;
  const metadata::ListEntry& entry;
  uint32_t depth = 1;  // of what lies in the directory where the walk began
  bool last = false;   // of its directory
  bool directory() const { return entry.attributes.kind == metadata::EntryKind::kDirectory; }
};
// Called for each entry below a directory, before what is in it. The answer: whether to go there.
using Visit = std::function<Result<bool>(const Visited&)>;
// What is removed meanwhile is passed by, and so is the trash.
Task<Result<void>> walk(nodes::Client& client, std::string directory, Visit visit,
                        uint32_t depth = 1);

}  // namespace dogfs::tool
