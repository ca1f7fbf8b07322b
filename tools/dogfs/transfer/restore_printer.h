#pragma once
// RestorePrinter: prints the settings, rights and users that a restore changes or keeps, and the
// command that undoes it. For `dogfs snapshot restore` and `dogfs backup restore`, which own it.

#include <optional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "nodes/client/procedures/restoring/restore_report.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {

class RestorePrinter {
 public:
  // `cluster` is the command's --cluster, or empty. `settings`: the restore may replace settings,
  // so the undo has to restore them, too.
  RestorePrinter(Output& output, std::string cluster, bool dry_run, std::string target = {},
                 bool settings = false);
  // Prints the undo of a restore that has failed or was interrupted.
  ~RestorePrinter() { print_undo(); }
  RestorePrinter(const RestorePrinter&) = delete;
  RestorePrinter& operator=(const RestorePrinter&) = delete;

  // Returns the callbacks through which a restore prints. This printer must outlive them.
  procedures::RestoreReport report();
  // Adds the number of changes and the snapshot to the restore's summary.
  void summarise(nlohmann::json& summary) const;
  void print_undo();

 private:
  void print(const procedures::SettingChange& change);

  Output& output_;
  const std::string cluster_;
  const bool dry_run_;
  const std::string target_;
  const bool settings_;
  std::optional<metadata::TreeSnapshot> saved_;  // of the target, until the undo is printed
  size_t changes_ = 0;
  bool changes_root_ = false;
  bool changes_users_ = false;
};

}  // namespace dogfs::tool
