#include "tools/dogfs/cli/argument_checks.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>

#include <CLI/CLI.hpp>

#include "core/namespace/api/path.h"
#include "tools/dogfs/cli/command_line.h"

namespace dogfs::tool {
namespace {

// Local paths that a command may create. `put`, `get` and `sync` check their own paths.
constexpr auto kCreatedPaths = std::to_array<std::string_view>(
    {"FILE", "dogfs admin export LOCAL", "dogfs admin rescue --into", "dogfs backup restore --into",
     "--dir", "--data", "--output", "--log", "--audit-log", "--root-key", "--recovery-file",
     "--master-key-file", "--profile-file"});

// Arguments that must not be empty, or the command would skip a step or only show a setting.
constexpr auto kNeverEmpty = std::to_array<std::string_view>({"dogfs sum LOCAL",
                                                              "dogfs find --name",
                                                              "dogfs trash SECONDS",
                                                              "dogfs trash restore --to",
                                                              "dogfs backup --every",
                                                              "dogfs backup --keep",
                                                              "dogfs backup prune --keep",
                                                              "dogfs backup restore --into",
                                                              "dogfs mount --snapshot",
                                                              "dogfs snapshot create NAME",
                                                              "dogfs snapshot diff NAME",
                                                              "dogfs snapshot diff LATER",
                                                              "dogfs snapshot restore NAME",
                                                              "dogfs snapshot restore --to",
                                                              "dogfs snapshot schedule --keep",
                                                              "dogfs admin inline SIZE",
                                                              "dogfs admin stand-ins STATE",
                                                              "dogfs admin policy --policy",
                                                              "dogfs admin policy --content",
                                                              "dogfs admin rescue --export"});

// Intervals that need a unit, since "--every 24" could mean seconds or hours.
constexpr auto kIntervals =
    std::to_array<std::string_view>({"dogfs backup --every", "dogfs snapshot schedule --every"});

std::string flaw_of_interval(const std::string& value) {
  return !value.empty() && value.find_first_not_of("0123456789.") == std::string::npos
             ? "the time has no unit; write it like 30m, 12h or 1d"
             : "";
}

std::string flaw_of_created_path(const std::string& path) {
  const auto checked = check_on_this_machine(path);
  return checked ? "" : checked.error().message;
}

std::string flaw_of_empty_value(const std::string& value) {
  return value.empty() ? "the value is empty (is a variable not set?); give a value, or omit it"
                       : "";
}

}  // namespace

bool names_other_machine(std::string_view typed) {
  if (typed.starts_with('[')) return typed.substr(0, typed.find('/')).contains("]:");
  const size_t colon = typed.find(':');
  if (colon == 0 || colon == typed.npos) return false;
  const auto fits_host = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("@.-_+[").contains(static_cast<char>(c));
  };
  const auto is_digit = [&](size_t at) {
    return at < typed.size() && typed[at] >= '0' && typed[at] <= '9';
  };
  return std::ranges::all_of(typed.substr(0, colon), fits_host) &&
         !(is_digit(colon - 1) && is_digit(colon + 1));
}

Result<void> check_on_this_machine(const std::string& path) {
  const std::string first = path.substr(0, path.find('/'));
  if (first != "~" && !names_other_machine(path)) return {};
  const bool is_url = first.ends_with(':') && path.substr(first.size()).starts_with("//");
  if (std::error_code error; !is_url && std::filesystem::exists(first, error)) return {};
  if (first == "~")
    return fail(Code::kInvalid, "no shell has expanded the ~ in {}; write the path in full",
                metadata::shown(path));
  return fail(Code::kInvalid,
              "{} looks like a URL or HOST:PATH, but a local path is needed here. If it is a local "
              "name, write ./ before it",
              metadata::shown(path));
}

void add_argument_checks(CLI::App& command) {
  const std::string prefix = full_name(command) + ' ';
  for (CLI::Option* option : command.get_options()) {
    const std::string name = option->get_name();
    const auto is_named = [&, whole = prefix + name](std::string_view entry) {
      return entry == name || entry == whole;
    };
    if (std::ranges::any_of(kCreatedPaths, is_named)) option->check(flaw_of_created_path);
    if (std::ranges::any_of(kNeverEmpty, is_named)) option->check(flaw_of_empty_value);
    if (std::ranges::any_of(kIntervals, is_named)) option->check(flaw_of_interval);
  }
  for (CLI::App* below : command.get_subcommands([](CLI::App*) { return true; }))
    add_argument_checks(*below);
}

}  // namespace dogfs::tool
