#pragma once
// Makes one tree of the names, directories and files of UnreconciledRows. README.md has the rules.
// Pure. It cannot fail: a directory or file that has no name left goes to /lost+found.

#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/recovery/unreconciled_rows.h"

namespace dogfs::metadata {

inline constexpr std::string_view kLostAndFound = "lost+found";

// `settings` have a new incarnation already. Returns a line for each change that a user would see.
std::vector<std::string> reconcile_names(UnreconciledRows& rows, const SettingsRow& settings);

}  // namespace dogfs::metadata
