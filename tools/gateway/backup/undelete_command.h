#pragma once
// `dogfs backup undelete`: brings back the objects of a store that delete markers hide, in a bucket
// with versions. It deletes no version of an object, and is safe to interrupt and repeat.

#include "tools/dogfs/cli/command.h"

namespace dogfs::tool {

void add_backup_undelete_command(CLI::App& group, Output& output);

}  // namespace dogfs::tool
