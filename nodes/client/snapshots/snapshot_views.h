#pragma once
// SnapshotViews: a client for each tree snapshot that a long-lived program reads. A view stays
// until its owner ends, because open files and readahead refer to it. The program's readers do not
// say when they are done. So a snapshot has a yielding hold (snapshot_hold.h) while it is in use,
// and for some minutes afterwards. One thread.

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "nodes/client/client.h"

namespace dogfs::nodes {

class SnapshotHold;

class SnapshotViews {
 public:
  // `reader` names the program in the holds.
  SnapshotViews(Client& present, std::string reader)
      : present_(present), reader_(std::move(reader)) {}

  // Returns the client that reads this snapshot; 0 means the live namespace.
  Client& at(metadata::SnapshotNumber snapshot) {
    return snapshot == 0 ? present_ : *used_view(snapshot).client;
  }
  // For a long read or an open file: the snapshot counts as in use while the result lives.
  std::shared_ptr<void> use(metadata::SnapshotNumber snapshot);

 private:
  // Shared with the task that keeps the hold, which may outlive the views.
  struct Use {
    Instant last;
    std::weak_ptr<void> lasting;  // the result of use()
    bool is_held = false;
  };
  struct View {
    std::unique_ptr<Client> client;
    std::shared_ptr<Use> use;
  };

  static Task<> hold_while_used(Env& env, SnapshotHold hold, std::shared_ptr<Use> use);
  View& used_view(metadata::SnapshotNumber snapshot);

  Client& present_;
  const std::string reader_;
  std::map<metadata::SnapshotNumber, View> views_;
};

}  // namespace dogfs::nodes
