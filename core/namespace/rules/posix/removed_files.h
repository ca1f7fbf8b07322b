#pragma once
// The quotas of a file that is written or claimed after its removal
// (store/access/open_file_charges.h). If the removal has recorded no quotas, they follow from the
// path by which the mount knows the file.

#include <cstdint>
#include <string_view>

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Fails with kNoSpace if growing the removed file to `length` would exceed any of its quotas.
Result<> admit_growth_after_removal(const Tables& tables, const FileRow& row, std::string_view path,
                                    uint64_t length);

// Makes `row` count for its quotas if a mount holds a lease on it. Call it before storing the row.
void charge_removed_file(const Tables& tables, std::string_view path, FileRow& row);

}  // namespace dogfs::metadata
