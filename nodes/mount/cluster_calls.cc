#include "nodes/mount/cluster_calls.h"

#include "core/base/outcome.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/encryption/plain_refusals.h"
#include "core/namespace/api/path.h"
#include "nodes/client/read/append_tail.h"
#include "nodes/mount/caches/own_change.h"
#include "nodes/mount/errors.h"
#include "nodes/mount/open_state.h"
#include "nodes/mount/write_back.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::mount {
namespace {

using metadata::Obstacle;

// Retries after a stale path. To exhaust them, others must move the inode during each attempt.
constexpr int kPathAttemptsMax = 16;

bool is_too_long(const Inode& inode, std::string_view child = {}) {
  return inode.path().size() + 1 + child.size() > limits::kPathBytesMax;
}

// The errno for a move whose target the leader's authorisation has refused; 0 for other errors.
// That check runs before the state machine, on paths that may be stale, with native rename errors.
int errno_of_target(const metadata::Operation& operation, const Error& error) {
  const auto* move = std::get_if<metadata::MoveEntry>(&operation);
  if (move == nullptr) return 0;
  if (error.is(Code::kExists)) return move->no_replace ? EEXIST : ENOTDIR;
  if (error.is(Code::kPrecondition)) return ENOTEMPTY;
  return error.is(Code::kInvalid) ? EINVAL : 0;
}

// The refusals that the caller of change() handles itself.
bool is_for_caller(Obstacle obstacle) {
  return obstacle == Obstacle::kClaimLost || obstacle == Obstacle::kNeedsKey ||
         obstacle == Obstacle::kNeedsBlocks || obstacle == Obstacle::kChanged ||
         obstacle == Obstacle::kOtherGroup;
}

// Whether the operation commits an upload. If that has expired, its bytes must be stored again.
bool commits_upload(const metadata::Operation& operation) {
  const auto* write = std::get_if<metadata::WriteInode>(&operation);
  return write != nullptr && write->bytes && write->bytes->upload;
}

// The file whose batch the operation commits; 0 for other operations.
InodeId file_of_batch(const metadata::Operation& operation) {
  const auto* write = std::get_if<metadata::WriteInode>(&operation);
  return write != nullptr && (write->changed || write->closes) ? write->inode.file.file : InodeId();
}

}  // namespace

const nodes::KnownWorld& MountParts::world() const { return *puts.session.calls().world(); }

bool MountParts::takes_leases() const {
  return options.leases && cluster_version >= metadata::kDirectoryLeasesVersion &&
         puts.session.snapshot() == 0 && !handover.is_evicted;
}

std::unexpected<MountFailure> ClusterCalls::failure(std::string_view path,
                                                    const Error& error) const {
  const int number = errno_of(error);
  if (number == EIO || number == EPERM || number == ENOSPC)
    parts_.env.log().warning("{}: {}", metadata::shown(path), error.message);
  return refuse(error);
}

Task<bool> ClusterCalls::wait_if_transient(Error error, Backoff* backoff) const {
  if (!parts_.options.hard || !MountFailure(error).is_transient() || may_be_applied(error))
    co_return false;
  if (backoff->pauses() == 0) parts_.env.log().warning("a request waits: {}", error.message);
  co_await parts_.env.sleep(with_jitter(backoff->next(), parts_.env.random()));
  co_return true;
}

// Whether a stale path may explain the error. For a user even kDenied: paths are authorised first.
bool ClusterCalls::may_be_stale(const Error& error) const {
  return error.is(Code::kNotFound) || error.is(Code::kPrecondition) ||
         (error.is(Code::kDenied) && parts_.may_be_user());
}

Task<Result<metadata::InodeFound>> ClusterCalls::ask(metadata::InodeQuery query) {
  for (Backoff backoff = kOutageBackoff;;) {
    ++parts_.counts.queries;
    query.asker |= parts_.doubts_user;
    auto found = co_await parts_.puts.session.query_for<metadata::InodeFound>(query);
    if (found && query.asker && found->value.obstacle == Obstacle::kNone &&
        std::exchange(parts_.doubts_user, false)) {
      const auto& asker = found->value.asker;
      parts_.user = asker && !asker->user.empty() ? asker : std::nullopt;
      parts_.cluster_version = found->value.cluster_version;
    }
    if (found) co_return std::move(found->value);
    if (!co_await wait_if_transient(found.error(), &backoff))
      co_return fail(std::move(found).error());
  }
}

