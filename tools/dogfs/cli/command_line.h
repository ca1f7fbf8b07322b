#pragma once
// The words of a command line, before they are read: what people put in another order or type with
// one dash is set right, and a wrong word is named with the one that was probably meant.

#include <string>
#include <vector>

#include "core/base/error.h"

namespace CLI {
class App;
class ParseError;
}  // namespace CLI

namespace dogfs::tool {

// The same words in the order that `app` reads: `--json ls` and `cluster --json status` have their
// options behind the command, `find -name` and `head -5` are `find --name` and `head -n 5`.
// What follows a command that is a program of its own (CLI::App::prefix_command) stays as it is.
// `help ls` is `ls --help`.
// kInvalid: there is no such command, or no such option of it.
Result<std::vector<std::string>> arrange_words(CLI::App& app, std::vector<std::string> words);

// CLI11 reads a word "[a,b]" as two where several may stand, and "++" as the end of a command. Such
// words come marked from arrange_words(); once all options are added, this lets them take the mark
// off again.
void take_words_whole(CLI::App& app);

// The innermost command of those that the words named.
const CLI::App& last_command(const CLI::App& app);

// "dogfs cluster up".
std::string full_name(const CLI::App& app);

// What was wrong with words that were read, for a person, with the command whose help to read.
std::string explain_usage(const CLI::App& app, const CLI::ParseError& wrong);

}  // namespace dogfs::tool
