#pragma once
// A mount's query about one inode, and the answer. Plain values, true at one applied index. The
// query names the inode by path, or by id once the mount knows the inode (rules/posix/README.md).

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/namespace/api/locations.h"
#include "core/namespace/api/operations/inodes.h"

namespace dogfs::metadata {

struct InodeQuery {
  std::string path = {};  // the path to look up; `directory` is its expected parent
  InodeId directory = {};
  InodeName inode = {};  // used if `path` is empty
  uint32_t access = 0;   // access(2) bits; kDenied unless the caller has all these rights
  // The remaining fields select the optional parts of the answer.
  bool labels = false;
  std::optional<FileRange> locate = {};
  std::optional<FileLock> lock = {};  // asks for the first lock that conflicts with this lock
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

// The quota with the least headroom among the directories above an inode.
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
  // A directory's current path, or the ticket with which a user may access a file by handle.
  Opening opening = {};
  // The file's new directory and name, if it has moved away from the path in the query.
  InodeId moved_to = {};
  std::string moved_name = {};
  std::string target = {};  // the target of a symbolic link
  std::vector<Label> labels = {};
  std::optional<FileLocation> location = {};
  std::optional<FileLock> conflict = {};
  std::optional<QuotaRoom> bytes = {};
  std::optional<QuotaRoom> entries = {};
  std::optional<Asker> asker = {};  // the sender's identity, as the cluster sees it
  uint32_t cluster_version = 0;     // set if the query has `asker`; 0 from servers of version 15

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
