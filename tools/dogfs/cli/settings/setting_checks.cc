#include "tools/dogfs/cli/settings/setting_checks.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "core/base/nearest_word.h"
#include "core/namespace/api/path.h"
#include "tools/dogfs/cli/command_line.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/settings/variables.h"
#include "tools/dogfs/cli/warning.h"

namespace dogfs::tool {
namespace {

constexpr std::string_view kVariablePrefix = "DOGFS_";

constexpr std::array<std::string_view, 3> kServerCommands{"dogfs meta", "dogfs chunk",
                                                          "dogfs gateway"};
// Variables that the server validates itself, since it accepts values that it has run with before.
constexpr std::array<std::string_view, 3> kCheckedByServers{"DOGFS_NAME", "DOGFS_ZONE",
                                                            "DOGFS_DATA"};
// The values of these variables have no separators, so a separator means a list.
constexpr std::array<std::string_view, 4> kSingleWords{"DOGFS_DOMAIN", "DOGFS_REGION",
                                                       "DOGFS_LISTEN", "DOGFS_ADVERTISE"};
// Variables that users set for a whole shell session, so commands that ignore them do not warn.
constexpr std::array<std::string_view, 7> kSessionVariables{
    "DOGFS_CLUSTER",     "DOGFS_JSON",    "DOGFS_ACCESS_KEY",     "DOGFS_SECRET_KEY",
    "DOGFS_FINGERPRINT", "DOGFS_PROFILE", "DOGFS_BACKUP_KEY_FILE"};

bool is_server_command(const CLI::App& command) {
  return std::ranges::count(kServerCommands, full_name(command)) > 0;
}

std::map<std::string, std::string> process_variables() {
  std::map<std::string, std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    if (const size_t equals = text.find('='); equals != std::string_view::npos)
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

// The reason to refuse the value; empty if it is accepted. The value of a variable is not repeated,
// since it may be a secret.
std::string check_setting(const CLI::App& command, const CLI::Option& option, std::string& text) {
  const std::string variable = option.get_envname();
  const char* value = std::getenv(variable.c_str());
  const bool from_variable = value != nullptr && text == value;
  if (!from_variable && !is_server_command(command)) return "";
  // Strip leading zeros, because CLI11 would read 010 as an octal number.
  if (option.get_type_name().starts_with("UINT"))
    while (text.size() > 1 && text[0] == '0' && text[1] >= '0' && text[1] <= '9') text.erase(0, 1);
  if (file_exists(text)) return "";
  if (option.get_delimiter() != '\0') {  // trim the blanks around a list item, as in "a, b"
    text.erase(0, text.find_first_not_of(' '));
    text.erase(text.find_last_not_of(' ') + 1);
  }
  // If the value is a path in an existing directory, check only its last component for typos.
  const std::filesystem::path path(text);
  std::string flaw =
      setting_error(file_exists(path.parent_path().string()) ? path.filename().string() : text);
  if (flaw.empty() && std::ranges::count(kSingleWords, variable) > 0 && list_items(text).size() > 1)
    flaw = option.get_delimiter() == '\0' ? "is a list; give one value"
                                          : "is a list; separate its values by commas";
  if (flaw.empty()) return "";
  if (from_variable) return fmt::format("the variable {} {}", variable, flaw);
  if (variable == "DOGFS_TOKEN") return fmt::format("the token {}", flaw);
  return fmt::format("'{}' {}", visible_setting(text), flaw);
}

void add_value_checks(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    const std::string variable = option->get_envname();
    if (variable.empty() || option->get_items_expected_max() == 0 ||
        std::ranges::count(kCheckedByServers, variable) > 0)
      continue;
    if (option->get_items_expected_max() > 1 && std::ranges::count(kSingleWords, variable) > 0)
      option->delimiter(',');
    const auto check = [&command, option](std::string& text) {
      return check_setting(command, *option, text);
    };
    option->transform(CLI::Validator(check, ""));
  }
  for (CLI::App* below : command.get_subcommands([](CLI::App*) { return true; }))
    add_value_checks(*below);
}

// CLI11 reads the variables of all commands, and would refuse `dogfs chunk` for a value that does
// not suit `dogfs cluster up`. So each command's variables are bound only once it is selected.
void defer_variables(CLI::App& command, std::set<std::string>& all) {
  std::vector<std::pair<CLI::Option*, std::string>> named;
  for (CLI::Option* option : command.get_options()) {
    if (option->get_envname().empty()) continue;
    all.insert(option->get_envname());
    named.emplace_back(option, option->get_envname());
    option->envname("");
  }
  command.preparse_callback([named = std::move(named)](size_t) {
    for (const auto& [option, variable] : named) option->envname(variable);
  });
  for (CLI::App* below : command.get_subcommands([](CLI::App*) { return true; }))
    defer_variables(*below, all);
}

// Includes the variables of the command's parent commands.
std::set<std::string> variables_of_command(const CLI::App& command) {
  std::set<std::string> variables;
  for (const CLI::App* level = &command; level != nullptr; level = level->get_parent())
    for (const CLI::Option* option : level->get_options())
      if (!option->get_envname().empty()) variables.insert(option->get_envname());
  // The client secret has only a variable and no option, because ps would show an option.
  if (variables.contains("DOGFS_OIDC_ISSUER")) variables.insert("DOGFS_OIDC_CLIENT_SECRET");
  return variables;
}

// Compares without the prefix DOGFS_, which would make all names look similar.
std::string nearest_variable(std::string_view name, const std::set<std::string>& variables) {
  std::vector<std::string> endings;
  endings.reserve(variables.size());
  for (const std::string& variable : variables)
    endings.push_back(variable.substr(kVariablePrefix.size()));
  const std::string nearest = nearest_word(name.substr(kVariablePrefix.size()), endings);
  return nearest.empty() ? "" : std::string(kVariablePrefix) + nearest;
}

// A server starts unattended, so it names every variable that it does not know. Other commands run
// in the user's whole environment, and name only variables that resemble their own.
void warn_of_ignored_variables(const CLI::App& command, const std::set<std::string>& all) {
  warn_of_variables_that_would_change(command);
  const std::set<std::string> own = variables_of_command(command);
  const bool server = is_server_command(command);
  for (const auto& [name, value] : process_variables()) {
    std::string plain(trimmed_setting(name));
    for (char& c : plain) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    if (!plain.starts_with(kVariablePrefix) || value.empty() || own.contains(name) ||
        std::ranges::count(kSessionVariables, name) > 0)
      continue;
    if (!server && all.contains(name)) continue;
    const std::string meant = nearest_variable(plain, own);
    if (meant.empty() && !server) continue;
    warn(fmt::format("{} does not know the variable {} and ignores it{}", full_name(command),
                     metadata::shown(name),
                     meant.empty() ? "" : fmt::format("; did you mean {}?", meant)));
  }
}

}  // namespace

void trim_variables() {
  for (const auto& [name, value] : process_variables()) {
    if (!name.starts_with(kVariablePrefix)) continue;
    const std::string trimmed(trimmed_setting(value));
    if (trimmed != value && !file_exists(value)) (void)::setenv(name.c_str(), trimmed.c_str(), 1);
  }
}

void add_setting_checks(CLI::App& app) {
  add_value_checks(app);
  std::set<std::string> all;
  defer_variables(app, all);
  app.parse_complete_callback(
      [&app, all = std::move(all)] { warn_of_ignored_variables(last_command(app), all); });
}

}  // namespace dogfs::tool
