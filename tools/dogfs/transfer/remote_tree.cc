#include "tools/dogfs/transfer/remote_tree.h"

#include <optional>

#include "nodes/client/procedures/directories.h"
#include "nodes/client/procedures/part_name.h"
#include "tools/dogfs/transfer/carried_attributes.h"

namespace dogfs::tool {

Task<Result<Tree>> walk_remote_tree(Env& env, nodes::Client& client, std::string directory,
                                    HiddenParts hidden, std::optional<Selection> selection) {
  Tree tree;
  const auto add = [&](const std::string& path, const metadata::Attributes& attributes) {
    if (hidden == HiddenParts::kSkipped &&
        procedures::is_leftover_partial_file(path.substr(path.rfind('/') + 1)))
      return false;
    const bool is_directory = attributes.kind == metadata::EntryKind::kDirectory;
    // A file under append has no reliable size, so drop its mtime to make it count as changed.
    PreservedAttributes carried = preserved_attributes(attributes);
    if (attributes.appending) carried.modified.reset();
    tree.push_back({.path = path,
                    .directory = is_directory,
                    .bytes = attributes.length,
                    .attributes = carried,
                    .type = attributes.type,
                    .target = attributes.link_target});
    return is_directory && (!selection || selection->enters(path));
  };
  CO_TRY_VOID(co_await procedures::walk_tree(env, client, std::move(directory), add));
  sort_tree(tree);
  co_return tree;
}

}  // namespace dogfs::tool
