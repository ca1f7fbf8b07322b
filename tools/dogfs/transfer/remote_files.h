#pragma once
// Code shared by the commands on cluster files: expansion of arguments to paths, loops over paths,
// and walks through directories.

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/namespace/api/queries.h"
#include "nodes/client/client.h"
#include "nodes/client/directory_pages.h"

namespace dogfs::tool {

class Output;

// Expands an argument to its path, or to the sorted matches of its pattern. An existing path is
// never read as a pattern. With a slash at its end it stands for directories only. No pattern
// matches a reserved name (reserved_names.h). kNotFound: nothing matches; kPrecondition: a file
// with a slash behind it.
Task<Result<std::vector<std::string>>> expand_path(nodes::Client& client, std::string typed);

// Expands several arguments like expand_path(), and stops at the first error.
Task<Result<std::vector<std::string>>> expand_paths(nodes::Client& client,
                                                    std::vector<std::string> typed);

// The paths of the arguments that end in ".", which stand for a directory's contents.
Task<Result<std::set<std::string>>> dotted_paths(nodes::Client& client,
                                                 std::vector<std::string> typed);

// Runs an action for each path. A failure is reported at once and the loop continues; the number of
// failures is reported at the end. The loop stops if the cluster does not answer. With a single
// path, its error is returned.
using PerPath = std::function<Task<Result<void>>(std::string path)>;
Task<Result<void>> for_all(Output& output, std::vector<std::string> paths, PerPath perform);
// Expands the arguments, and then acts like for_all(). With `forgiving`, a missing path is not a
// failure.
Task<Result<void>> for_each_path(nodes::Client& client, Output& output,
                                 std::vector<std::string> typed, PerPath perform,
                                 bool forgiving = false);

// For a copy of the directory `path`: says which buckets may have versions that the copy lacks.
Task<> note_omitted_versions(nodes::Client& client, Output& output, std::string path);

// The entries of a directory by name, a page at a time. A file that is being appended to has the
// length that stat() knows, or, while its servers do not answer, its length before the appends.
class DirectoryReader {
 public:
  DirectoryReader(nodes::Client& client, std::string path)
      : client_(client), path_(std::move(path)), pages_(client, path_) {}
  // Returns the next page, which is empty at the end. Errors of Client::list.
  Task<Result<std::vector<metadata::ListEntry>>> next();
  bool at_end() const { return pages_.at_end(); }
  // Corrects the lengths of appended files in entries that were listed without this reader.
  Task<> measure(std::vector<metadata::ListEntry>& entries);

 private:
  nodes::Client& client_;
  const std::string path_;
  nodes::DirectoryPages pages_;
};

struct Visited {
  std::string path;
  const metadata::ListEntry& entry;
  uint32_t depth = 1;  // 1 for the entries of the directory where the walk began
  bool last = false;   // the last entry of its directory
  bool directory() const { return entry.attributes.kind == metadata::EntryKind::kDirectory; }
};
// Called for each entry of a tree, before its children. Returns whether to descend into it.
using Visit = std::function<Result<bool>(const Visited&)>;
// Skips the trash, and entries that are removed during the walk.
Task<Result<void>> walk(nodes::Client& client, std::string directory, Visit visit,
                        uint32_t depth = 1);

}  // namespace dogfs::tool
