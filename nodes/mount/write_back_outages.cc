// WriteBack: carrying a batch through an outage or a crash of the worker, so that it is applied
// once.

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include "core/base/backoff.h"
#include "core/namespace/api/path.h"
#include "nodes/mount/write_back.h"

namespace dogfs::mount {
namespace {

bool lacks_batch(const metadata::InodeStatus& now, const metadata::InodeStatus& before,
                 const WriteBatch& batch) {
  return now.changes == before.changes ||
         (!batch.bytes.empty() && now.contents == before.contents && now.length == before.length);
}

// The file's time of change is the batch's own, or a nanosecond later if the file had that time
// already. A copy is left out, since only its answer has the count of bytes.
bool ends_with_batch(const metadata::InodeStatus& now, const WriteBatch& batch) {
  const WallTime own = *batch.changed;
  return !batch.source && (now.changed == own || now.changed == WallTime{own.nanoseconds + 1});
}

}  // namespace

bool WriteBack::persists(const WriteBatch& batch) const {
  return !batch.is_awaited || parts_.options.hard;
}

Task<MountResult<metadata::InodeChanged>> WriteBack::commit_through_outages(InodePointer inode,
                                                                            BatchPointer batch,
                                                                            BatchPointer before) {
  for (Backoff backoff = ClusterCalls::kOutageBackoff;;) {
    const Instant begun = parts_.env.now();
    auto done = co_await store_and_send(inode, batch, before);
    if (done || !done.error().is_transient() || !persists(*batch)) co_return done;
    batch->waiting_since = std::min(batch->waiting_since, begun);
    if (co_await batch->settled.wait_for(with_jitter(backoff.next(), parts_.env.random())))
      co_return done;
  }
}

// For a batch whose session the cluster has forgotten. The file proves the outcome only if it lacks
// any such change, or if its last change is this batch. Otherwise a repetition could undo another
// client's write, so the batch fails with EIO. kUnavailable: it was not applied; send it again.
Task<MountResult<metadata::InodeChanged>> WriteBack::prove_outcome(InodePointer inode,
                                                                   BatchPointer batch,
                                                                   metadata::InodeStatus before) {
  // Use an empty write, not a query: its log entry also blocks late duplicates of earlier requests.
  const auto no_change = [&]() -> metadata::Operation {
    return metadata::WriteInode{.inode = inode->full_name(), .writer = inode->open->writer};
  };
  auto found = co_await calls_.change({inode}, no_change, true);
  for (Backoff backoff = ClusterCalls::kOutageBackoff; !found && found.error().is_transient();) {
    co_await parts_.env.sleep(backoff.next());
    found = co_await calls_.change({inode}, no_change, true);
  }
  if (!found) co_return found;
  if (!batch->changed || lacks_batch(found->status, before, *batch))
    co_return refuse(Code::kUnavailable);
  if (ends_with_batch(found->status, *batch)) co_return found;
  inode->open->places = nullptr;
  parts_.inodes.note_foreign_change(*inode);
  parts_.env.log().warning(
      "a change of {} may or may not be stored: the cluster has forgotten its session, and others "
      "have changed the file since; check the file",
      metadata::shown(inode->path()));
  co_return refuse(EIO);
}

Task<MountResult<>> WriteBack::learn_outcome(InheritedFile* file) {
  if (!file->sent) co_return MountResult<>();
  const auto applied = co_await calls_.was_applied(*file->sent);
  if (!applied && !applied.error().is(Code::kUnknown)) co_return refuse(applied.error());
  if (!applied) co_return MountResult<>();
  if (*applied)
    drop_applied_batch(*file);
  else
    parts_.journal.forget_sent(*file);
  co_return MountResult<>();
}

void WriteBack::drop_applied_batch(InheritedFile& file) {
  parts_.journal.remove(*file.batches.front());
  file.batches.erase(file.batches.begin());
  file.sent.reset();
}

Task<> WriteBack::take_over(InodePointer inode, InheritedFile* file) {
  if (!inode->open) claims_.open(inode).writer = file->writer;
  // This counts as a handle, so that the file stays open during the waits.
  const std::shared_ptr<OpenState> state = inode->open;
  ++state->handles;
  const auto resolved = co_await resolve_forgotten_batch(inode, file);
  --state->handles;
  if (!resolved) abandon(*file, "their outcome is unknown");
  if (file->is_fenced) abandon(*file, "their user had locks");
  for (const BatchPointer& batch : std::exchange(file->batches, {})) {
    if (!batch->changed && !batch->closes) {
      parts_.journal.remove(*batch);
      continue;
    }
    if (batch->appends) batch->append_end = shown_status(*inode).length + batch->bytes.end();
    budget_.take(batch->memory_bytes);
    state->batches.push_back(batch);
    seal(inode);
  }
  state->has_written = true;
  if (state->writing_handles == 0) close(inode);
  claims_.close_if_idle(inode);
}

Task<MountResult<>> WriteBack::resolve_forgotten_batch(InodePointer inode, InheritedFile* file) {
  if (!file->sent) co_return MountResult<>();
  const auto applied = co_await prove_outcome(inode, file->batches.front(), file->before);
  if (applied)
    drop_applied_batch(*file);
  else if (applied.error().is(Code::kUnavailable))
    parts_.journal.forget_sent(*file);
  else
    co_return refuse(EIO);
  co_return MountResult<>();
}

void WriteBack::abandon(InheritedFile& file, std::string_view cause) {
  if (std::ranges::any_of(file.batches, &WriteBatch::has_accepted_changes)) {
    ++parts_.counts.failed_commits;
    parts_.records.note_loss(file.node.file.file, EIO);
    parts_.env.log().warning("changes of {} are lost with the last worker, because {}",
                             metadata::shown(file.node.name.data()), cause);
  }
  for (const BatchPointer& batch : std::exchange(file.batches, {})) parts_.journal.remove(*batch);
  file.sent.reset();
}

}  // namespace dogfs::mount
