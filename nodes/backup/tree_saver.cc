#include "nodes/backup/tree_saver.h"

#include <algorithm>
#include <deque>

#include "core/base/digest.h"
#include "core/base/outcome.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/path.h"
#include "nodes/client/procedures/deep_directories.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/restoring/live_entries.h"

namespace dogfs::backup {
namespace {

constexpr size_t kRecordsPerBatch = 1024;
// The average number of directory records in a blob. Hashes of names choose the boundaries, so a
// changed entry changes only one small blob.
constexpr uint64_t kRecordsPerBlob = 8;
constexpr size_t kRecordBlobBytes = 64 * limits::kKiB;

// Returns the entry's record in the previous backup, or an empty record. Damage to that backup is
// no error: this run just reads more files.
Task<Result<Record>> previous_record(SavedEntries& saved, metadata::ImageFound entry) {
  for (;;) {
    const auto next = co_await saved.peek();
    if (!next && is_damage(next.error())) continue;
    if (!next) co_return fail(next.error());
    if (*next == nullptr || rank_of(**next) > rank_of(entry)) co_return Record();
    Record record = saved.take();
    if (rank_of(record) == rank_of(entry) && record.image.is_directory == entry.image.is_directory)
      co_return record;
  }
}

Result<void> check_savable(const std::string& path, const metadata::ImageFound& entry) {
  if (procedures::exceeds_path_limits(path)) {
    if (entry.file.file && !entry.partial) return {};
    return fail(Code::kUnsupported,
                "the path is too long for these metadata servers; upgrade them, or move a "
                "directory of the path up");
  }
  TRY(names, metadata::parse_path(path));
  if (names.size() != 2 || names[1] != metadata::kOldVersions) return {};
  return fail(Code::kUnavailable, "the bucket's versions are still being upgraded");
}

}  // namespace

struct TreeSaver::Directory {
  std::string path;
  procedures::LiveEntries live;
  SavedEntries previous;
  std::deque<Record> batch;  // a record without a name stands for an entry that failed
  std::string other_store;   // the last directory that look_for_own_store() has ruled out
};

Task<Result<void>> TreeSaver::save_root_and_parents() {
  CO_TRY(root, co_await procedures::live_entry(files_.client, manifest_.path));
  CO_TRY(inherited, co_await files_.client.attributes(manifest_.path));
  manifest_.root.image = std::move(root.image);
  if (!inherited.encryption_key.empty())
    manifest_.root.image.layout.encryption_key = inherited.encryption_key;
  manifest_.parents.clear();
  for (std::string path = manifest_.path; path != "/";) {
    path = procedures::parent_path(path);
    CO_TRY(parent, co_await procedures::live_entry(files_.client, path));
    manifest_.parents.push_back(std::move(parent.image));
  }
  std::ranges::reverse(manifest_.parents);
  co_return Result<void>();
}

// Checks whether `directory` is the store that this backup writes to, by looking for this run's
// lock object in it. A copy of the store lacks that lock, and is saved like other files.
Task<Result<void>> TreeSaver::look_for_own_store(std::string directory) {
  const std::string lock = procedures::path_below(directory, lock_name_);
  if (procedures::exceeds_path_limits(lock)) co_return Result<void>();
  const auto found = co_await procedures::live_entry(files_.client, lock);
  if (!found && !found.error().is(Code::kNotFound)) co_return fail(found.error());
  if (found) manifest_.store_path = std::move(directory);
  co_return Result<void>();
}

Task<Result<bool>> TreeSaver::is_in_own_store(Directory& directory, std::string path) {
  const std::string store = store_directory_of(path);
  if (store.empty() || store == directory.other_store) co_return false;
  if (manifest_.store_path.empty())
    CO_TRY_VOID(co_await pool_.with_retries([&] { return look_for_own_store(store); }));
  if (store != manifest_.store_path) directory.other_store = store;
  co_return store == manifest_.store_path;
}

Task<Result<void>> TreeSaver::save(std::vector<BlobId> previous) {
  CO_TRY_VOID(co_await pool_.with_retries([this] { return save_root_and_parents(); }));
  co_await save_directory(manifest_.path, {}, std::move(previous), manifest_.root);
  manifest_.unreadable = pool_.failures();
  co_return pool_.state();
}

void TreeSaver::leave_out(const std::string& path, const Error& error, Record& record) {
  pool_.note_failure(path, error);
  record.name.clear();
}

Task<> TreeSaver::save_directory(std::string path, InodeId id, std::vector<BlobId> previous,
                                 Record& record) {
  Directory directory{
      path,
      {files_.client, pool_.retry(), path, procedures::LiveEntries::From::kStart, id},
      {repository_, std::move(previous)},
      {},
      {}};
  if (const auto saved = co_await save_entries(directory, record); !saved)
    pool_.stop(saved.error());
}

Task<Result<void>> TreeSaver::save_entries(Directory& directory, Record& record) {
  std::vector<std::string> blobs(1);  // the last blob is still being filled
  const auto start = [&](Nursery& children) { return start_batch(children, directory); };
  for (bool more = true; more;) {
    directory.batch.clear();
    CO_TRY_VOID(co_await pool_.run_with_jobs(start));
    more = directory.batch.size() == kRecordsPerBatch;
    for (const Record& entry : directory.batch) {
      if (entry.name.empty()) continue;
      manifest_.files += entry.image.is_directory ? 0 : 1;
      manifest_.bytes += entry.image.length;
      blobs.back() += encode_record(entry);
      if (blobs.back().size() >= kRecordBlobBytes ||
          Digest().add(entry.name).add(entry.sequence).value() % kRecordsPerBlob == 0)
        blobs.emplace_back();
    }
    std::string open = more ? std::exchange(blobs.back(), {}) : "";
    for (std::string& blob : blobs) {
      if (blob.empty()) continue;
      CO_TRY(id, co_await files_.packs.add(BlobKind::kRecords, Buffer::take(std::move(blob))));
      record.blobs.push_back(id);
    }
    blobs = {std::move(open)};
  }
  co_return Result<void>();
}

bool TreeSaver::can_reuse(const Record& previous, const metadata::ImageFound& file) {
  const auto is_stored = [this](const BlobId& id) {
    return repository_.index().find(id).has_value();
  };
  return previous.has_bytes_of(file) && std::ranges::all_of(previous.blobs, is_stored);
}

Task<Result<void>> TreeSaver::start_batch(Nursery& children, Directory& directory) {
  while (directory.batch.size() < kRecordsPerBatch && pool_.state()) {
    CO_TRY(next, co_await directory.live.peek());
    if (next == nullptr) break;
    metadata::ImageFound entry = directory.live.take();
    const std::string path = procedures::path_below(directory.path, entry.name);
    if (stays_with_cluster(path)) continue;
    if (!entry.image.is_directory) {
      CO_TRY(is_own_object, co_await is_in_own_store(directory, path));
      if (is_own_object) continue;
    }
    CO_TRY(previous, co_await previous_record(directory.previous, entry));
    directory.batch.push_back({entry.name, entry.sequence, entry.dormant, entry.image,
                               entry.contents, entry.more_names > 0 ? entry.file.file.value : 0});
    Record& record = directory.batch.back();
    if (const auto savable = check_savable(path, entry); !savable) {
      leave_out(path, savable.error(), record);
    } else if (entry.image.is_directory) {
      co_await pool_.start_directory(
          children, save_directory(path, entry.file.file, std::move(previous.blobs), record));
    } else if (can_reuse(previous, entry)) {
      record.blobs = std::move(previous.blobs);
      record.image.holes = std::move(previous.image.holes);
      files_.observer.advances(entry.image.length);
    } else if (const uint64_t bytes = entry.image.data_bytes(); bytes > 0) {
      co_await pool_.start_file(children, bytes, save_file(path, std::move(entry), record));
    }
  }
  co_return Result<void>();
}

Task<> TreeSaver::save_file(std::string path, metadata::ImageFound file, Record& record) {
  auto saved = co_await files_.save(file, record);
  if (!saved && files_.packs.state() && is_transient(saved.error()))
    saved = co_await pool_.with_retries([&] { return files_.save(file, record); });
  if (!files_.packs.state()) pool_.stop(files_.packs.state().error());
  if (!saved && saved.error().is(ErrorReason::kNoSnapshot)) pool_.stop(saved.error());
  if (!saved) leave_out(path, saved.error(), record);
}

}  // namespace dogfs::backup
