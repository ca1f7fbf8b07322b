#pragma once
// KeyWalk: the keys of a bucket in the order of their bytes, which is not that of a walk through
// directories: "a-b" comes before "a/b". Reads one page of a directory at a time, and goes into a
// directory only when its keys are next: a page of a listing costs about as many entries as it has.
// Owned by the request that lists; one call at a time.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/queries.h"
#include "core/s3/error.h"
#include "nodes/client/client.h"

namespace dogfs::nodes {

struct WalkOptions {
  std::string prefix;     // that all keys have
  std::string after;      // keys and common prefixes up to here were seen
  std::string delimiter;  // keys that have it behind the prefix are told together, up to there
  bool from = false;      // the key `after` was not seen
};

class KeyWalk {
 public:
  struct Item {
    std::string key;
    std::optional<metadata::Attributes> attributes;  // absent: a common prefix
  };

  // `client` outlives it.
  KeyWalk(Client& client, std::string bucket_path, WalkOptions options);

  // The next one, or nothing behind the last. kNoSuchKey: there is no such bucket.
  Task<s3::Result<std::optional<Item>>> next();

 private:
  enum class Kind : uint8_t { kObject, kOwnObject, kDirectory, kPage };
  // What lies ahead; its place in the map is the least key that it can give.
  struct Ahead {
    Kind kind = Kind::kObject;
    std::string path;  // for a page, of its directory
    metadata::Attributes attributes = {};
    std::string key = {};    // of a page: with which all its keys begin
    std::string after = {};  // of a page: names up to here were read, or are not wanted
    std::string end = {};    // of a page: names from here on are not in it; empty: all are
  };
  using Found = s3::Result<std::optional<Item>>;

  Task<Found> take(std::string key, Ahead ahead);
  Task<Found> enter(std::string key, Ahead directory);
  Found give(std::string key, metadata::Attributes attributes);
  Task<s3::Result<>> read_page(Ahead page);
  Task<s3::Result<>> read_first_page(Ahead page);
  Task<s3::Result<metadata::Listing>> list(Ahead& page);
  Task<s3::Result<bool>> has_other_names(Ahead& page);
  void add(const Ahead& page, metadata::ListEntry entry);
  Task<s3::Result<>> add_shorter_names(Ahead page, std::string first);
  bool leads_on(std::string_view begin) const;
  std::string first_name(const std::string& key) const;
  std::optional<std::string> common_prefix(std::string_view key) const;

  Client& client_;
  const WalkOptions options_;
  std::multimap<std::string, Ahead> ahead_;
  std::string told_;  // the common prefix that was told last
  std::string last_;  // the key that was given last
};

}  // namespace dogfs::nodes
