#pragma once
// The text of --help for any command: at most 80 columns wide, with subcommands grouped by task,
// examples and the page of the manual (help_topics.h).
//
// The shell completions and the manual page in tools/package parse this text. They rely on the line
// "Subcommands:", and on entries that begin with exactly two blanks.

#include <string>

namespace CLI {
class App;
}

namespace dogfs::tool {

std::string help_text(const CLI::App& command);

}  // namespace dogfs::tool
