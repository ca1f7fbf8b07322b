#pragma once
// The errno of each refusal and error of the cluster, as the manual pages of the system calls
// name them. Pure.

#include "core/base/error.h"
#include "nodes/mount/requests.h"

namespace dogfs::mount {

// 0 for Obstacle::kNone.
int errno_of(metadata::Obstacle obstacle);
// An outcome that is unknown is EIO, like a cluster that does not answer.
int errno_of(const Error& error);

inline std::unexpected<int> refuse(int number) { return std::unexpected(number); }

// ENAMETOOLONG, or EILSEQ for a name that is not UTF-8.
Outcome<> check_entry_name(std::string_view name);

}  // namespace dogfs::mount