// The session resends under one request id, so the change is applied once.
Task<Result<metadata::InodeChanged>> ClusterCalls::execute(metadata::Operation operation,
                                                           bool persists) {
  const InodeId committed = file_of_batch(operation);
  nodes::Session session(
      persists ? parts_.puts.session.with_limit(kEndlessWait) : parts_.puts.session, {});
  session.watch([this, committed](std::optional<nodes::SentRequest> request) {
    if (request) parts_.journal.note_request(*request);
    parts_.journal.note_commit(committed, request);
  });
  // Other changes name paths, and mean the same in any history.
  if (std::holds_alternative<metadata::WriteInode>(operation)) session.stay_in_present_history();
  for (Backoff backoff = kOutageBackoff;;) {
    ++parts_.counts.entries;
    const Instant asked = parts_.env.now();
    OwnChange own(parts_, operation);
    auto done = co_await session.execute_for<metadata::InodeChanged>(operation);
    if (done && done->value.obstacle == Obstacle::kNone) {
      own.applied(done->value);
    } else if (done || !may_be_applied(done.error())) {
      own.refused();
      parts_.journal.note_commit(committed, std::nullopt);
    }
    if (done && done->value.obstacle == Obstacle::kQuota) parts_.rooms.clear();
    if (done && done->value.layout.room)
      parts_.rooms.learn(done->value.layout.quota, *done->value.layout.room, asked);
    if (done) parts_.clock.hear(done->value.time, asked);
    if (done) co_return std::move(done->value);
    if (commits_upload(operation) || done.error().is(ErrorReason::kOtherHistory))
      co_return fail(std::move(done).error());
    if (!co_await wait_if_transient(done.error(), &backoff))
      co_return fail(std::move(done).error());
  }
}

// Caches a reply. If native clients append to the file, first gets its length from a chunk server.
Task<MountResult<>> ClusterCalls::take(InodePointer inode, metadata::InodeFound& found,
                                       RequestTime asked) {
  if (!found.opening.ticket.empty()) inode->ticket = found.opening;
  bool lacks_end = false;
  if (found.status.appending) {
    const metadata::LocateQuery end{
        .file = inode->file, .offset = UINT64_MAX, .length = 0, .opening = found.opening};
    const uint64_t history = parts_.world().history();
    auto tail = co_await nodes::locate_reachable(parts_.client.read_path().calls,
                                                 parts_.puts.session, end, parts_.options.timeout,
                                                 nodes::TailWait::kWhileServersLive);
    if (!tail && !tail.error().is(Code::kDenied)) co_return failure(inode->path(), tail.error());
    if (history != parts_.world().history()) co_return refuse(nodes::other_history().error());
    if (tail) found.status.data_bytes = found.status.length = tail->location.length;
    lacks_end = tail && tail->unknown_end;
    found.location.reset();
  }
  // A file with an unknown end gets one more byte, which cannot be read. So a program that reads to
  // the end fails, and makes no short copy.
  const bool is_same =
      inode->status && !inode->may_be_lost && inode->status->changes == found.status.changes;
  const uint64_t known_length =
      is_same ? inode->status->length - (inode->has_unknown_end ? 1 : 0) : 0;
  if (lacks_end)
    found.status.data_bytes = found.status.length = std::max(found.status.length, known_length) + 1;
  if (is_same && inode->has_unknown_end && !lacks_end) {
    inode->status->length = known_length;
    inode->has_unknown_end = false;
    parts_.inodes.note_foreign_change(*inode);
  }
  if (parts_.inodes.accept(*inode, found.status, asked)) inode->has_unknown_end = lacks_end;
  if (inode->has_unknown_end) inode->stand_in_length = inode->status->length;
  if (lacks_end) inode->fresh_until = {};
  parts_.inodes.accept(*inode, found.layout, asked);
  if (!found.target.empty()) inode->target = found.target;
  settle_caches_soon(inode);
  co_return MountResult<>();
}

// Without a ticket, a user reaches a file only by a path that names it. The kernel may have such a
// name, although the file has lost the name that the mount saw last.
Task<std::optional<metadata::InodeFound>> ClusterCalls::ask_by_other_names(
    InodePointer inode, metadata::InodeQuery query) {
  const Instant used_since = parts_.env.now() - parts_.options.cache_for;
  const auto names = parts_.kernel_names.names_of(parts_.inodes.number_of(*inode), used_since);
  for (const auto& [name, valid_until] : names) {
    const InodePointer directory = parts_.inodes.held(name.first).value_or(nullptr);
    if (!directory || directory->path_of(name.second) == inode->path()) continue;
    query.inode = {inode->file, directory->file.file, {directory->path_of(name.second)}};
    auto found = co_await ask(query);
    if (!found) continue;
    parts_.inodes.find_at(*inode, directory, name.second);
    co_return *std::move(found);
  }
  co_return std::nullopt;
}

