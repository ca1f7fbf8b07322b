#include "core/namespace/rules/posix/directory_times.h"

namespace dogfs::metadata {
namespace {

TimesRow times_of_directory(const Tables& tables, InodeId directory) {
  if (const auto times = tables.times(directory)) return *times;
  const WallTime made = tables.directory(directory)->modified;
  return {made, made};
}

}  // namespace

void NameRecorder::set_times(const EntryContext& entry) {
  for (const InodeId directory : changes_.directories) {
    const bool exists = directory == kRootDirectory || tables_.parent(directory);
    if (exists && tables_.unguarded().groups().has_names_at_home(directory))
      tables_.put(directory, TimesRow{entry.wall, entry.wall});
  }
}

void note_directory_change(Tables& tables, const EntryContext& entry, InodeId directory,
                           std::optional<WallTime> modified) {
  if (!tables.settings().serves_mounts) return;
  const WallTime before = times_of_directory(tables, directory).modified;
  tables.put(directory, TimesRow{modified.value_or(before), entry.wall});
}

void pass_on_time(Tables& tables, InodeId directory, WallTime time) {
  if (time > times_of_directory(tables, directory).changed)
    tables.put(directory, TimesRow{time, time});
}

}  // namespace dogfs::metadata
