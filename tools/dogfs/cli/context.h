#pragma once
// Context: what a command works with. A value of references; whoever makes it keeps all of it alive
// until the command has ended.

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class Client;
}

namespace dogfs::tool {

class Output;

struct Context {
  Env& env;
  nodes::Client& client;
  Output& output;
};

}  // namespace dogfs::tool
