#pragma once
// In a forced recovery, builds one consistent tree from the rows of all metadata groups. README.md
// has the rules. Pure. It cannot fail: a directory or file that has no name left goes to
// /lost+found.

#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/recovery/unreconciled_rows.h"

namespace dogfs::metadata {

inline constexpr std::string_view kLostAndFound = "lost+found";

// Repairs the tree, and describes each visible change. `settings` must have the new incarnation.
std::vector<std::string> reconcile_names(UnreconciledRows& rows, const SettingsRow& settings);

}  // namespace dogfs::metadata
