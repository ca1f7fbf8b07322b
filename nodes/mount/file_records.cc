#include "nodes/mount/file_records.h"

#include <algorithm>
#include <cerrno>
#include <utility>

namespace dogfs::mount {

// After a crash, revokes all handles of users who had locks, since a lock may guard any file.
FileRecords::FileRecords(Handover& handover) : handover_(handover) {
  handover.losses.for_each(
      [this](uint32_t slot, const LossRecord& record) { losses_[record.file] = slot; });
  std::set<uint32_t> lock_users;
  handover.handles.for_each(
      [&](uint32_t slot, const HandleRecord& record) { handles_[record.handle] = {record, slot}; });
  handover.locks.for_each([&](uint32_t, const LockRecord& record) {
    if (record.span.type != metadata::LockType::kUnlocked)
      lock_users.insert(record.users.begin(), record.users.end());
  });
  for (auto& [number, handle] : handles_)
    if (std::exchange(handle.record.is_gathering, false)) note_loss(handle.record.file.file, EIO);
  for (auto& [number, handle] : handles_) {
    HandleRecord& record = handle.record;
    count_mapper(record, 1);
    if (lock_users.contains(record.uid)) record.is_revoked = true;
    if (!record.is_revoked) inherited_[record.file.file].insert(number);
    save(handle);
  }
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
  handles_[record.handle] = {record, std::nullopt};
}

void FileRecords::hand_over(HandleNumber handle, const metadata::Opening& opening) {
  Handle& given = handles_.at(handle);
  const auto slot = given.slot = handover_.handles.add(given.record);
  if (!slot) return;
  TicketRecord& kept = handover_.tickets.at(*slot) = {};
  if (opening.ticket.size() != kept.ticket.size() || opening.path.size() >= kept.path.size())
    return;
  std::ranges::copy(opening.ticket, kept.ticket.begin());
  std::ranges::copy(opening.path, kept.path.begin());
}

metadata::Opening FileRecords::ticket_of(HandleNumber handle) const {
  const auto slot = handles_.at(handle).slot;
  if (!slot || handover_.tickets.at(*slot).path.front() == '\0') return {};
  const TicketRecord& kept = handover_.tickets.at(*slot);
  return {kept.path.data(), {kept.ticket.begin(), kept.ticket.end()}};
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

void FileRecords::revoke(HandleNumber handle) {
  const auto found = handles_.find(handle);
  if (found == handles_.end()) return;
  found->second.record.is_revoked = true;
  save(found->second);
}

void FileRecords::revoke_inherited() {
  for (const auto& [file, handles] : std::exchange(inherited_, {}))
    for (const HandleNumber handle : handles) revoke(handle);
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

int FileRecords::loss_of(InodeId file) const {
  const auto found = losses_.find(file);
  return found == losses_.end() ? 0 : handover_.losses.get(found->second).error;
}

void FileRecords::mark_unsynced(HandleNumber handle, bool is_unsynced) {
  const auto found = handles_.find(handle);
  if (found != handles_.end() &&
      std::exchange(found->second.record.is_unsynced, is_unsynced) != is_unsynced)
    save(found->second);
}

void FileRecords::mark_gathering(HandleNumber handle, bool is_gathering) {
  const auto found = handles_.find(handle);
  if (found == handles_.end()) return;
  found->second.record.is_gathering = is_gathering;
  found->second.record.is_unsynced |= is_gathering;
  save(found->second);
}

void FileRecords::forget_loss(InodeId file) {
  if (const auto loss = losses_.extract(file)) handover_.losses.remove(loss.mapped());
}

void FileRecords::note_loss(InodeId file, int error) {
  if (const auto known = losses_.find(file); known != losses_.end())
    handover_.losses.set(known->second, {file, error});
  else if (const auto slot = handover_.losses.add({file, error}))
    losses_[file] = *slot;
  for (auto& [number, handle] : handles_) {
    if (handle.record.file.file != file) continue;
    handle.record.error = error;
    handle.has_failed_write = false;
    save(handle);
  }
}

// A failed write is enough for an appender: a log is never synced, and has no outdated bytes.
bool FileRecords::Handle::is_unaware_writer() const {
  return record.error != 0 && record.mode.writes && !(record.mode.appends && has_failed_write);
}

bool FileRecords::hides_loss(InodeId file) const {
  return losses_.contains(file) && std::ranges::any_of(handles_, [file](const auto& handle) {
           return handle.second.record.file.file == file && handle.second.record.is_unsynced &&
                  handle.second.is_unaware_writer();
         });
}

bool FileRecords::hides_loss_from(HandleNumber handle) const {
  const auto found = handles_.find(handle);
  if (found == handles_.end() || !found->second.record.mode.reads) return false;
  return found->second.is_unaware_writer() || hides_loss(found->second.record.file.file);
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
  const int error = record.error != 0 ? record.error : loss_of(record.file.file);
  record.error = 0;
  save(found->second);
  forget_loss(record.file.file);
  return error;
}

}  // namespace dogfs::mount
