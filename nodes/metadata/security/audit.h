#pragma once
// Audit: the audit log's record of one change that a caller asks of the metadata leader. It is made
// when the request arrives, and written with the outcome. It is empty, and costs nothing, when the
// server keeps no audit log or the operation is only a step of an upload. A plain value.

#include <memory>
#include <string>

#include "core/env/env.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/rpc/server.h"
#include "core/rpc/types.h"

namespace dogfs::nodes {

class Audit {
 public:
  Audit(Env& env, const rpc::Peer& peer, const metadata::Command& command);
  // For a call that changes servers or the group. Empty for a dry run.
  Audit(Env& env, const rpc::Call& call);

  // Records a request that was denied before the state machine, even an upload step or a query.
  static void refusal(Env& env, const rpc::Peer& peer, const metadata::Command& command);
  static void refusal(Env& env, const rpc::Peer& peer, const metadata::Question& question);

  // Writes the record with the outcome of this encoded Response.
  void answered(std::string_view response) const;
  void ended(const Result<void>& outcome) const;

 private:
  Audit(Env& env, const rpc::Peer& peer, std::string action, std::string detail);
  void set_posix_caller(const std::optional<metadata::Asker>& asker);

  struct Note {
    Telemetry* telemetry = nullptr;
    std::string user;
    std::string from;
    std::string action;
    std::string path;
    std::string detail;
  };

  std::unique_ptr<Note> note_;
};

// Wraps the handler of an admin call, and audits each call that is not redirected.
rpc::Handler audited(Env& env, rpc::Handler handler);

}  // namespace dogfs::nodes
