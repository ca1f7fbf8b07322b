#pragma once
// Command: defines a subcommand without including CLI11, whose headers add seconds to each file's
// compile time. The variables that options and arguments go into live as long as the command;
// on_run() is called once they are read.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace dogfs::tool {

class Output;

class Command {
 public:
  Command(CLI::App& parent, const std::string& name, const std::string& what);

  // Options: `names` as in "-r,--recursive".
  Command& flag(const std::string& names, bool& into, const std::string& what);
  Command& option(const std::string& names, std::string& into, const std::string& what);
  Command& option(const std::string& names, std::optional<std::string>& into,
                  const std::string& what);
  Command& number(const std::string& names, std::optional<uint64_t>& into, const std::string& what);
  // An option that takes a size, such as 10MiB.
  Command& size(const std::string& names, std::optional<uint64_t>& into, const std::string& what);

  // Positional arguments. An argument without a default is required.
  Command& argument(const std::string& name, std::string& into, const std::string& what = "");
  Command& argument(const std::string& name, std::string& into, const std::string& what,
                    const std::string& otherwise);
  Command& arguments(const std::string& name, std::vector<std::string>& into,
                     const std::string& what = "");
  Command& arguments(const std::string& name, std::vector<std::string>& into,
                     const std::string& what, const std::string& otherwise);

  // Adds "-h,--human" as in ls and du. Help is then available only as --help.
  Command& human_option(bool& into);
  // Allows one subcommand to be given instead of this command's own arguments.
  Command& may_have_subcommand();
  // Sets the command's action, which is not called if a subcommand was given.
  Command& on_run(std::function<void()> run);

  CLI::App& app() const { return *app_; }

 private:
  CLI::App* app_;
};

}  // namespace dogfs::tool
