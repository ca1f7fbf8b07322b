#pragma once
// A removed file counts for the quotas above its last name while a mount holds a lease on it. Its
// row lists those directories, and UsageIndex sums the rows, so no charge can outlast its file.
// Tables calls charge_if_open() for every name, whichever operation removes it.

#include <vector>

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The directories from `directory` upwards that have a quota of bytes.
std::vector<InodeId> byte_quotas_from(const Tables& tables, InodeId directory);

// Call it when the file has lost its name in `directory`.
void charge_if_open(Tables& tables, InodeId directory, FileHandle file);

}  // namespace dogfs::metadata
