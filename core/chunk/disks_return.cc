// The part of Disks that returns a failed disk to service.
#include <algorithm>

#include "core/base/check.h"
#include "core/chunk/disks.h"
#include "core/chunk/disks_directory.h"
#include "core/env/deadline.h"
#include "core/env/shortage.h"

namespace dogfs::chunk {
namespace {

constexpr Duration kFailedDiskLimit = 10s;  // the timeout of one probe of a failed disk

}  // namespace

Task<Result<void>> Disks::probe_failed(size_t index) {
  Directory& directory = *directories_[index];
  CHECK(directory.use->guard.given_up());
  auto works = co_await within(env_, kFailedDiskLimit, check_own(directory));
  if (!works && works.error().is(Code::kDeadline)) directory.disk.abandon(directory.place.path);
  co_return works;
}

// Checks the identity before any test write, to spare a bare mount point or another server's disk.
Task<Result<void>> Disks::check_own(Directory& directory) {
  CO_TRY_VOID(co_await directory.disk.reattach());
  Directory::Use trial(env_, directory);
  CO_TRY(found, co_await Store::identify(trial.env, directory.place.path));
  const auto is_found = [&](const auto& each) {
    return each->identity && each->identity->own() == found.own();
  };
  // A directory that was unreadable at start-up may have any known identity that is not in use.
  const bool own = directory.identity ? is_found(&directory)
                                      : std::ranges::binary_search(known_names(), found.own()) &&
                                            std::ranges::none_of(directories_, is_found);
  if (!found.same_server(identity_) || !own)
    co_return fail(Code::kPrecondition, "it holds another data directory than this server misses");
  directory.identity = found;
  co_return co_await try_out(directory, 1);
}

Task<Result<void>> Disks::reopen(size_t index) {
  Directory& directory = *directories_[index];
  CHECK(directory.use->guard.given_up() && directory.identity.has_value());
  if (directory.store) {
    directory.store->forget_all();
    directory.former_stores.push_back(std::move(directory.store));
  }
  directory.former_uses.push_back(std::move(directory.use));
  directory.use = std::make_unique<Directory::Use>(env_, directory);
  directory.suspected.reset();
  directory.reopened.notify();
  CO_TRY(store, co_await insist(env_, [&] {
           return Store::open(directory.use->env, directory.place.path, identity_.cluster,
                              identity_.node);
         }));
  directory.store = std::move(store);
  co_return Result<void>();
}

Result<void> Disks::take_back(size_t index) {
  Directory& directory = *directories_[index];
  if (directory.use->guard.given_up()) return fail(Code::kIo, "{}", directory.failure);
  CHECK(directory.store != nullptr);
  directory.failure.clear();
  directory.blank = false;
  directory.unmounted = false;
  tell_of_change();
  return {};
}

void Disks::leave_out(size_t index, const Error& error) { give_up(*directories_[index], error); }

// Removes a shard that another disk has at a newer placement version. A move between disks keeps
// that version, so its two copies never remove each other.
Task<bool> Disks::remove_if_replaced(size_t index, ShardName name, Store::Pause pause) {
  Store* own = store(index);
  const std::vector<Store*> all = holders(name);
  if (own == nullptr || all.size() < 2) co_return false;
  const auto older = co_await own->stat(name);
  if (!older && !older.error().is(Code::kCorrupt)) co_return false;
  for (Store* other : all) {
    if (other == own) continue;
    const auto newer = co_await other->verify(name, pause);
    if (!newer || newer->placement <= kFirstPlacement) continue;
    if (older && (older->placement >= newer->placement || !older->same_content(*newer))) continue;
    const auto removed = co_await own->remove(name, PlacementVersion(newer->placement.value - 1));
    co_return removed.has_value();
  }
  co_return false;
}

}  // namespace dogfs::chunk
