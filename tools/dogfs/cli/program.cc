#include "tools/dogfs/cli/program.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <string>

#include <CLI/CLI.hpp>
#include <fcntl.h>
#include <unistd.h>

#include "core/namespace/api/cluster_version.h"
#include "tools/dogfs/cli/allocator.h"
#include "tools/dogfs/cli/argument_checks.h"
#include "tools/dogfs/cli/command_line.h"
#include "tools/dogfs/cli/help_text.h"
#include "tools/dogfs/cli/init_signals.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/setting_checks.h"
#include "tools/dogfs/cli/settings/variables.h"

namespace dogfs::tool {
namespace {

// A standard stream that the program was started without would be the next file or connection that
// it opens. Opened the wrong way round instead, every use of it fails.
void occupy_standard_streams() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (::fcntl(fd, F_GETFD) == -1) (void)::open("/dev/null", fd == 0 ? O_WRONLY : O_RDONLY);
}

// CLI11 takes -1 for the largest number there is.
void refuse_negative_numbers(CLI::App& app) {
  const CLI::Validator not_negative(
      [](std::string& text) { return text.starts_with('-') ? text + " is negative" : ""; }, "");
  for (CLI::Option* option : app.get_options())
    if (option->get_type_name().starts_with("UINT")) option->transform(not_negative);
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; }))
    refuse_negative_numbers(*command);
}

bool wants_json(int argc, char** argv) {
  const auto is_json = [](const char* argument) { return std::strcmp(argument, "--json") == 0; };
  const char* variable = std::getenv("DOGFS_JSON");
  bool wanted = false;  // what is neither true nor false is the mistake to be told
  return std::any_of(argv, argv + argc, is_json) ||
         (variable != nullptr && CLI::detail::lexical_cast(std::string(variable), wanted) &&
          wanted);
}

int wrong_usage(const CLI::App& app, const CLI::ParseError& wrong, Output& output, int argc,
                char** argv) {
  if (wrong.get_exit_code() == 0) return app.exit(wrong);  // --help, --version
  if (wants_json(argc, argv)) output.use_json();
  output.error({Code::kInvalid, explain_usage(app, wrong)});
  return output.exit_code();
}

// In the order that `app` reads, unless they are for a program of their own.
Result<std::vector<std::string>> read_words(const Program& program, CLI::App& app,
                                            std::vector<std::string> words) {
  TRY(arranged, reorder_arguments(app, std::move(words)));
  if (program.hand_over != nullptr) TRY_VOID(program.hand_over(arranged));
  return arranged;
}

std::string version_text() {
  return fmt::format("dogfs {}, for clusters up to version {}", DOGFS_VERSION,
                     metadata::newest_cluster_version());
}

}  // namespace

int run_program(const Program& program, int argc, char** argv) {
  end_on_signals_as_init();
  set_up_allocator();
  occupy_standard_streams();
  trim_variables();
  Output output;
  CLI::App app(program.what, program.name);
  app.formatter_fn([](const CLI::App* command, const std::string&, CLI::AppFormatMode) {
    return help_text(*command);
  });
  app.require_subcommand(1);
  app.set_version_flag("--version", version_text, "Print the version and exit");
  program.add_commands(app, output);
  name_variables(app);
  add_setting_checks(app);
  add_argument_checks(app);
  refuse_negative_numbers(app);
  disable_argument_splitting(app);
  auto words = read_words(program, app, {argv + std::min(argc, 1), argv + argc});
  if (!words) {
    if (wants_json(argc, argv)) output.use_json();
    output.error(words.error());
    return output.exit_code();
  }
  std::ranges::reverse(*words);  // as parse() takes them
  try {
    app.parse(*std::move(words));
  } catch (const CLI::ParseError& wrong) {
    return wrong_usage(app, wrong, output, argc, argv);
  } catch (const std::exception& wrong) {  // of a third party; ours are results
    output.error({Code::kIo, wrong.what()});
  }
  return output.exit_code();
}

}  // namespace dogfs::tool
