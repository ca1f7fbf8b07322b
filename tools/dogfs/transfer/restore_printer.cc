#include "tools/dogfs/transfer/restore_printer.h"

#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "nodes/client/procedures/restoring/restore_rules.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/text/entry_text.h"

namespace dogfs::tool {

RestorePrinter::RestorePrinter(Output& output, std::string cluster, bool dry_run,
                               std::string target, bool settings)
    : output_(output),
      cluster_(std::move(cluster)),
      dry_run_(dry_run),
      target_(std::move(target)),
      settings_(settings) {}

procedures::RestoreReport RestorePrinter::report() {
  return {.change = [this](const procedures::SettingChange& change) { print(change); },
          .note =
              [this](const std::string& text) {
                output_.object({{"note", text}});
                output_.note(text);
              },
          .saved = [this](const metadata::TreeSnapshot& snapshot) { saved_ = snapshot; }};
}

void RestorePrinter::print(const procedures::SettingChange& change) {
  const auto as_json = [](const std::string& value) {
    return value.empty() ? nlohmann::json() : nlohmann::json(value);
  };
  output_.object({{change.kept ? "keep" : "change", change.path},
                  {"setting", change.setting},
                  {"present", as_json(change.present)},
                  {"restored", as_json(change.saved)}});
  const std::string present = change.present.empty() ? "none" : change.present;
  const std::string restored = change.saved.empty() ? "none" : change.saved;
  const std::string subject =
      fmt::format("{}{} {} of {}: {}", dry_run_ ? "would " : "", change.kept ? "keep" : "change",
                  change.setting, change.path, present);
  if (change.kept) return output_.line(printable(fmt::format("{} (saved: {})", subject, restored)));
  output_.line(printable(fmt::format("{} -> {}", subject, restored)));
  ++changes_;
  changes_root_ = changes_root_ || change.path == "/";
  changes_users_ = changes_users_ || procedures::holds_users(change.path);
}

void RestorePrinter::summarise(nlohmann::json& summary) const {
  summary["changed_settings"] = changes_;
  if (saved_) summary["saved"] = {{"path", saved_->path}, {"name", saved_->name}};
}

void RestorePrinter::print_undo() {
  if (!saved_) return;
  output_.line(printable(fmt::format(
      "to undo this: dogfs snapshot restore {} {}{}{}{}", as_shell_word(target_), saved_->name,
      settings_ || changes_root_ ? " --settings" : "", changes_users_ ? " --users" : "",
      cluster_.empty() ? "" : " --cluster " + as_shell_word(cluster_))));
  saved_.reset();
}

}  // namespace dogfs::tool
