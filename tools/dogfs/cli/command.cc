#include "tools/dogfs/cli/command.h"

#include <utility>

#include <CLI/CLI.hpp>

namespace dogfs::tool {

Command::Command(CLI::App& parent, const std::string& name, const std::string& what)
    : app_(parent.add_subcommand(name, what)) {}

Command& Command::flag(const std::string& names, bool& into, const std::string& what) {
  app_->add_flag(names, into, what);
  return *this;
}

Command& Command::option(const std::string& names, std::string& into, const std::string& what) {
  app_->add_option(names, into, what);
  return *this;
}

Command& Command::option(const std::string& names, std::optional<std::string>& into,
                         const std::string& what) {
  // Use a callback, because CLI11 would turn an empty string into nullopt.
  app_->add_option_function<std::string>(
      names, [&into](const std::string& text) { into = text; }, what);
  return *this;
}

Command& Command::number(const std::string& names, std::optional<uint64_t>& into,
                         const std::string& what) {
  app_->add_option(names, into, what);
  return *this;
}

Command& Command::size(const std::string& names, std::optional<uint64_t>& into,
                       const std::string& what) {
  app_->add_option(names, into, what)->transform(CLI::AsSizeValue(false));
  return *this;
}

Command& Command::argument(const std::string& name, std::string& into, const std::string& what) {
  app_->add_option(name, into, what)->required();
  return *this;
}

Command& Command::argument(const std::string& name, std::string& into, const std::string& what,
                           const std::string& otherwise) {
  app_->add_option(name, into, what)->default_val(otherwise);
  return *this;
}

Command& Command::arguments(const std::string& name, std::vector<std::string>& into,
                            const std::string& what) {
  app_->add_option(name, into, what)->required();
  return *this;
}

Command& Command::arguments(const std::string& name, std::vector<std::string>& into,
                            const std::string& what, const std::string& otherwise) {
  into = {otherwise};
  app_->add_option(name, into, what)->default_str(otherwise);
  return *this;
}

Command& Command::human_option(bool& into) {
  app_->set_help_flag("--help", "Print this help message and exit");
  return flag("-h,--human", into, "Sizes with a unit, as in 1.5M");
}

Command& Command::may_have_subcommand() {
  app_->require_subcommand(0, 1);
  return *this;
}

Command& Command::on_run(std::function<void()> run) {
  app_->callback([app = app_, run = std::move(run)] {
    if (app->get_subcommands().empty()) run();
  });
  return *this;
}

}  // namespace dogfs::tool