Task<MountResult<metadata::InodeFound>> ClusterCalls::inspect(InodePointer inode,
                                                              metadata::InodeQuery query) {
  // A directory is found by its id alone, also where moves have buried it too deep.
  query.inode = inode->full_name();
  if (query.inode.opening.path.size() > limits::kPathBytesMax) query.inode.opening = {"/"};
  // The mount notices an upgrade of the cluster, and then takes leases.
  query.asker |= parts_.cluster_version < metadata::kLeaseBatchesVersion && inode->is_directory();
  const RequestTime asked = parts_.inodes.now();
  auto found = co_await ask(query);
  if (found) parts_.cluster_version = std::max(parts_.cluster_version, found->cluster_version);
  const bool tries_ticket = !found && may_be_stale(found.error()) &&
                            !inode->ticket.ticket.empty() && query.inode.opening != inode->ticket;
  if (tries_ticket) {
    query.inode.opening = inode->ticket;
    found = co_await ask(query);
  }
  const bool tries_links = !found && may_be_stale(found.error()) && parts_.user &&
                           !inode->is_directory() && !inode->removed;
  if (tries_links)
    if (auto linked = co_await ask_by_other_names(inode, query)) found = *std::move(linked);
  const bool is_gone =
      found ? found->obstacle == Obstacle::kStale : found.error().is(Code::kNotFound);
  if (is_gone && !inode->removed) parts_.inodes.drop_cached();
  if (is_gone) parts_.inodes.settle_doubt(*inode, nullptr);
  if (is_gone) co_return refuse(Obstacle::kStale);
  if (!found) co_return failure(inode->path(), found.error());
  if (found->obstacle != Obstacle::kNone) co_return refuse(found->obstacle);
  CO_TRY_VOID(co_await take(inode, *found, asked));
  // Ignore the reply's path if this mount has changed, and perhaps moved, the inode since the
  // query.
  if (asked.own_changes < inode->own_change) co_return *std::move(found);
  if (inode->is_directory() && found->opening.path != inode->path()) {
    inode->own_path = found->opening.path;
    inode->parent = nullptr;
  }
  if (found->moved_to) {
    const InodePointer directory = parts_.inodes.get({InodeId(), found->moved_to});
    if (!directory->parent && directory->own_path.empty()) directory->own_path = "/";
    parts_.inodes.find_at(*inode, directory, found->moved_name);
    std::ignore = co_await inspect(directory);  // refresh its path for the next request
  } else if (tries_ticket && !tries_links && found->status.links > 0) {
    // The file has lost its last known name, but still has the path in its ticket.
    parts_.inodes.find_at(*inode, nullptr, inode->name);
    inode->own_path = query.inode.opening.path;
  }
  inode->removed = found->status.links == 0;
  co_return *std::move(found);
}

Task<MountResult<>> ClusterCalls::confirm_state(InodePointer inode) {
  if (inode->may_be_lost) CO_TRY_VOID(co_await inspect(inode));
  co_return MountResult<>();
}

Task<MountResult<bool>> ClusterCalls::refresh_inode_path(InodePointer inode) {
  const metadata::InodeName before = inode->full_name();
  CO_TRY_VOID(co_await inspect(inode));
  co_return inode->full_name() != before;
}

Task<MountResult<bool>> ClusterCalls::refresh_any_inode_path(std::vector<InodePointer> named) {
  bool any_moved = false;
  for (const InodePointer& inode : named) {
    const auto moved = co_await refresh_inode_path(inode);
    if (!moved && !moved.error().is(Code::kDenied)) co_return moved;
    any_moved = any_moved || moved.value_or(false);
  }
  co_return any_moved;
}

