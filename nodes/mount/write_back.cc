// WriteBack: gathering changes into batches. write_back_commit.cc commits them.

#include "nodes/mount/write_back.h"

#include "nodes/mount/errors.h"

namespace dogfs::mount {
namespace {

constexpr size_t kBatchBytesMax = 32 * limits::kMiB;
constexpr size_t kBatchesPerFile = 3;
// So many pages of 4 KiB fit one record of a pack, also when they are encrypted.
constexpr size_t kRangesPerBatch = 240;
static_assert(kRangesPerBatch <= limits::kRangesPerWrite);
constexpr size_t kBytesPerWrite = 160;  // of memory, beside the bytes

template <class T>
void take_if_set(std::optional<T>& to, const std::optional<T>& from) {
  if (from) to = from;
}

}  // namespace

WriteBack::WriteBack(MountParts& parts, ClusterCalls& calls, Claims& claims, FileReads& reads,
                     size_t memory_bytes)
    : parts_(parts),
      calls_(calls),
      claims_(claims),
      reads_(reads),
      payloads_(parts, calls),
      budget_(parts.env, memory_bytes),
      batch_bytes_(std::min(kBatchBytesMax, memory_bytes / (kBatchesPerFile + 1))) {}

metadata::InodeStatus WriteBack::shown_status(const Inode& inode) {
  metadata::InodeStatus out = *inode.status;
  if (inode.unsent_time) out.modified = out.changed = std::max(out.changed, *inode.unsent_time);
  if (!inode.open) return out;
  uint64_t dirty_bytes = 0;
  for (const BatchPointer& batch : inode.open->batches) {
    if (batch->is_awaited) continue;
    const metadata::AttributeChange& change = batch->attributes;
    out.length = std::max(out.length, batch->appends ? batch->append_end : batch->bytes.end());
    dirty_bytes += batch->memory_bytes;
    out.owner = change.owner.value_or(out.owner);
    out.group = change.group.value_or(out.group);
    if (change.mode) out.mode = *change.mode;
    out.accessed = change.accessed.value_or(out.accessed);
    out.modified = change.modified.value_or(out.modified);
    out.changed = batch->changed.value_or(out.changed);
  }
  out.data_bytes = std::min(out.length, out.data_bytes + dirty_bytes);
  return out;
}

// The entry decides. This only lets write(2) fail instead of a later call.
Task<Outcome<>> WriteBack::check_quota(InodePointer inode, uint64_t length) {
  const std::shared_ptr<OpenState> state = inode->open;
  if (!inode->layout || !inode->layout->has_quota || length <= inode->status->length)
    co_return Outcome<>();
  const Instant asked = parts_.env.now();
  if (length <= state->length_allowed && asked - state->quota_asked < parts_.options.cache_for)
    co_return Outcome<>();
  CO_TRY(found, co_await calls_.inspect(inode, {.room = true}));
  state->quota_asked = asked;
  state->length_allowed = limits::kFileBytesMax;
  if (found.bytes && found.bytes->left < limits::kFileBytesMax)
    state->length_allowed = found.status.length + found.bytes->left;
  if (length > state->length_allowed) co_return refuse(EDQUOT);
  co_return Outcome<>();
}

Task<Outcome<>> WriteBack::write(InodePointer inode, std::optional<uint64_t> offset, Buffer bytes) {
  const std::shared_ptr<OpenState> state = inode->open;
  const uint64_t begin = offset ? *offset : shown_status(*inode).length;
  if (begin > limits::kFileBytesMax - bytes.size()) co_return refuse(EFBIG);
  CO_TRY_VOID(co_await check_quota(inode, begin + bytes.size()));
  const size_t memory = bytes.size() + kBytesPerWrite;
  const uint64_t failures = state->failures;
  for (;;) {
    const auto& batches = state->batches;
    if (!batches.empty() && !batches.back()->bytes.empty() && batches.back()->appends != !offset)
      seal(inode);
    if (batches.size() >= kBatchesPerFile && batches.back()->is_sealed) {
      const BatchPointer oldest = batches.front();
      co_await oldest->settled.wait();
    } else if (!budget_.has_room(memory)) {
      for (const auto& [id, other] : claims_.open_files()) seal(other);
      co_await budget_.wait();
    } else {
      break;
    }
    if (state->failures != failures) co_return refuse(state->last_error);
  }

  const uint64_t length = shown_status(*inode).length;
  Batch& batch = open_batch(inode);
  budget_.take(memory);
  batch.memory_bytes += memory;
  batch.appends = !offset;
  if (batch.appends) batch.append_end = length + bytes.size();
  batch.bytes.write(offset.value_or(batch.bytes.end()), std::move(bytes));
  batch.attributes.modified = batch.changed = parts_.env.wall_now();
  state->has_written = true;
  if (batch.memory_bytes >= batch_bytes_ || batch.bytes.range_count() >= kRangesPerBatch)
    seal(inode);
  co_return Outcome<>();
}

void WriteBack::defer(const InodePointer& inode, const metadata::AttributeChange& change) {
  Batch& batch = open_batch(inode);
  take_if_set(batch.attributes.owner, change.owner);
  take_if_set(batch.attributes.group, change.group);
  take_if_set(batch.attributes.mode, change.mode);
  take_if_set(batch.attributes.accessed, change.accessed);
  take_if_set(batch.attributes.modified, change.modified);
  batch.changed = parts_.env.wall_now();
}

Task<Outcome<uint64_t>> WriteBack::commit_now(InodePointer inode, Immediate change) {
  OpenState& state = claims_.open(inode);
  seal(inode);
  const auto batch = std::make_shared<Batch>(parts_.env);
  batch->reshape = std::move(change.reshape);
  batch->source = std::move(change.source);
  batch->attributes = std::move(change.attributes);
  batch->changed = parts_.env.wall_now();
  batch->is_awaited = true;
  batch->closes = state.writing_handles == 0;
  if (batch->reshape) state.has_written = true;
  state.batches.push_back(batch);
  seal(inode);
  co_await batch->settled.wait();
  if (batch->error != 0) co_return refuse(batch->error);
  co_return batch->copied;
}

Task<> WriteBack::drain(InodePointer inode, bool closes) {
  const std::shared_ptr<OpenState> state = inode->open;
  while (state) {
    const bool has_open_batch = !state->batches.empty() && !state->batches.back()->is_sealed;
    const bool is_unfinished = state->batches.empty() && inode->status->awaits_close;
    if (closes && state->has_written && (has_open_batch || is_unfinished)) {
      open_batch(inode).closes = true;
      state->has_written = false;
    }
    seal(inode);
    if (state->batches.empty()) break;
    const BatchPointer last = state->batches.back();
    co_await last->settled.wait();
    // Only a batch that was sealed before may have left a version unfinished.
    if (!closes || last->closes || last->error != 0 || !state->has_written) break;
  }
}

Batch& WriteBack::open_batch(const InodePointer& inode) {
  auto& batches = inode->open->batches;
  if (batches.empty() || batches.back()->is_sealed) {
    batches.push_back(std::make_shared<Batch>(parts_.env));
    parts_.spawn(seal_later(inode, batches.back()));
  }
  return *batches.back();
}

Task<> WriteBack::seal_later(InodePointer inode, BatchPointer batch) {
  if (!co_await batch->settled.wait_for(parts_.options.commit_after) && !batch->is_sealed)
    seal(inode);
}

void WriteBack::seal(const InodePointer& inode) {
  OpenState& state = *inode->open;
  if (state.batches.empty() || state.batches.back()->is_sealed) return;
  const BatchPointer batch = state.batches.back();
  batch->is_sealed = true;
  parts_.spawn(commit(inode, batch, std::exchange(state.last_sealed, batch)));
}

}  // namespace dogfs::mount
