#pragma once
// Copies of whole directories, both ways. An error of a single file or directory is told and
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
// made if need be. Files that are there stay, or are replaced by files of the same name. kNotFound,
// kDenied: the local directory; errors of making the other.
Task<Result<void>> put_tree(Transfers& transfers, std::string local, std::string path,
                            PathFilter filter, Before before, nodes::PutOptions options);
// Likewise in the other direction.
Task<Result<void>> get_tree(Transfers& transfers, std::string path, std::string local,
                            PathFilter filter);

// The selected entries of the tree at `local` that the cluster can store. The others are reported.
Tree storable_entries(Transfers& transfers, const std::string& local, const WalkedTree& walked,
                      const Selection& selection);

// The selected entries of a tree of the cluster that can be fetched. The others are reported.
Tree fetchable_entries(Transfers& transfers, Tree tree, const Selection& selection);

// The parts of these, for whoever has the trees. `top` is what the directory at `path` gets if it
// is made; `directories` has the upper ones first. True: the directory at `path` was made just now,
// so that nothing was below it.
Task<Result<bool>> make_remote_directories(Transfers& transfers, std::string path,
                                           CarriedAttributes top, Tree directories);
// Those that were made; finish_local_directories() is to follow when their files are there.
Task<Result<Tree>> make_local_directories(Transfers& transfers, std::string local,
                                          CarriedAttributes top, Tree directories);
Tree directories_of(const Tree& tree);
// The files of a tree, with their places on both sides.
std::vector<FileCopy> copies_of(const Tree& tree, const std::string& local,
                                const std::string& path);

// What a copy of that directory of the cluster gets; nothing from the root, which nobody has made.
Task<Result<CarriedAttributes>> top_attributes(nodes::Client& client, std::string path);

std::string below_local(const std::string& directory, const std::string& path);

}  // namespace dogfs::tool
