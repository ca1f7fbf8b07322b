#pragma once
// Normalises a command line before it is parsed: misplaced options and long options with one dash
// are corrected, and an unknown word gets a suggestion.

#include <string>
#include <vector>

#include "core/base/error.h"

namespace CLI {
class App;
class ParseError;
}  // namespace CLI

namespace dogfs::tool {

// Reorders the words as `app` expects: `--json ls` and `cluster --json status` have their options
// behind the command, `find -name` and `head -5` are `find --name` and `head -n 5`. What follows a
// command that is a program of its own (CLI::App::prefix_command) stays as it is. `help ls` is `ls
// --help`. kInvalid: there is no such command, or no such option of it.
Result<std::vector<std::string>> reorder_arguments(CLI::App& app, std::vector<std::string> words);

// CLI11 splits a list argument "[a,b]", and ends a command at "++". reorder_arguments() marks such
// words to protect them; this makes each option strip the mark. Call it after all options are
// added.
void disable_argument_splitting(CLI::App& app);

// The innermost subcommand on the parsed command line.
const CLI::App& last_command(const CLI::App& app);

// The command's full name, such as "dogfs cluster up".
std::string full_name(const CLI::App& app);

// A human-readable message for a parse error, which names the command whose help to read.
std::string explain_usage(const CLI::App& app, const CLI::ParseError& wrong);

}  // namespace dogfs::tool
