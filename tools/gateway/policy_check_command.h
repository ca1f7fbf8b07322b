#pragma once
// `dogfs admin user-policy check USER ACTION RESOURCE`: the gateway's access decision for a request
// that is not made, and the statement, ACL or ownership that decides.

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

void add_policy_check_command(CLI::App& user_policy, Output& output);

}  // namespace dogfs::tool
