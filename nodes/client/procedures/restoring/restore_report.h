#pragma once
// RestoreReport: tells the caller of a restore about every change other than a file's content:
// settings, rights and users. A dry run reports the same changes. Owned by the caller.

#include <functional>
#include <string>
#include <string_view>

#include "core/namespace/api/images/entry_image.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"

namespace dogfs::procedures {

struct SettingChange {
  std::string path;
  std::string setting;  // "mode", "lifecycle", "user"
  std::string present;  // the setting's value now, as text; empty if it is not set
  std::string saved;
  bool kept = false;  // the saved value is not applied
};

struct RestoreReport {
  std::function<void(const SettingChange&)> change = [](const SettingChange&) {};
  std::function<void(const std::string&)> note = [](const std::string&) {};
  // Called before the first change, with the snapshot that undoes the restore.
  std::function<void(const metadata::TreeSnapshot&)> saved = [](const metadata::TreeSnapshot&) {};
  // Names each file or directory that is restored or removed.
  std::function<void(const std::string& path, bool is_removed)> step = [](const auto&, bool) {};
  // Names the user in the record of an access key. The record itself is never reported.
  std::function<std::string(std::string_view)> key_holder = {};

  // One entry as it is now, as it will be, and as it was saved. Null where it does not exist.
  struct States {
    const metadata::EntryImage* present;
    const metadata::EntryImage* wanted;  // after the restore
    const metadata::EntryImage* saved;
  };
  // Reports the differences. The rights of a new or removed entry do not count as a change.
  void compare(const std::string& path, const States& states) const;
  // Warns if a bucket's present policy or ACL may let more users read the restored files.
  void compare_bucket_access(const std::string& path, const metadata::EntryImage& wanted,
                             const metadata::EntryImage& original) const;
};

}  // namespace dogfs::procedures
