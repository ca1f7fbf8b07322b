#pragma once
// Parses cluster paths and glob patterns from the command line. No I/O is done here: the caller
// supplies the listings that expand a pattern.
//
//   photos   /photos/   //photos   dogfs:/photos   dogfs:photos      are all /photos
//   /photos/*.jpg   /photos/2026-0[1-3]   /users/*/notes             are patterns
//
// In a pattern * stands for any characters of one name, ? for one character, [a-z] and [!a-z] for
// one of these or none of these; a backslash escapes the next character. A name may hold such
// characters, too: an existing path is taken literally.

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::tool {

using procedures::kTrashPath;
using procedures::parent_path;
using procedures::path_below;

// Normalises a typed path to "/" or "/name/name". Fails with kInvalid or kTooLarge.
Result<std::string> remote_path(std::string_view typed);
// Like remote_path(), for a path to be created. Also rejects a path that looks like HOST:PATH.
Result<std::string> created_remote_path(std::string_view typed);

// Fails with kInvalid if a path seems to be local: it starts with "./", or lacks the "dogfs:" that
// another path has. For commands that also take local files in `aws s3` and `mc`.
Result<void> check_all_remote(std::span<const std::string> typed);

// Whether the typed path ends with a slash, and so must name a directory.
bool names_directory(std::string_view typed);
// Whether the last component of the typed path is ".".
bool ends_with_dot(std::string_view typed);

// The destination path for the source `from`: `typed` itself, or a path below `typed` if that names
// a directory.
Result<std::string> remote_destination(std::string_view typed, std::string_view from);

bool is_pattern(std::string_view text);
// Whether the pattern matches the whole name, even a name that begins with a dot.
bool matches_pattern(std::string_view pattern, std::string_view name);
// Applies matches_pattern() to each component of two paths from remote_path().
bool matches_path(std::string_view pattern, std::string_view path);
// Whether anything below the directory could match.
bool may_match_below(std::string_view pattern, std::string_view directory);

// Expands a glob pattern to sorted paths. The caller lists or checks each path from next(), and
// reports the result:
//
//   while (auto look = expansion.next())
//     for (entry of look->path, or look->path itself when !look->lists) expansion.found(...)
//
// As in a shell, a name that begins with a dot is found only by a pattern that does.
class PathExpansion {
 public:
  struct Look {
    std::string path;
    bool lists = false;  // true: list the directory; false: only check that the path exists
    size_t depth = 0;    // the position in the pattern's components
  };

  // `pattern` comes from remote_path().
  explicit PathExpansion(std::string_view pattern);

  // Returns the next path to examine, or nothing when the expansion is complete.
  std::optional<Look> next();
  // Reports an entry of the directory look.path.
  void found_entry(const Look& look, std::string_view name, bool is_directory);
  // Reports that look.path exists, for a Look without `lists`.
  void found(const Look& look) { paths_.push_back(look.path); }

  std::vector<std::string> take_paths() { return std::move(paths_); }

 private:
  struct Place {
    std::string path;
    size_t depth = 0;  // names_[depth] is looked for below `path`
  };

  std::vector<std::string> names_;
  std::vector<Place> places_;
  size_t looked_at_ = 0;
  std::vector<std::string> paths_;
};

}  // namespace dogfs::tool
