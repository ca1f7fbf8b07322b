#pragma once
// Copies of whole directories, both ways. An error of a single file or directory is reported and
// counted by Transfers, and ends nothing else.

#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "nodes/client/client.h"
#include "tools/dogfs/transfer/local_tree.h"
#include "tools/dogfs/transfer/selection.h"
#include "tools/dogfs/transfer/transfers.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

// Copies the entries that the filter takes from below a local directory to below `path`, which is
// made if need be. Existing files stay, or are replaced by files of the same name. kNotFound,
// kDenied: the local directory; errors of creating `path`.
Task<Result<void>> put_tree(Transfers& transfers, std::string local, std::string path,
                            PathFilter filter, PreviousFile before, nodes::PutOptions options);
// Like put_tree(), but from the cluster to this machine.
Task<Result<void>> get_tree(Transfers& transfers, std::string path, std::string local,
                            PathFilter filter);

// The selected entries of the tree at `local` that the cluster can store. The others are reported.
Tree storable_entries(Transfers& transfers, const std::string& local, const WalkedTree& walked,
                      const Selection& selection);

// The selected entries of a tree of the cluster that can be fetched. The others are reported.
Tree fetchable_entries(Transfers& transfers, Tree tree, const Selection& selection);

// Creates `path` and the `directories` below it in the cluster. `top` has the attributes for `path`
// if it is created; `directories` lists parents first. Returns true if `path` was just created, and
// so was empty.
Task<Result<bool>> make_remote_directories(Transfers& transfers, std::string path,
                                           PreservedAttributes top, Tree directories);
// Returns the created directories. Call finish_local_directories() once their files are written.
Task<Result<Tree>> make_local_directories(Transfers& transfers, std::string local,
                                          PreservedAttributes top, Tree directories);
Tree directories_of(const Tree& tree);
// The files of a tree, with their places on both sides.
std::vector<FileCopy> copies_of(const Tree& tree, const std::string& local,
                                const std::string& path);

// The attributes for a copy of this cluster directory; none for the root, which no user created.
Task<Result<PreservedAttributes>> top_attributes(nodes::Client& client, std::string path);

std::string local_path_below(const std::string& directory, const std::string& path);

}  // namespace dogfs::tool
