#pragma once
// KeyWalk: the keys of a bucket in the order of their bytes, which is not that of a walk through
// directories: "a-b" comes before "a/b". It enters a directory only when its keys are next, and
// only if it holds any, so a page costs about as many descents as it has entries. Lives inside one
// query.

#include <map>
#include <optional>
#include <string>

#include "core/namespace/rules/objects/version_history.h"

namespace dogfs::metadata {

class KeyWalk {
 public:
  // With `versions`, the walk includes keys that have no current version.
  KeyWalk(const Tables& tables, InodeId bucket, bool versions);

  // Skips all keys that sort before `floor`.
  void skip_to(std::string floor);
  // A key that may have versions. next() returns nothing if no key with this prefix is left.
  struct Candidate {
    std::string key;
    KeyLocation home;
  };
  std::optional<Candidate> next(std::string_view prefix);

 private:
  // Kinds of pending work. On equal keys kKey sorts last, as the other kinds may yield that key.
  enum class Kind : uint8_t { kDirectory, kStream, kKey };
  struct Lookahead {
    InodeId directory;
    std::string base;  // the prefix of all keys in the directory
    bool old = false;  // the directory is in the bucket's legacy tree of versions
    // A stream iterates over a directory's names that start with `sign` (store/hidden_names.h) and
    // `beginning` (api/objects/key_path.h); such names sort like their keys. `entry` is the
    // stream's next name, or the name of a key.
    std::string_view sign = {};
    std::string_view beginning = {};
    NamedDentry entry = {};
    bool directory_counts = false;
  };

  void enter(const Lookahead& directory);
  void add_shorter_names(const Lookahead& stream);
  std::string first_wanted(const Lookahead& stream) const;
  void advance_stream(Lookahead stream, std::string from);
  void add(const Lookahead& stream, const NamedDentry& entry);
  bool holds_keys(InodeId directory) const;
  Candidate gather(std::string key, const Lookahead& first);

  const Tables& tables_;
  const bool versions_;
  std::string floor_;
  // Pending work, sorted by the least key that each item can yield.
  std::multimap<std::pair<std::string, Kind>, Lookahead> ahead_;
};

}  // namespace dogfs::metadata
