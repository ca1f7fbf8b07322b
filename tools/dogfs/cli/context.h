#pragma once
// Context: the Env, client and output of a command. A value of references; its creator keeps all
// three alive until the command has ended.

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
