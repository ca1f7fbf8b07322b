#pragma once
// What a mount asks about one inode, and the answer. Plain values, true at one applied index.
// It is asked by path, or by id once the mount knows the inode (rules/posix/README.md).

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/namespace/api/locations.h"
#include "core/namespace/api/operations/inodes.h"

namespace dogfs::metadata {

struct InodeQuery {
  std::string path = {};  // with `directory`, as in an operation on a name
  InodeId directory = {};
  InodeName inode = {};  // instead, when the path is empty
  uint32_t access = 0;   // bits as of access(2): kDenied unless the asker has all of them
  // What the answer should have beside the status.
  bool labels = false;
  std::optional<FileRange> locate = {};
  std::optional<FileLock> lock = {};  // the first lock in its way
  bool room = false;
  bool asker = false;

  void describe(auto& fields) {
    fields(1, "path", path, limits::kPathBytesMax);
    fields(2, "directory", directory);
    fields.if_set(3, "inode", inode);
    fields(4, "access", access);
    fields(5, "labels", labels);
    fields(6, "locate", locate);
    fields(7, "lock", lock);
    fields(8, "room", room);
    fields(9, "asker", asker);
  }
  bool operator==(const InodeQuery&) const = default;
};

// The quota above an inode that leaves least room.
struct QuotaRoom {
  uint64_t most = 0;
  uint64_t left = 0;

  void describe(auto& fields) {
    fields(1, "most", most);
    fields(2, "left", left);
  }
  bool operator==(const QuotaRoom&) const = default;
};

struct InodeFound {
  Obstacle obstacle = Obstacle::kNone;
  InodeStatus status = {};
  WriteLayout layout = {};
  // The path of a directory, as it is now. For a user, also the ticket of a file.
  Opening opening = {};
  // Of a file that the query's path no longer leads to, and that has a name: that name.
  InodeId moved_to = {};
  std::string moved_name = {};
  std::string target = {};  // of a symbolic link
  std::vector<Label> labels = {};
  std::optional<FileLocation> location = {};
  std::optional<FileLock> conflict = {};
  std::optional<QuotaRoom> bytes = {};
  std::optional<QuotaRoom> entries = {};
  std::optional<Asker> asker = {};  // whom the cluster takes the sender for
  uint32_t cluster_version = 0;     // if the query has `asker`; 0 from servers that know only 15

  void describe(auto& fields) {
    fields(1, "obstacle", obstacle);
    fields(2, "status", status);
    fields(3, "layout", layout);
    fields.if_set(4, "opening", opening);
    fields(5, "moved_to", moved_to);
    fields(6, "moved_name", moved_name, limits::kNameBytesMax);
    fields(7, "target", target, limits::kPathBytesMax);
    fields(8, "labels", labels, limits::kObjectLabelsMax);
    fields(9, "location", location);
    fields(10, "conflict", conflict);
    fields(11, "bytes", bytes);
    fields(12, "entries", entries);
    fields(13, "asker", asker);
    fields(30, "cluster_version", cluster_version);
  }
  bool operator==(const InodeFound&) const = default;
};

}  // namespace dogfs::metadata