Task<MountResult<InodePointer>> ClusterCalls::look_up(InodePointer directory, std::string name) {
  if (const auto leased = parts_.leased.look_up(directory, name))
    co_return *leased ? MountResult<InodePointer>(*leased) : refuse(Obstacle::kMissing);
  for (int attempt = 0; attempt < kPathAttemptsMax; ++attempt) {
    if (is_too_long(*directory, name)) co_return refuse(ENAMETOOLONG);
    const RequestTime asked = parts_.inodes.now();
    const std::string path = directory->path_of(name);
    auto found = co_await ask({.path = path, .directory = directory->file.file});
    if (found && found->obstacle == Obstacle::kNone) {
      InodePointer inode = parts_.inodes.get(found->status.file);
      if (parts_.inodes.number_of(*inode) != kRootNode)
        parts_.inodes.find_at(*inode, directory, name);
      CO_TRY_VOID(co_await take(inode, *found, asked));
      if (found->status.partial && !parts_.inodes.is_fresh(*inode))
        std::ignore = co_await inspect(inode);  // on failure, older times are shown
      parts_.leased.keep_name(*directory, name, inode, asked);
      co_return inode;
    }
    if (found && found->obstacle == Obstacle::kMissing)
      parts_.leased.keep_name(*directory, name, nullptr, asked);
    if (found && found->obstacle != Obstacle::kStale) co_return refuse(found->obstacle);
    if (!found && !may_be_stale(found.error())) co_return failure(path, found.error());
    CO_TRY_VOID(co_await refresh_any_inode_path({directory}));
    if (!found && directory->path_of(name) == path) co_return failure(path, found.error());
  }
  co_return refuse(Obstacle::kStale);
}

Task<MountResult<metadata::Listing>> ClusterCalls::list(InodePointer directory, std::string after,
                                                        uint32_t count) {
  if (auto leased = parts_.leased.find_page(*directory, after, count)) co_return *std::move(leased);
  Backoff backoff = kOutageBackoff;
  for (int attempt = 0; attempt < kPathAttemptsMax;) {
    if (is_too_long(*directory)) co_return refuse(ENAMETOOLONG);
    const std::string path = directory->path();
    ++parts_.counts.queries;
    const RequestTime asked = parts_.inodes.now();
    auto page = co_await parts_.client.list(
        {.path = path, .after = after, .limit = count, .directory = directory->file.file});
    if (page && directory->lease) {
      parts_.leased.keep_page(directory, after, page->listing, asked);
      settle_caches_soon(page->listing);
    }
    if (page) co_return std::move(page->listing);
    if (co_await wait_if_transient(page.error(), &backoff)) continue;
    ++attempt;
    if (!may_be_stale(page.error())) co_return failure(path, page.error());
    CO_TRY_VOID(co_await refresh_any_inode_path({directory}));
    if (directory->path() == path && page.error().is(Code::kDenied)) co_return refuse(EACCES);
  }
  co_return refuse(Obstacle::kStale);
}

Task<MountResult<>> ClusterCalls::seal_appends(std::vector<InodePointer> named,
                                               metadata::Operation operation) {
  std::vector<metadata::LocateQuery> files;
  if (const auto* move = std::get_if<metadata::MoveEntry>(&operation))
    files.push_back({.path = move->from});
  for (const InodePointer& inode : named)
    if (!inode->is_directory())
      files.push_back({.file = inode->file, .opening = inode->full_name().opening});
  for (const metadata::LocateQuery& file : files) {
    const auto closed = co_await nodes::close_tail(
        parts_.client.read_path().calls, parts_.puts.session, file, parts_.options.timeout);
    if (!closed && !may_be_stale(closed.error())) co_return failure(file.path, closed.error());
  }
  co_return MountResult<>();
}

Task<MountResult<metadata::InodeChanged>> ClusterCalls::change(std::vector<InodePointer> named,
                                                               OperationFactory make,
                                                               bool persists) {
  for (int attempt = 0; attempt < kPathAttemptsMax; ++attempt) {
    if (std::ranges::any_of(named, [](auto& inode) { return is_too_long(*inode); }))
      co_return refuse(ENAMETOOLONG);
    const metadata::Operation operation = make();
    if (std::holds_alternative<metadata::WriteInode>(operation) && named.front()->open) {
      const InodePointer& file = named.front();
      if (file->open->has_outdated_commit) co_return refuse(EIO);
      if (file->may_be_lost) {
        CO_TRY_VOID(co_await confirm_state(file));
        continue;
      }
    }
    auto done = co_await execute(operation, persists);
    if (!done && done.error().is(ErrorReason::kOtherHistory)) continue;
    const std::string path = named.empty() ? parts_.options.path : named.front()->path();
    if (!done && !named.empty() && metadata::is_plain_put_refusal(done.error())) {
      // The leader keeps plain inline bytes out of its log. It decides by the path, which a removed
      // file no longer has.
      CO_TRY(found, co_await inspect(named.front()));
      const bool needs_key = !found.layout.key_name.empty();
      co_return metadata::InodeChanged{
          .obstacle = needs_key ? Obstacle::kNeedsKey : Obstacle::kNeedsBlocks,
          .layout = found.layout};
    }
    const int of_target = done || !parts_.user ? 0 : errno_of_target(operation, done.error());
    if (!done && of_target == 0 && !may_be_stale(done.error()))
      co_return failure(path, done.error());
    const Obstacle obstacle = done ? done->obstacle : Obstacle::kStale;
    if (obstacle == Obstacle::kStale) {
      CO_TRY_VOID(co_await refresh_any_inode_path(named));
      if (!done && make() == operation)
        co_return of_target != 0 ? refuse(of_target) : failure(path, done.error());
    } else if (obstacle == Obstacle::kNotEnabled) {
      const auto enabled = co_await parts_.puts.session.execute(metadata::EnableMounts{});
      if (!enabled) co_return failure(path, enabled.error());
    } else if (obstacle == Obstacle::kAppending) {
      CO_TRY_VOID(co_await seal_appends(named, operation));
    } else if (obstacle == Obstacle::kNone || is_for_caller(obstacle)) {
      co_return *std::move(done);
    } else {
      if (!done->detail.empty())
        parts_.env.log().info("{}: {}", metadata::shown(path), done->detail);
      co_return refuse(obstacle);
    }
  }
  co_return refuse(EBUSY);
}

