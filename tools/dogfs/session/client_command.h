#pragma once
// A subcommand that asks a cluster something: --json, --cluster, and what it performs with a client
// once the command line is read. `Request` is what the command line says; it has a member `cluster`
// and lives as long as the command; one whose command prints the bytes of files has kPrintsBytes.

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
