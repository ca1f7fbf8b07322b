#include "nodes/chunk/disk_balancer.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "core/chunk/append_disks.h"
#include "core/chunk/disks.h"
#include "core/chunk/shard_move.h"
#include "core/proto/admin_messages.h"
#include "core/proto/chunk.pb.h"
#include "nodes/chunk/repair_pace.h"
#include "nodes/chunk/shard_verdicts.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kDrainingFile = "draining";
constexpr Duration kBalancerRest = 1s;
constexpr uint64_t kDisksApartPermille = 100;

// How full the disk would be with `more` further bytes.
uint64_t used_permille(const Space& space, uint64_t more = 0) {
  const uint64_t used = space.total_bytes - std::min(space.free_bytes, space.total_bytes);
  return (used + more) / (space.total_bytes / 1000 + 1);
}

std::string_view without_end_slashes(std::string_view path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

}  // namespace

DiskBalancer::DiskBalancer(Env& env, const Parts& parts)
    : env_(env),
      parts_(parts),
      tried_last_(parts.disks.count()),
      last_failure_(parts.disks.count()) {}

void DiskBalancer::register_with(rpc::Server& server) {
  server.handle(rpc::Method::kDrainDisk, [this](rpc::Call call) { return drain(std::move(call)); });
}

Task<> DiskBalancer::recover() {
  chunk::Disks& disks = parts_.disks;
  if (disks.count() == 1) co_return;
  for (size_t i = 0; i < disks.count(); ++i)
    if (!disks.failed(i)) co_await recover(i);
}

Task<> DiskBalancer::recover(size_t disk) {
  chunk::Disks& disks = parts_.disks;
  const auto mark =
      co_await disks.env(disk).disk().open(disks.path(disk, kDrainingFile), OpenMode::kRead);
  disks.set_draining(disk, mark.has_value());
}

Task<> DiskBalancer::run() {
  if (parts_.disks.count() == 1) co_return;
  for (;;) {
    const auto move = next_move();
    if (move && co_await perform(*move))
      co_await parts_.disks.status();  // refresh the free space for the next move
    else
      co_await env_.sleep(kBalancerRest);
  }
}

bool DiskBalancer::takes_shards(size_t disk) const {
  return !parts_.disks.failed(disk) && !parts_.disks.draining(disk) && parts_.disks.has_room(disk);
}

std::optional<DiskBalancer::Move> DiskBalancer::next_move() const {
  chunk::Disks& disks = parts_.disks;
  const auto used = [&](size_t disk) { return used_permille(disks.space(disk)); };
  const auto urge = [&](size_t disk) { return std::pair(disks.draining(disk), used(disk)); };
  const auto burden = [&](size_t disk) { return std::pair(disks.slow(disk), used(disk)); };
  std::optional<size_t> from;
  std::optional<size_t> to;
  for (size_t i = 0; i < disks.count(); ++i) {
    if (disks.failed(i)) continue;
    if (disks.store(i)->shard_count() > 0 && (!from || urge(i) > urge(*from))) from = i;
    if (takes_shards(i) && (!to || burden(i) < burden(*to))) to = i;
  }
  if (!from || !to) return std::nullopt;
  // Only a drain that has no other way moves shards onto a slow disk.
  const bool levels = !disks.slow(*to) && used(*from) > used(*to) + kDisksApartPermille;
  if (!disks.draining(*from) && !levels) return std::nullopt;
  return Move{*from, *to};
}

// Whether a shard was moved.
Task<bool> DiskBalancer::perform(Move move) {
  chunk::Disks& disks = parts_.disks;
  chunk::Store& from = *disks.store(move.from);
  chunk::Store& to = *disks.store(move.to);
  const chunk::ShardName name = from.next(tried_last_[move.from]).value_or(*from.next({}));
  tried_last_[move.from] = name;
  if (!disks.draining(move.from)) {
    // Skip a shard that would make the target the fuller disk, or it would move back and forth.
    const auto facts = co_await from.stat(name);
    if (!facts || used_permille(disks.space(move.to), facts->file_bytes()) >=
                      used_permille(disks.space(move.from)))
      co_return false;
  }
  const Instant begin = env_.now();
  const auto moved = co_await chunk::move_shard(
      from, to, name, [this](uint64_t bytes) { return parts_.pace.wait(bytes); });
  co_await parts_.pace.yield_to_clients(env_.now() - begin);
  const bool done = moved || !from.contains(name);  // a shard deleted meanwhile counts as done
  last_failure_[move.from] = done ? "" : moved.error().message;
  // A damaged shard is repaired in place first, and moved later.
  if (!done && !moved.error().is(Code::kNoSpace)) parts_.verdicts.doubt(name);
  co_return done;
}

