#pragma once
// Disks::Directory: the state of one data directory, for the source files of Disks alone. Owned by
// Disks; one thread. It outlives failures of its disk; each period of service is a separate Use.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/chunk/disk_guard.h"
#include "core/chunk/disks.h"

namespace dogfs::chunk {

struct Disks::Directory {
  // One period of service of the disk, with its DiskGuard and an Env that uses the guard. An
  // abandoned guard is never reused, so no I/O that began before a failure touches the disk after
  // it has come back.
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
  // Returns why the directory accepts no shards regardless of free bytes, or "" if it does.
  std::string no_space_reason() const;
  // Calls Store::begin, and records the request and whether the disk refused it.
  Task<Result<std::unique_ptr<ShardWriter>>> begin(ShardName shard, StripeShape shape,
                                                   uint64_t expected_bytes, ShardOrigin origin,
                                                   SpaceUse purpose);
  // Probes for free space by repeating the refused allocation with a temporary file.
  Task<Result<void>> probe_free_space(uint64_t bytes);

  const DataDirectory place;
  const uint64_t number;
  const std::string name;
  Disk& disk;  // the raw disk, not wrapped in a DiskGuard
  Event suspected;
  Event refused;
  Event reopened;
  // Objects from before disk failures, which tasks may still refer to. They are few and small.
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
  uint64_t shard_bytes = 0;  // size of the most recently begun shard
  // The most recently begun shard, if its file could not be created.
  std::optional<std::pair<ShardName, StripeShape>> uncreated;
  std::unique_ptr<Store> store;
  Space space;  // disk space as last measured, minus reservations
};

}  // namespace dogfs::chunk
