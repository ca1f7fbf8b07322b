#pragma once
// Disks::Directory: the state of one data directory, for the source files of Disks alone. Owned
// by Disks; one thread. It lasts through failures and returns of its disk, which each end or begin
// a Use.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/chunk/disk_guard.h"
#include "core/chunk/disks.h"

namespace dogfs::chunk {

struct Disks::Directory {
  // One stretch of time in which the disk is used: the guard on it, and the env that has this disk.
  // A guard that was given up stays so. Hence nothing that was begun before a failure touches the
  // disk after its return.
  struct Use {
    Use(Env& outer, Directory& directory)
        : guard(
              outer, directory.disk, directory.place.path,
              [&directory] { directory.suspected.set(); },
              [&directory] { directory.refused.set(); }),
          env({.operations = outer.operations(),
               .clock = outer.clock(),
               .network = outer.network(),
               .disk = guard,
               .compute = outer.compute(),
               .log = outer.log(),
               .buggify = nullptr},
              outer.random().fork("data-directory",
                                  directory.number + kDisksMax * directory.former_uses.size())) {}
    DiskGuard guard;
    Env env;
  };

  Directory(Env& env, DataDirectory where, uint64_t index)
      : place(std::move(where)),
        number(index),
        name(!place.name.empty()   ? place.name
             : !place.path.empty() ? place.path
                                   : fmt::format("disk {}", index + 1)),
        disk(place.disk != nullptr ? *place.disk : env.disk()),
        suspected(env),
        refused(env),
        reopened(env),
        use(std::make_unique<Use>(env, *this)) {}

  bool failed() const { return !failure.empty(); }
  // Why it takes no shard, whatever bytes are free; empty when it does.
  std::string no_room() const;
  // Store::begin, noting what was asked for and whether it was refused.
  Task<Result<std::unique_ptr<ShardWriter>>> begin(ShardName shard, StripeShape shape,
                                                   uint64_t expected_bytes, ShardOrigin origin,
                                                   RoomUse purpose);
  // Does again what was refused, with a file that is removed at once.
  Task<Result<void>> try_room(uint64_t bytes);

  const DataDirectory place;
  const uint64_t number;
  const std::string name;
  Disk& disk;  // without a guard
  Event suspected;
  Event refused;
  Event reopened;
  // Tasks may still refer to these. They hold no shards, and returns are rare.
  std::vector<std::unique_ptr<Use>> former_uses;
  std::vector<std::unique_ptr<Store>> former_stores;
  std::unique_ptr<Use> use;
  Result<StoreIdentity> identity = fail(Code::kNotFound, "the directory was not checked yet");
  bool blank = false;
  bool unmounted = false;
  bool draining = false;
  bool slow = false;
  std::string failure;
  std::string refusal;       // why a file as large as the last shard cannot be made
  uint64_t shard_bytes = 0;  // of the last shard that was begun
  std::optional<std::pair<ShardName, StripeShape>> uncreated;  // it, if its file could not be made
  std::unique_ptr<Store> store;
  Space space;  // when it was looked at last, less what is reserved
};

}  // namespace dogfs::chunk
