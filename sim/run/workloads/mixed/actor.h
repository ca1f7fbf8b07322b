#pragma once
// Actor: a native, S3 or mounted client that performs random operations (steps) on shared files,
// and records them in a Journal. If its process dies, the outcome of its last step stays unknown.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/env.h"
#include "sim/run/workloads/mixed/interface.h"
#include "sim/run/workloads/operation_log.h"

namespace dogfs::sim::mixed {

class Actor {
 public:
  // An actor of ClientKind::kS3 also uses REST. With null `operations`, its calls are not measured.
  Actor(Env& env, Workspaces& workspaces, OperationLog* operations, std::string name,
        ClientKind via, std::unique_ptr<Interface> interface);

  // Performs a few random operations in one workspace (a set of shared paths).
  Task<> take_turn();
  Task<> close_files();
  // Reads each path on which one of its steps has failed, so that stale caches would show.
  Task<> look_after_errors();
  // Through S3, reads every path and version, and tries to delete the versions under retention.
  Task<> audit(Workspace& workspace);

 private:
  struct HeldFile {
    Workspace* workspace;
    const JournalStep* opening;
    Instant until;
  };

  Task<const JournalStep*> perform(JournalStep step);
  Task<> insist(JournalStep step);
  Task<> race();
  Task<> act(Action action, std::string path);
  Task<> look(Action action, std::string path);
  Task<> use_version(Action action);
  Task<> restore(std::string path);
  Task<> link();
  Task<> write_file(Action action, std::string path);
  Task<bool> change_open_file(Action action, const JournalStep* opening);
  Task<> use_held_file();

  Action random_action();
  // Returns a random path that usually has a file if `taken`, and usually has none otherwise.
  std::string any_path(bool taken, const std::string& except = {});

  Env& env_;
  Workspaces& workspaces_;
  OperationLog* const operations_;
  const std::string name_;
  const ClientKind via_;
  const std::unique_ptr<Interface> interface_;
  Random random_;
  Workspace* workspace_ = nullptr;  // the workspace of the current take_turn()
  std::vector<HeldFile> held_;
  std::vector<std::pair<Workspace*, std::string>> failed_paths_;
  bool in_outage_ = false;  // the last step failed
};

}  // namespace dogfs::sim::mixed