Task<MountResult<metadata::UploadStarted>> ClusterCalls::start_upload(InodePointer inode) {
  for (int attempt = 0; attempt < kPathAttemptsMax; ++attempt) {
    const metadata::InodeName name = inode->full_name();
    const auto started = co_await parts_.puts.session.execute_for<metadata::UploadStarted>(
        metadata::StartUpload{.for_file = name});
    if (started) co_return started->value;
    if (may_be_stale(started.error())) CO_TRY_VOID(co_await refresh_any_inode_path({inode}));
    if (inode->full_name() == name) co_return failure(inode->path(), started.error());
  }
  co_return refuse(Obstacle::kStale);
}

Task<MountResult<bool>> ClusterCalls::was_applied(nodes::SentRequest request) {
  ++parts_.counts.entries;
  const auto stored = co_await parts_.puts.session.settle(request);
  if (!stored) co_return refuse(stored.error());
  const auto* done = *stored ? std::get_if<metadata::InodeChanged>(&**stored) : nullptr;
  co_return done != nullptr && done->obstacle == Obstacle::kNone;
}

Task<> ClusterCalls::fence_crashed_workers() {
  const auto requests = parts_.journal.inherited_requests();
  if (requests.empty()) co_return;
  co_await nursery(parts_.env, [&](Nursery& fences) {
    for (const auto& [slot, last] : requests) fences.spawn(fence_requests(slot, last));
    return fences.join();
  });
}

// A lost group must not keep the next worker from serving the files of the other groups.
Task<> ClusterCalls::fence_requests(uint32_t slot, nodes::SentRequest last) {
  ++parts_.counts.entries;
  nodes::Session session = parts_.puts.session.with_limit(parts_.options.timeout);
  if (const auto fenced = co_await session.fence(last))
    parts_.journal.remove_inherited_request(slot);
  else
    parts_.env.log().warning("calls that failed in the crash may still take effect: {}",
                             fenced.error().message);
}

void ClusterCalls::settle_caches_soon(const InodePointer& inode) {
  if ((inode->open || parts_.inodes.generation().is_inherited()) &&
      inode->outdatings() != inode->invalidated_changes)
    parts_.spawn(settle_caches(inode));
}

void ClusterCalls::settle_caches_soon(const metadata::Listing& page) {
  for (const metadata::ListEntry& listed : page.entries)
    if (const InodePointer inode = parts_.inodes.find(listed.attributes.id); inode && inode->open)
      settle_caches_soon(inode);
}

Task<> ClusterCalls::settle_caches(InodePointer inode) {
  const uint64_t seen = inode->outdatings();
  if (inode->invalidated_changes >= seen) co_return;
  ++parts_.counts.invalidations;
  const NodeNumber node = parts_.inodes.number_of(*inode);
  // The mount's uncommitted appends follow the bytes that others have added.
  const uint64_t length = inode->status ? WriteBack::shown_status(*inode).length : 0;
  const bool knows_end = !inode->has_unknown_end;
  co_await parts_.kernel.invalidate(node, 0);
  // Extend only after the invalidation, or the zeros past the old end would become file bytes.
  if (length > 0 && !inode->is_directory() && inode->status->type == metadata::FileType::kRegular)
    if (const uint64_t shown = WriteBack::shown_status(*inode).length; shown > 0)
      co_await parts_.kernel.extend(node, std::min(length, shown));
  if (knows_end && !inode->has_unknown_end) inode->stand_in_length = 0;
  inode->invalidated_changes = std::max(inode->invalidated_changes, seen);
}

}  // namespace dogfs::mount
