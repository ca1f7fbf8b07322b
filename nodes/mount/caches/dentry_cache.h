#pragma once
// DentryCache: the names, missing names and pages of listings that a mount keeps for
// MountOptions::keep_for (README.md). Without that option it stays empty. Beyond its share of the
// memory it drops the oldest answers. Owned by the FileSystem; one thread.

#include <cstddef>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "core/namespace/api/queries.h"
#include "nodes/mount/inode_table.h"

namespace dogfs::mount {

class DentryCache {
 public:
  struct Answer {
    RequestTime asked;
    InodePointer inode = nullptr;  // the result of a lookup; null if the name does not exist
    metadata::Listing page = {};
  };

  DentryCache(const InodeTable& inodes, size_t memory_bytes);

  // Returns a cached lookup. Names are escaped as the cluster stores them (stored_name()).
  std::optional<Answer> find_name(const Inode& directory, const std::string& name) const;
  void keep_name(const InodePointer& directory, const std::string& name, const Answer& answer);
  // After an own change of this name. The other existing names of the directory stay cached.
  void forget_name(const Inode& directory, const std::string& name);
  // Returns the cached listing page that follows the name `after`.
  std::optional<Answer> find_page(const Inode& directory, const std::string& after) const;
  void keep_page(const InodePointer& directory, const std::string& after, const Answer& answer);

 private:
  enum class Kind : bool { kName, kPage };
  using Key = std::tuple<InodeId, Kind, std::string>;
  struct Kept {
    Key key;
    InodePointer directory;  // keeps the inode alive, and with it the number of its last change
    Answer answer;
  };
  using Place = std::list<Kept>::iterator;

  std::optional<Answer> find(const Inode& directory, Kind kind, const std::string& name) const;
  void keep(const InodePointer& directory, Kind kind, const std::string& name,
            const Answer& answer);
  bool is_kept(const Kept& kept) const;
  void drop(Place place);

  const InodeTable& inodes_;
  const size_t names_max_;
  size_t names_ = 0;  // the number of cached names, including those in pages
  std::list<Kept> oldest_first_;
  std::map<Key, Place> places_;
};

}  // namespace dogfs::mount
