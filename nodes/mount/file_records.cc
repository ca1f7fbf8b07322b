#include "nodes/mount/file_records.h"

#include <cerrno>
#include <utility>

#include "core/base/mutation.h"

namespace dogfs::mount {

// After a crash, revokes all handles of users who had locks, since a lock may guard any file.
FileRecords::FileRecords(Handover& handover) : handover_(handover) {
  handover.unsynced.for_each(
      [this](uint32_t slot, const UnsyncedRecord& record) { unsynced_[record.file] = slot; });
  std::set<uint32_t> lock_users;
  handover.handles.for_each(
      [&](uint32_t slot, const HandleRecord& record) { handles_[record.handle] = {record, slot}; });
  handover.locks.for_each([&](uint32_t, const LockRecord& record) {
    if (record.span.type != metadata::LockType::kUnlocked)
      lock_users.insert(record.users.begin(), record.users.end());
  });
  for (auto& [number, handle] : handles_)
    if (std::exchange(handle.record.is_gathering, false)) mark_dirty(handle.record.file.file);
  for (auto& [number, handle] : handles_) {
    HandleRecord& record = handle.record;
    count_mapper(record, 1);
    if (unsynced(record.file.file).is_dirty) record.error = EIO;
    if (lock_users.contains(record.uid)) record.is_revoked = true;
    if (!record.is_revoked) inherited_[record.file.file].insert(number);
    save(handle);
  }
  for (const auto& [file, slot] : unsynced_)
    if (unsynced(file).is_dirty) save(UnsyncedRecord{.file = file, .error = EIO});
}

void FileRecords::save(const Handle& handle) {
  if (handle.slot) handover_.handles.set(*handle.slot, handle.record);
}

void FileRecords::count_mapper(const HandleRecord& record, int change) {
  if (!record.mode.reads || !record.mode.writes) return;
  const std::pair key(record.file.file, record.uid);
  mappers_[key] += change;
  if (mappers_[key] == 0) mappers_.erase(key);
}

std::set<uint32_t> FileRecords::mappers_of(InodeId file) const {
  std::set<uint32_t> users;
  for (auto at = mappers_.lower_bound({file, 0}); at != mappers_.end() && at->first.first == file;
       ++at)
    users.insert(at->first.second);
  return users;
}

std::set<InodeId> FileRecords::mappable_by(const std::set<uint32_t>& users) const {
  std::set<InodeId> files;
  for (const auto& [mapper, handles] : mappers_)
    if (users.contains(mapper.second)) files.insert(mapper.first);
  return files;
}

void FileRecords::add(const HandleRecord& record) {
  count_mapper(record, 1);
  handles_[record.handle] = {record, handover_.handles.add(record)};
}

void FileRecords::remove(HandleNumber handle) {
  const auto removed = handles_.extract(handle);
  if (!removed) return;
  count_mapper(removed.mapped().record, -1);
  if (const auto slot = removed.mapped().slot) handover_.handles.remove(*slot);
  const auto file = inherited_.find(removed.mapped().record.file.file);
  if (file == inherited_.end()) return;
  file->second.erase(handle);
  if (file->second.empty()) inherited_.erase(file);
}

InodeId FileRecords::file_of(HandleNumber handle) const {
  const auto found = handles_.find(handle);
  return found == handles_.end() ? InodeId() : found->second.record.file.file;
}

std::vector<HandleRecord> FileRecords::inherited(InodeId file) const {
  std::vector<HandleRecord> records;
  if (const auto found = inherited_.find(file); found != inherited_.end())
    for (const HandleNumber handle : found->second) records.push_back(handles_.at(handle).record);
  return records;
}

UnsyncedRecord FileRecords::unsynced(InodeId file) const {
  const auto found = unsynced_.find(file);
  return found == unsynced_.end() ? UnsyncedRecord{file} : handover_.unsynced.get(found->second);
}

void FileRecords::save(const UnsyncedRecord& record) {
  const auto found = unsynced_.find(record.file);
  if (!record.is_dirty && record.error == 0) {
    if (found != unsynced_.end()) handover_.unsynced.remove(unsynced_.extract(found).mapped());
  } else if (found != unsynced_.end()) {
    handover_.unsynced.set(found->second, record);
  } else if (const auto slot = handover_.unsynced.add(record)) {
    unsynced_[record.file] = *slot;
  }
}

bool FileRecords::can_mark(InodeId file) const {
  return !handover_.unsynced.is_full() || unsynced_.contains(file);
}

void FileRecords::mark_dirty(InodeId file) {
  save(UnsyncedRecord{file, true, unsynced(file).error});
}

void FileRecords::mark_clean(InodeId file) {
  save(UnsyncedRecord{file, false, unsynced(file).error});
}

void FileRecords::mark_gathering(HandleNumber handle, bool is_gathering) {
  const auto found = handles_.find(handle);
  if (found == handles_.end()) return;
  found->second.record.is_gathering = is_gathering;
  save(found->second);
}

void FileRecords::forget_loss(InodeId file) {
  save(UnsyncedRecord{file, unsynced(file).is_dirty, 0});
}

void FileRecords::note_loss(InodeId file, int error) {
  save(UnsyncedRecord{file, unsynced(file).is_dirty, error});
  for (auto& [number, handle] : handles_) {
    if (handle.record.file.file != file) continue;
    handle.record.error = error;
    handle.has_failed_write = false;
    save(handle);
  }
}

int FileRecords::report_to_write(HandleNumber handle) {
  const auto found = handles_.find(handle);
  if (found == handles_.end() || found->second.record.error == 0) return 0;
  return std::exchange(found->second.has_failed_write, true) ? 0 : found->second.record.error;
}

// Does not clear the error, since this may be the close of a duplicate or in a child process.
int FileRecords::report_to_close(HandleNumber handle) const {
  const auto found = handles_.find(handle);
  return found == handles_.end() ? 0 : found->second.record.error;
}

int FileRecords::report_to_sync(HandleNumber handle) {
  const auto found = handles_.find(handle);
  if (found == handles_.end()) return 0;
  HandleRecord& record = found->second.record;
  const int error =
      record.error != 0 || MUTANT("M3500", "only open descriptors are told of a lost write")
          ? record.error
          : unsynced(record.file.file).error;
  record.error = 0;
  save(found->second);
  forget_loss(record.file.file);
  return error;
}

}  // namespace dogfs::mount
