#include "tools/dogfs/transfer/remote_tree.h"

#include <optional>
#include <vector>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "nodes/client/client.h"
#include "nodes/client/directory_pages.h"
#include "tools/dogfs/transfer/part_name.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

constexpr size_t kListingsAtOnce = 16;

class RemoteWalk {
 public:
  RemoteWalk(Env& env, nodes::Client& client, std::string top, Hidden hidden,
             std::optional<Selection> selection)
      : client_(client),
        top_(std::move(top)),
        hidden_(hidden),
        selection_(std::move(selection)),
        waiting_{""},
        changed_(env) {}

  Task<> run(Nursery& children) {
    for (size_t i = 0; i < kListingsAtOnce; ++i) children.spawn(list_some());
    co_await children.join();
  }

  Result<Tree> take() {
    if (failure_) return fail(*std::move(failure_));
    sort_tree(tree_);
    return std::move(tree_);
  }

 private:
  // Until no directory is left, nor any being listed that may have others.
  Task<> list_some() {
    for (;;) {
      while (waiting_.empty() && busy_ > 0 && !failure_) co_await changed_.wait();
      if (waiting_.empty() || failure_) co_return;
      const std::string directory = std::move(waiting_.back());
      waiting_.pop_back();
      ++busy_;
      auto listed = co_await list(directory);
      --busy_;
      const bool removed = !listed && listed.error().is(Code::kNotFound) && !directory.empty();
      if (!listed && !removed) failure_ = std::move(listed).error();
      changed_.notify();
    }
  }

  Task<Result<void>> list(std::string directory) {
    const std::string path = path_below(top_, directory);
    for (nodes::DirectoryPages pages(client_, path); !pages.at_end();) {
      CO_TRY(page, co_await pages.next());
      for (auto& entry : page) {
        const std::string full = path_below(path, entry.name);
        if (hidden_ == Hidden::kSkipped && is_left_over(entry.name)) continue;
        if (entry.attributes.appending) co_await measure(full, entry.attributes);
        add(directory.empty() ? entry.name : directory + "/" + entry.name, entry.attributes);
      }
    }
    co_return Result<void>();
  }

  // How long a file is that is being appended to, no listing knows, but a stat does.
  Task<> measure(std::string path, metadata::Attributes& attributes) {
    auto found = co_await client_.stat(path);
    if (!found || found->attributes.id != attributes.id) co_return;
    attributes = std::move(found->attributes);
    attributes.appending = false;
  }

  void add(std::string path, const metadata::Attributes& attributes) {
    const bool directory = attributes.kind == metadata::EntryKind::kDirectory;
    if (directory && (!selection_ || selection_->enters(path))) {
      waiting_.push_back(path);
      changed_.notify();
    }
    // What could not be measured is taken for changed.
    CarriedAttributes carried{.mode = attributes.inode.mode, .modified = attributes.modified};
    if (attributes.appending) carried.modified.reset();
    tree_.push_back({.path = std::move(path),
                     .directory = directory,
                     .bytes = attributes.length,
                     .attributes = carried,
                     .type = attributes.type,
                     .target = attributes.link_target});
  }

  nodes::Client& client_;
  const std::string top_;
  const Hidden hidden_;
  const std::optional<Selection> selection_;
  std::vector<std::string> waiting_;  // directories to be listed
  size_t busy_ = 0;
  std::optional<Error> failure_;
  Tree tree_;
  Event changed_;
};

}  // namespace

Task<Result<Tree>> walk_remote_tree(Env& env, nodes::Client& client, std::string directory,
                                    Hidden hidden, std::optional<Selection> selection) {
  RemoteWalk walk(env, client, std::move(directory), hidden, std::move(selection));
  co_await nursery(env, [&](Nursery& children) { return walk.run(children); });
  co_return walk.take();
}

}  // namespace dogfs::tool
