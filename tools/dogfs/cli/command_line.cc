#include "tools/dogfs/cli/command_line.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <span>

#include <CLI/CLI.hpp>

#include "core/base/nearest_word.h"

namespace dogfs::tool {
namespace {

// The names that other tools use for our commands.
constexpr std::array<std::pair<std::string_view, std::string_view>, 21> kOtherNames{
    {{"copy", "cp"},        {"delete", "rm"},    {"del", "rm"},          {"remove", "rm"},
     {"dir", "ls"},         {"list", "ls"},      {"move", "mv"},         {"rename", "mv"},
     {"fetch", "get"},      {"download", "get"}, {"upload", "put"},      {"store", "put"},
     {"info", "stat"},      {"checksum", "sum"}, {"stop", "down"},       {"create", "up"},
     {"restart", "start"},  {"simulate", "sim"}, {"benchmark", "bench"}, {"undelete", "restore"},
     {"recover", "restore"}}};

// A suffix that marks a word as literal. No program argument can contain this byte.
constexpr char kWhole = '\0';

void add_whole_word_marker(std::string& word) {
  if (word.ends_with(']') || word == "++") word += kWhole;
}

void strip_whole_word_marker(std::string& word) {
  if (word.ends_with(kWhole)) word.pop_back();
}

bool is_option(std::string_view word) { return word.size() > 1 && word.starts_with('-'); }

std::vector<CLI::App*> commands_of(CLI::App& app) {
  return app.get_subcommands([](CLI::App*) { return true; });
}

CLI::App* find_command(CLI::App& app, const std::string& name) {
  const auto commands = commands_of(app);
  const auto found =
      std::ranges::find_if(commands, [&](const CLI::App* one) { return one->get_name() == name; });
  return found == commands.end() ? nullptr : *found;
}

// Finds every command of this name, at any depth.
void find_everywhere(CLI::App& app, const std::string& name, std::vector<std::string>& found) {
  for (CLI::App* command : commands_of(app)) {
    if (command->get_name() == name) found.push_back(full_name(*command));
    find_everywhere(*command, name, found);
  }
}

std::string other_name(const std::string& word) {
  for (const auto& [theirs, ours] : kOtherNames)
    if (theirs == word) return std::string(ours);
  return word;
}

// Suggests a command for an unknown word: a command of that name at another level, a command that
// other tools call so, or a command with a similar name.
std::string suggest_command(CLI::App& root, CLI::App& level, const std::string& word) {
  std::vector<std::string> found;
  const std::string ours = other_name(word);
  if (find_command(level, ours) != nullptr) return full_name(level) + " " + ours;
  find_everywhere(root, ours, found);
  if (!found.empty()) return found.front();
  std::vector<std::string> names;
  for (const CLI::App* command : commands_of(level)) names.push_back(command->get_name());
  const std::string near = nearest_word(word, names);
  return near.empty() ? "" : full_name(level) + " " + near;
}

// What is wrong, what was probably meant, and where help is.
std::string usage_advice(const std::string& wrong, const std::string& meant,
                         const CLI::App& command) {
  const std::string help = full_name(command) + " --help";
  if (meant.empty()) return fmt::format("{}; see: {}", wrong, help);
  return fmt::format("{}; did you mean `{}`? See: {}", wrong, meant, help);
}

// An option of this command or of one below it.
const CLI::Option* find_option(CLI::App& app, const std::string& name) {
  if (const auto* option = app.get_option_no_throw(name)) return option;
  for (CLI::App* command : commands_of(app))
    if (const auto* option = find_option(*command, name)) return option;
  return nullptr;
}

// Extracts the option's name: "--cluster" from "--cluster=x", and "-l" from "-lh".
std::string option_name(const std::string& word) {
  return word.starts_with("--") ? word.substr(0, word.find('=')) : word.substr(0, 2);
}

bool takes_value(const CLI::Option* option) {
  return option != nullptr && option->get_items_expected_max() > 0;
}

bool takes_next(const CLI::Option* option, const std::string& word) {
  return takes_value(option) && word.size() == option_name(word).size();
}

// Whether this option takes the next word as its value. It may end a group of letters: "-fn".
bool takes_next(const CLI::App& command, const std::string& word) {
  if (!is_option(word)) return false;
  if (word.starts_with("--")) return takes_next(command.get_option_no_throw(word), word);
  size_t at = 1;
  while (at + 1 < word.size() && !takes_value(command.get_option_no_throw({'-', word[at]}))) ++at;
  return at + 1 == word.size() && takes_value(command.get_option_no_throw({'-', word[at]}));
}

bool needs_command(const CLI::App& level) { return level.get_require_subcommand_min() > 0; }

// An option, with its value, that was typed before the subcommand that it may belong to.
struct LeadingOption {
  std::string name;
  std::vector<std::string> words;
};

// The word after an unknown option is taken as its value if it can be nothing else.
LeadingOption take_option(CLI::App& level, const std::vector<std::string>& words, size_t& at) {
  const std::string& word = words[at++];
  LeadingOption option{.name = option_name(word), .words = {word}};
  const CLI::Option* known = find_option(level, option.name);
  const bool has_next = at < words.size();
  const bool stray = has_next && known == nullptr && needs_command(level) &&
                     !is_option(words[at]) && find_command(level, words[at]) == nullptr;
  if (has_next && (stray || takes_next(known, word))) option.words.push_back(words[at++]);
  return option;
}

// On descending to a subcommand, emits the pending options that only the parent command has.
void settle(CLI::App& level, CLI::App& command, std::vector<LeadingOption>& early,
            std::vector<std::string>& arranged) {
  std::vector<LeadingOption> still;
  for (LeadingOption& option : early) {
    const bool upper = level.get_option_no_throw(option.name) != nullptr &&
                       find_option(command, option.name) == nullptr;
    if (upper)
      std::ranges::move(option.words, std::back_inserter(arranged));
    else
      still.push_back(std::move(option));
  }
  early = std::move(still);
}

// Rewrites "-name" to "--name" if the command has that long option, but no short option "-n".
std::vector<std::string> as_long_option(const CLI::App& command, const std::string& word) {
  if (!is_option(word) || word.starts_with("--") || word.size() < 3) return {word};
  const bool letters = command.get_option_no_throw(word.substr(0, 2)) != nullptr;
  if (!letters && command.get_option_no_throw("-" + word.substr(0, word.find('='))) != nullptr)
    return {"-" + word};
  return {word};
}

std::vector<std::string> as_line_count(const CLI::App& command, const std::string& word) {
  const bool number = is_option(word) && word.find_first_not_of("0123456789", 1) == word.npos;
  if (!number || command.get_option_no_throw("-n") == nullptr) return as_long_option(command, word);
  return {"-n", word.substr(1)};
}

std::vector<std::string> option_names(const CLI::App& command) {
  std::vector<std::string> names;
  for (const CLI::Option* option : command.get_options())
    for (const auto& name : option->get_lnames()) names.push_back("--" + name);
  return names;
}

std::string unknown_option_error(const CLI::App& command, const std::string& word) {
  const std::string name = word.substr(0, word.find('='));
  const bool one_dash = !name.starts_with("--") && name.size() > 2;
  return usage_advice(fmt::format("{} has no option {}", full_name(command), name),
                      nearest_word((one_dash ? "-" : "") + name, option_names(command)), command);
}

// Normalises the words after the last subcommand. Option values, like the -5 in "-n -5", are kept.
std::vector<std::string> arrange_rest(const CLI::App& command, std::span<const std::string> words) {
  std::vector<std::string> arranged;
  size_t at = 0;
  while (at < words.size() && words[at] != "--") {
    std::ranges::move(as_line_count(command, words[at++]), std::back_inserter(arranged));
    if (at < words.size() && takes_next(command, arranged.back())) arranged.push_back(words[at++]);
  }
  arranged.insert(arranged.end(), words.begin() + static_cast<ptrdiff_t>(at), words.end());
  return arranged;
}

}  // namespace

std::string full_name(const CLI::App& app) {
  const std::string above = app.get_parent() == nullptr ? "" : full_name(*app.get_parent()) + " ";
  return above + app.get_name();
}

Result<std::vector<std::string>> reorder_arguments(CLI::App& app, std::vector<std::string> words) {
  std::vector<std::string> arranged;
  std::vector<LeadingOption> early;
  CLI::App* level = &app;
  bool wants_help = false;
  size_t at = 0;
  while (at < words.size() && words[at] != "--" && !commands_of(*level).empty()) {
    const std::string& word = words[at];
    if (is_option(word)) {
      early.push_back(take_option(*level, words, at));
    } else if (CLI::App* command = find_command(*level, word)) {
      settle(*level, *command, early, arranged);
      arranged.push_back(word);
      level = command;
      ++at;
    } else if (needs_command(*level) && word == "help") {
      wants_help = true;
      ++at;
    } else if (needs_command(*level)) {
      return fail({Code::kInvalid,
                   usage_advice(fmt::format("there is no command `{} {}`", full_name(*level), word),
                                suggest_command(app, *level, word), *level)});
    } else {
      break;
    }
  }
  const bool verbatim = level->get_prefix_command();
  for (LeadingOption& option : early) {
    if (!verbatim && find_option(*level, option.name) == nullptr)
      return fail({Code::kInvalid, unknown_option_error(*level, option.words[0])});
    std::ranges::move(option.words, std::back_inserter(arranged));
  }
  const std::span<const std::string> rest = std::span(words).subspan(at);
  if (wants_help) arranged.emplace_back("--help");
  std::ranges::move(verbatim ? std::vector(rest.begin(), rest.end()) : arrange_rest(*level, rest),
                    std::back_inserter(arranged));
  if (!verbatim) std::ranges::for_each(arranged, add_whole_word_marker);
  return arranged;
}

void disable_argument_splitting(CLI::App& app) {
  const CLI::Validator whole(
      [](std::string& text) {
        strip_whole_word_marker(text);
        return std::string();
      },
      "");
  for (CLI::Option* option : app.get_options()) option->transform(whole);
  for (CLI::App* command : commands_of(app)) disable_argument_splitting(*command);
}

const CLI::App& last_command(const CLI::App& app) {
  const CLI::App* command = &app;
  while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  return *command;
}

std::string explain_usage(const CLI::App& app, const CLI::ParseError& wrong) {
  const CLI::App& command = last_command(app);
  auto extra = dynamic_cast<const CLI::ExtrasError*>(&wrong) == nullptr ? std::vector<std::string>()
                                                                        : app.remaining(true);
  std::ranges::for_each(extra, strip_whole_word_marker);
  const auto option = std::ranges::find_if(extra, is_option);
  if (option != extra.end()) return unknown_option_error(command, *option);
  const std::string what = wrong.what();
  if (what.ends_with(" missing"))  // CLI11 says, for example, "--lines: 1 required UINT missing"
    return usage_advice(what.substr(0, what.find(':')) + " needs a value", "", command);
  if (extra.empty()) return usage_advice(what, "", command);
  return usage_advice(fmt::format("'{}' is more than {} takes", extra.front(), full_name(command)),
                      "", command);
}

}  // namespace dogfs::tool
