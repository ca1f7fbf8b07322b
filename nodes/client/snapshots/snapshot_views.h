#pragma once
// SnapshotViews: a client for each tree snapshot that a long-lived program reads. A view stays
// until its owner ends, because open files and readahead refer to it. One thread.

#include <map>
#include <memory>

#include "nodes/client/client.h"

namespace dogfs::nodes {

class SnapshotViews {
 public:
  explicit SnapshotViews(Client& present) : present_(present) {}

  // Returns the client that reads this snapshot; 0 means the live namespace.
  Client& at(metadata::SnapshotNumber snapshot) {
    if (snapshot == 0) return present_;
    std::unique_ptr<Client>& view = views_[snapshot];
    if (!view) view = present_.at_snapshot(snapshot);
    return *view;
  }

 private:
  Client& present_;
  std::map<metadata::SnapshotNumber, std::unique_ptr<Client>> views_;
};

}  // namespace dogfs::nodes
