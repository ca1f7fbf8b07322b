#pragma once
// A subcommand that uses a cluster: it has --json and --cluster, and an action that runs with a
// client once the command line is parsed. `Request` holds the parsed arguments, has a member
// `cluster`, and lives as long as the command. It defines kPrintsBytes if file bytes are printed.

#include <memory>
#include <string>

#include "nodes/client/client.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/context.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/session/client_session.h"

namespace dogfs::tool {

template <class Request>
struct ClientCommand {
  Command command;
  std::shared_ptr<Request> request;
};

template <class Request>
ClientCommand<Request> add_client_command(CLI::App& app, Output& output, const std::string& name,
                                          const std::string& what,
                                          Task<Result<void>> (*perform)(Context, Request)) {
  ClientCommand<Request> made{Command(app, name, what), std::make_shared<Request>()};
  add_session_options(made.command.app(), output, made.request->cluster);
  made.command.on_run([&output, request = made.request, perform] {
    if constexpr (requires { Request::kPrintsBytes; }) output.give_up_stdout();
    run_command(output, request->cluster, [&](Env& env, nodes::Client& client) {
      return perform({env, client, output}, *request);
    });
  });
  return made;
}

}  // namespace dogfs::tool
