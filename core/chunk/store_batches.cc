// Store: where its files are stored, how a start finds them, and how they move into batches
// (README.md).
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/chunk/shard_batch.h"
#include "core/chunk/store.h"
#include "core/env/nursery.h"
#include "core/env/shortage.h"

namespace dogfs::chunk {
namespace {

// Startup reads each unbatched shard and each batch index, so batches grow with the store's size.
constexpr size_t kStoredPerWaitingShard = 512;
// Smaller batches are merged as soon as they fill a whole batch together.
constexpr size_t kLargeBatchShards = kBatchShardsMax / 2;
constexpr size_t kBatchRenamesAtOnce = 4;
constexpr size_t kEntriesComparedAtOnce = 20'000;

Result<void> ignore_not_found(Result<void> result) {
  return !result && result.error().is(Code::kNotFound) ? Result<void>() : std::move(result);
}

}  // namespace

std::string Store::directory_of(BatchNumber batch) const {
  return batch == kNoBatch ? directory_ : path(batch_name(batch));
}

std::string Store::path(BatchNumber batch, std::string_view file) const {
  return directory_of(batch).append("/").append(file);
}

std::vector<BatchNumber> Store::places_of(const ShardName& name) const {
  const auto known = shards_.find(name);
  if (known == shards_.end()) return {};
  std::vector<BatchNumber> places{known->second.batch};
  if (const auto targets = moving_.find(name); targets != moving_.end())
    places.insert(places.end(), targets->second.begin(), targets->second.end());
  return places;
}

size_t Store::batch_size() const {
  return std::clamp(shards_.size() / kStoredPerWaitingShard, batch_shards_min_, kBatchShardsMax);
}

void Store::enter(const ShardName& name, BatchNumber batch) {
  Entry& entry = shards_[name];
  entry.batch = batch;
  entry.seen = looks_;
  ++batches_.at(batch).shards;
  if (batch != kNoBatch) return;
  waiting_.insert(name);
  if (waiting_.size() >= batch_size()) batches_due_.set();
}

void Store::leave_places(const ShardName& name) {
  for (const BatchNumber number : places_of(name)) {
    Batch& batch = batches_.at(number);
    --batch.shards;
    const bool sparse = !batch.dissolved && batch.shards < batch_size() / 2;
    if (number != kNoBatch &&
        (sparse || batch.shards == 0 || batch.shards + 1 == kLargeBatchShards))
      batches_due_.set();
  }
  moving_.erase(name);
  waiting_.erase(name);
}

// --- Finding the files ---

// A copy of a live data directory may hold a shard twice. The most recent location wins.
Task<Result<void>> Store::recover() {
  CO_TRY(numbers, co_await recover_directory(kNoBatch));
  std::ranges::sort(numbers, std::ranges::greater());
  for (const BatchNumber number : numbers) {
    last_batch_ = std::max(last_batch_, number);
    batches_.try_emplace(number, env_, directory_of(number));
    CO_TRY_VOID(co_await recover_directory(number));
    if (batches_.at(number).shards == 0) continue;
    const auto read = co_await read_index(number);
    if (read) continue;
    env_.log().warning("{}: {}; it is rebuilt from the shards", directory_of(number), read.error());
    CO_TRY_VOID(co_await dissolve(number));
  }
  batches_due_.set();
  co_return Result<void>();
}

// Registers the directory's shards, and returns its batch subdirectories. Shard data is synced
// before its rename, but a crash may have left the rename unsynced, so the directory is synced.
Task<Result<std::vector<BatchNumber>>> Store::recover_directory(BatchNumber batch) {
  DirectorySync& names = batches_.at(batch).names;
  const auto before = names.mark();
  CO_TRY(files, co_await env_.disk().list(directory_of(batch)));
  const bool top = batch == kNoBatch;
  std::vector<BatchNumber> below;
  for (const DirectoryEntry& file : files) {
    if (const auto name = parse_file_name(file.name); name && !contains(*name)) {
      enter(*name, batch);
    } else if (const auto writer = parse_temporary_name(file.name); writer && top) {
      abandoned_.push_back(file.name);
      next_temporary_ = std::max(next_temporary_, *writer + 1);
    } else if (const auto number = parse_batch_name(file.name);
               number && top && file.is_directory) {
      below.push_back(*number);
    } else if (top || file.name != kBatchIndexFile) {
      foreign_ += name ? 0 : 1;
      env_.log().warning("{} is {}; left alone", path(batch, file.name),
                         name ? "a second file of its shard" : "no shard file");
    }
  }
  co_await discard_abandoned();
  CO_TRY_VOID(co_await names.sync(before));
  co_return below;
}

// Loads shard metadata from a batch's index, but only for shards whose files were found.
Task<Result<void>> Store::read_index(BatchNumber batch) {
  CO_TRY(file, co_await env_.disk().open(path(batch, kBatchIndexFile), OpenMode::kRead));
  CO_TRY(size, co_await file->size());
  CO_TRY(bytes, co_await file->read(0, std::min<uint64_t>(size, kBatchIndexBytesMax)));
  CO_TRY(indexed, decode_batch_index(bytes.view(), identity_.own(), batch));
  for (const ShardFacts& facts : indexed) {
    const auto known = shards_.find(facts.name);
    if (known != shards_.end() && known->second.batch == batch) known->second.facts = facts;
  }
  co_return Result<void>();
}

// Marks the listed shards as present, and returns the number of unrecognised files.
size_t Store::note_seen(BatchNumber batch, const std::vector<DirectoryEntry>& files) {
  size_t foreign = 0;
  for (const DirectoryEntry& file : files) {
    if (const auto name = parse_file_name(file.name)) {
      const auto known = shards_.find(*name);
      if (known != shards_.end() && known->second.batch == batch) known->second.seen = looks_;
    } else if (batch != kNoBatch) {
      foreign += file.name == kBatchIndexFile ? 0 : 1;
    } else if (!parse_temporary_name(file.name)) {
      foreign += file.is_directory && parse_batch_name(file.name) ? 0 : 1;
    }
  }
  return foreign;
}

// Rescans the directories, and drops cached data of missing shards. A race only costs a reread.
Task<Result<void>> Store::look_again() {
  const uint32_t look = ++looks_;
  size_t foreign = 0;
  for (auto next = batches_.begin(); next != batches_.end();) {
    const BatchNumber batch = next->first;
    const auto files = co_await env_.disk().list(directory_of(batch));
    if (files) foreign += note_seen(batch, *files);
    if (!files && (batch == kNoBatch || !files.error().is(Code::kNotFound)))
      co_return fail(files.error());
    next = batches_.upper_bound(batch);
  }
  foreign_ = foreign;
  size_t compared = 0;
  for (auto next = shards_.begin(); next != shards_.end();) {
    const ShardName name = next->first;
    if (next->second.seen < look) {
      next->second.facts.reset();
      open_shards_.drop(name);
    }
    ++next;
    if (++compared % kEntriesComparedAtOnce != 0) continue;
    co_await env_.sleep(1ms);
    next = shards_.upper_bound(name);
  }
  co_return Result<void>();
}

// --- Moving files into batches ---

Task<Result<bool>> Store::tend_batches(size_t shards_min) {
  batch_shards_min_ = shards_min;
  batches_due_.reset();
  size_t in_small_batches = 0;
  for (const auto& [number, batch] : batches_)
    if (number != kNoBatch && !batch.dissolved && batch.shards < kLargeBatchShards)
      in_small_batches += batch.shards;
  const size_t kept_from =
      in_small_batches >= kBatchShardsMax ? kLargeBatchShards : batch_size() / 2;
  Result<void> outcome;  // a batch that gives errors does not hold up the others
  for (auto next = batches_.upper_bound(kNoBatch); next != batches_.end();) {
    const auto& [number, batch] = *next++;
    const bool sparse = !batch.dissolved && batch.shards < kept_from;
    if (batch.shards > 0 && !sparse) continue;
    auto done = co_await (batch.shards == 0 ? remove_batch(number) : dissolve(number));
    if (!done) outcome = std::move(done);
  }
  if (waiting_.size() < batch_size())
    co_return outcome ? Result<bool>(false) : fail(outcome.error());
  batches_due_.set();
  CO_TRY_VOID(co_await fill_batch());
  co_return true;
}

Task<Result<void>> Store::dissolve(BatchNumber batch) {
  auto files = co_await env_.disk().list(directory_of(batch));
  if (!files && files.error().is(Code::kNotFound)) files.emplace();
  CO_TRY_VOID(files);
  for (const DirectoryEntry& file : *files)
    if (const auto name = parse_file_name(file.name); name && contains(*name))
      waiting_.insert(*name);
  batches_.at(batch).dissolved = true;
  co_return Result<void>();
}

// Removes an empty batch, after syncing its shards' departure. Unknown files keep its directory.
Task<Result<void>> Store::remove_batch(BatchNumber batch) {
  Disk& disk = env_.disk();
  CO_TRY_VOID(ignore_not_found(co_await disk.remove(path(batch, kBatchIndexFile))));
  CO_TRY_VOID(ignore_not_found(co_await disk.sync_directory(directory_of(batch))));
  const auto removed = ignore_not_found(co_await disk.remove(directory_of(batch)));
  if (!removed && !removed.error().is(Code::kExists)) co_return removed;
  batches_.erase(batch);
  co_return Result<void>();
}

Task<Result<void>> Store::fill_batch() {
  Chosen chosen;
  for (auto name = waiting_.begin(); name != waiting_.end() && chosen.size() < kBatchShardsMax;)
    chosen.emplace_back(*name++, 0);
  while (batches_.contains(++last_batch_)) {
  }
  const BatchNumber number = last_batch_;
  const auto before = directory_sync_.mark();
  CO_TRY_VOID(co_await env_.disk().make_directory(directory_of(number)));
  Batch& batch = batches_.try_emplace(number, env_, directory_of(number)).first->second;
  CO_TRY_VOID(co_await write_index(number, chosen));
  CO_TRY_VOID(co_await directory_sync_.sync(before));
  const auto before_moves = batch.names.mark();
  Result<void> moved;
  co_await nursery(env_, [&](Nursery& movers) {
    for (size_t i = 0; i < kBatchRenamesAtOnce; ++i)
      movers.spawn(move_chosen(number, chosen, moved));
    return movers.join();
  });
  CO_TRY_VOID(co_await batch.names.sync(before_moves));
  CO_TRY_VOID(co_await directory_sync_.sync(before));
  co_return moved;
}

// A shard whose footer is unreadable is left out of the index, but still joins the batch.
Task<Result<void>> Store::write_index(BatchNumber batch, Chosen& chosen) {
  std::vector<ShardFacts> indexed;
  for (auto& [name, writing] : chosen) {
    const auto known = shards_.find(name);
    if (known == shards_.end()) continue;
    writing = known->second.writing;
    const auto facts = co_await stat(name);
    if (facts) indexed.push_back(*facts);
    if (!facts && facts.error().is(Code::kUnavailable)) co_return fail(facts.error());
  }
  CO_TRY(file, co_await env_.disk().open(path(batch, kBatchIndexFile), OpenMode::kCreate));
  co_return co_await file->write_durably(
      0, Buffer::take(encode_batch_index(identity_.own(), batch, indexed)));
}

Task<> Store::move_chosen(BatchNumber batch, Chosen& chosen, Result<void>& outcome) {
  while (outcome && !chosen.empty()) {
    const auto [name, writing] = chosen.back();
    chosen.pop_back();
    while (busy_.contains(name)) co_await idle_.wait();
    if (unchanged(name, writing) == nullptr) continue;
    const Turn turn(*this, name);
    const auto moved = co_await move_file(name, batch);
    if (moved) continue;
    // A file that cannot be moved stays until the next start, and does not hold up the others.
    if (!is_shortage(moved.error())) waiting_.erase(name);
    if (!moved.error().is(Code::kNotFound)) outcome = moved;
  }
}

// The caller holds the shard's lock. After kIo or a cancellation the file may be in either batch.
Task<Result<void>> Store::move_file(ShardName name, BatchNumber to) {
  const std::vector<BatchNumber> places = places_of(name);
  moving_[name].push_back(to);
  ++batches_.at(to).shards;
  Result<void> moved;
  for (const BatchNumber from : places) {
    if (from == to) continue;
    moved = co_await env_.disk().rename(path(from, file_name(name)), path(to, file_name(name)));
    if (moved || !moved.error().is(Code::kNotFound)) break;
  }
  if (to == kNoBatch)
    moved = ignore_not_found(std::move(moved));  // the file is about to be replaced
  if (moved) {
    leave_places(name);
    enter(name, to);
  } else if (!moved.error().is(Code::kIo)) {
    moving_[name].pop_back();
    --batches_.at(to).shards;
  }
  co_return moved;
}

}  // namespace dogfs::chunk