Task<Result<rpc::Reply>> DiskBalancer::drain(rpc::Call call) {
  chunk::Disks& disks = parts_.disks;
  proto::DrainDiskRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (NodeId(request.node()) != disks.identity().node)
    co_return fail(Code::kUnavailable, "node {} answers at the address of node {}",
                   disks.identity().node, request.node());
  CO_TRY(disk, find(request.directory()));
  const chunk::Store* store = disks.store(disk);
  if (store == nullptr)
    co_return fail(Code::kPrecondition,
                   "{} has failed, and its shards are rebuilt from other servers; see dogfs status",
                   disks.name(disk));
  proto::DrainDiskReply reply;
  if (request.plan() || request.draining()) CO_TRY_VOID(plan(disk, reply));
  if (request.has_draining()) CO_TRY_VOID(co_await set_draining(disk, request.draining()));
  reply.directory = disks.name(disk);
  reply.draining = disks.draining(disk);
  reply.shards = store->shard_count() + store->writer_count();
  reply.logs = parts_.logs.names(disk).size();
  reply.trouble = last_failure_[disk];
  co_return rpc::Reply{rpc::serialize(reply), {}};
}

Result<size_t> DiskBalancer::find(std::string directory) const {
  directory.resize(without_end_slashes(directory).size());
  std::vector<std::string_view> names;
  std::vector<size_t> found;
  for (size_t i = 0; i < parts_.disks.count(); ++i) {
    names.push_back(without_end_slashes(parts_.disks.name(i)));
    if (names.back() == directory) return i;
    if (names.back().ends_with("/" + directory)) found.push_back(i);
  }
  if (found.size() == 1) return found.front();
  return fail(Code::kNotFound, "'{}' names {} data directory of this server; choose one of: {}",
              directory, found.empty() ? "no" : "more than one", fmt::join(names, ", "));
}

Result<void> DiskBalancer::plan(size_t disk, proto::DrainDiskReply& reply) const {
  chunk::Disks& disks = parts_.disks;
  uint64_t needed = 0;
  uint64_t free = 0;
  for (size_t i = 0; i < disks.count(); ++i) {
    if (i != disk && takes_shards(i)) {
      free += chunk::free_bytes_on(disks.space(i), chunk::SpaceUse::kRepair);
      reply.targets.push_back(disks.name(i));
    } else if (!disks.failed(i)) {
      const uint64_t bytes = disks.store(i)->known_bytes();
      needed += bytes;
      if (i == disk) reply.bytes = bytes;
    }
  }
  reply.bytes_per_second = parts_.pace.bytes_per_second();
  if (reply.targets.empty())
    return fail(Code::kPrecondition,
                "this server has no other disk that takes the shards of {}; drain the whole server",
                disks.name(disk));
  if (needed <= free) return {};
  return fail(Code::kNoSpace,
              "{} bytes are to be moved, and this server's other disks have {} left; add a disk, "
              "or drain the whole server",
              needed, free);
}

Task<Result<void>> DiskBalancer::set_draining(size_t disk, bool draining) {
  Disk& device = parts_.disks.env(disk).disk();
  const std::string path = parts_.disks.path(disk, kDrainingFile);
  if (draining) {
    CO_TRY_VOID(co_await device.open(path, OpenMode::kAlways));
  } else if (const auto removed = co_await device.remove(path);
             !removed && !removed.error().is(Code::kNotFound)) {
    co_return removed;
  }
  parts_.disks.set_draining(disk, draining);
  co_return co_await device.sync_directory(parts_.disks.path(disk));
}

}  // namespace dogfs::nodes
