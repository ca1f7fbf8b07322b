#include "tools/dogfs/transfer/selection.h"

#include <vector>

#include "tools/dogfs/transfer/remote_path.h"
#include "tools/dogfs/transfer/reserved_names.h"

namespace dogfs::tool {
namespace {

// For each entry of the tree: whether `chosen` holds for it, or for an entry below it.
template <class Chosen>
std::vector<bool> with_directories_above(const Tree& tree, Chosen chosen) {
  std::vector<bool> marked(tree.size());
  std::vector<size_t> unmarked_above;
  for (size_t i = 0; i < tree.size(); ++i) {
    while (!unmarked_above.empty() && !is_below(tree[i].path, tree[unmarked_above.back()].path))
      unmarked_above.pop_back();
    unmarked_above.push_back(i);
    if (!chosen(tree[i])) continue;
    for (const size_t above : unmarked_above) marked[above] = true;
    unmarked_above.clear();
  }
  return marked;
}

}  // namespace

std::string Selection::cluster_path(std::string_view path) const { return path_below(top_, path); }

bool Selection::enters(std::string_view directory) const {
  return !is_bookkeeping(cluster_path(directory)) && filter_.enters(directory);
}

Tree Selection::to_copy(Tree tree) const {
  const auto copied = with_directories_above(tree, [&](const TreeEntry& entry) {
    return !is_bookkeeping(cluster_path(entry.path)) && filter_.takes(entry.path, entry.directory);
  });
  Tree selected;
  for (size_t i = 0; i < tree.size(); ++i)
    if (copied[i]) selected.push_back(std::move(tree[i]));
  return selected;
}

void Selection::mark_kept(Tree& tree, const std::set<std::string>& spared) const {
  std::string spared_top;  // the latest spared path found in the tree
  const auto kept = with_directories_above(tree, [&](const TreeEntry& entry) {
    if (!spared_top.empty() && is_below(entry.path, spared_top)) return true;
    if (spared.contains(entry.path)) spared_top = entry.path;
    return entry.path == spared_top || is_reserved(cluster_path(entry.path)) ||
           !filter_.takes(entry.path, entry.directory);
  });
  for (size_t i = 0; i < tree.size(); ++i) tree[i].kept = kept[i];
}

}  // namespace dogfs::tool
