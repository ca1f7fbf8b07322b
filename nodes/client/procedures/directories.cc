#include "nodes/client/procedures/directories.h"

#include <optional>
#include <vector>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "core/namespace/api/posix/acl.h"
#include "nodes/client/directory_pages.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::procedures {
namespace {

constexpr size_t kListingsAtOnce = 16;

class RemoteWalk {
 public:
  RemoteWalk(Env& env, nodes::Client& client, std::string top, VisitEntry visit)
      : client_(client),
        top_(std::move(top)),
        visit_(std::move(visit)),
        waiting_{""},
        changed_(env) {}

  Task<> run(Nursery& children) {
    for (size_t i = 0; i < kListingsAtOnce; ++i) children.spawn(run_listing_worker());
    co_await children.join();
  }

  Result<void> outcome() const { return failure_ ? fail(*failure_) : Result<void>(); }

 private:
  // Lists directories until none is queued, and no running listing can add more.
  Task<> run_listing_worker() {
    for (;;) {
      while (waiting_.empty() && busy_ > 0 && !failure_) co_await changed_.wait();
      if (waiting_.empty() || failure_) co_return;
      const std::string directory = std::move(waiting_.back());
      waiting_.pop_back();
      ++busy_;
      auto listed = co_await list(directory);
      --busy_;
      const bool removed = !listed && listed.error().is(Code::kNotFound) && !directory.empty() &&
                           !listed.error().is(ErrorReason::kNoSnapshot);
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
        if (entry.attributes.appending) co_await measure(full, entry.attributes);
        add(directory.empty() ? entry.name : directory + "/" + entry.name, entry.attributes);
      }
    }
    co_return Result<void>();
  }

  // A listing lacks the length of a file that is being appended to, so stat the file.
  Task<> measure(std::string path, metadata::Attributes& attributes) {
    auto found = co_await client_.stat(path);
    if (!found || found->attributes.id != attributes.id) co_return;
    attributes = std::move(found->attributes);
    attributes.appending = false;
  }

  void add(std::string path, const metadata::Attributes& attributes) {
    if (!visit_(path, attributes) || attributes.kind != metadata::EntryKind::kDirectory) return;
    waiting_.push_back(std::move(path));
    changed_.notify();
  }

  nodes::Client& client_;
  const std::string top_;
  const VisitEntry visit_;
  std::vector<std::string> waiting_;  // directories to be listed
  size_t busy_ = 0;
  std::optional<Error> failure_;
  Event changed_;
};

}  // namespace

Task<Result<void>> walk_tree(Env& env, nodes::Client& client, std::string top, VisitEntry visit) {
  RemoteWalk walk(env, client, std::move(top), std::move(visit));
  co_await nursery(env, [&](Nursery& children) { return walk.run(children); });
  co_return walk.outcome();
}

Task<Result<void>> make_directory_like(nodes::Client& client, std::string path,
                                       metadata::InodeAttributes like) {
  bool is_new = false;
  if (!like.owner.empty() || !like.group.empty() || like.mode || !like.protection.empty()) {
    const auto found = co_await client.attributes(path);
    if (!found && !found.error().is(Code::kNotFound)) co_return fail(found.error());
    is_new = !found;
  }
  CO_TRY_VOID(co_await client.make_directory(path, true, std::nullopt));
  if (!is_new) co_return Result<void>();
  metadata::SetAttributes changes{.path = path};
  changes.owner = std::move(like.owner);
  changes.group = std::move(like.group);
  changes.mode = like.mode;
  changes.protection = copy_protection_change(like);
  const auto changed = co_await client.set_attributes(std::move(changes));
  if (!changed) co_return fail(changed.error().in(path));
  co_return Result<void>();
}

}  // namespace dogfs::procedures
