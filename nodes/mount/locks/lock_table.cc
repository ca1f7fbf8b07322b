#include "nodes/mount/locks/lock_table.h"

#include <algorithm>

#include "core/namespace/api/posix/lock_ranges.h"

namespace dogfs::mount {

LockTable::LockTable(Handover& handover) : handover_(handover) {
  handover.locks.for_each([this](uint32_t slot, LockRecord record) {
    if (record.span.claim) inherited_claims_.insert({record.file.home, record.span.claim});
    const HolderPointer holder = holders_[key_of(record)] =
        std::make_shared<LockHolder>(record, slot);
    record.span.claim = {};
    holder->believed = metadata::with_lock({}, record.span);
    lose(holder);
  });
}

HolderPointer LockTable::find(InodeId file, const metadata::FileLock& lock) const {
  const auto found = holders_.find({file, lock.owner, lock.whole});
  return found == holders_.end() ? nullptr : found->second;
}

HolderPointer LockTable::find_or_add(const LockRecord& record, Instant now) {
  if (HolderPointer known = find(record.file.file, record.span)) {
    known->record.handle = record.handle;
    known->record.users = record.users;
    return known;
  }
  const auto slot = handover_.locks.add(record);
  if (!slot) return nullptr;
  return holders_[key_of(record)] = std::make_shared<LockHolder>(record, *slot, now);
}

std::vector<HolderPointer> LockTable::holders_of(InodeId file) const {
  std::vector<HolderPointer> out;
  for (auto at = holders_.lower_bound({file, 0, false});
       at != holders_.end() && at->second->record.file.file == file; ++at)
    out.push_back(at->second);
  return out;
}

std::set<InodeId> LockTable::locked_files(const UserIds& users) const {
  std::set<InodeId> out;
  for (const auto& [key, holder] : holders_)
    if (!holder->granted.empty() && holder->is_of(users)) out.insert(holder->record.file.file);
  return out;
}

void LockTable::save(const HolderPointer& holder) {
  using metadata::FileLock;
  FileLock& span = holder->record.span;
  if (find(holder->record.file.file, span) != holder) return;
  if (holder->believed.empty()) {
    span.type = metadata::LockType::kUnlocked;
    holder->is_lost = false;
    fenced_.erase(key_of(holder->record));
  } else {
    span.type = metadata::LockType::kShared;
    span.first = std::ranges::min(holder->believed, {}, &FileLock::first).first;
    span.last = std::ranges::max(holder->believed, {}, &FileLock::last).last;
  }
  handover_.locks.set(holder->slot, holder->record);
  if (!holder->believed.empty() || !holder->granted.empty() || holder->requests > 0) return;
  handover_.locks.remove(holder->slot);
  holders_.erase(key_of(holder->record));
}

void LockTable::record_lock_as_held(const HolderPointer& holder, const metadata::FileLock& lock) {
  holder->believed = metadata::with_lock(holder->believed, lock);
  save(holder);
}

void LockTable::lose(const HolderPointer& holder) {
  holder->granted.clear();
  holder->is_lost = true;
  fenced_[key_of(holder->record)] = holder->users();
  for (const uint32_t user : holder->users()) ++losses_[user];
  save(holder);
}

bool LockTable::is_fenced(uint32_t user) const {
  const auto stops = [user](const auto& lost) { return lost.second.contains(user); };
  return handover_.is_evicted || std::ranges::any_of(fenced_, stops);
}

uint64_t LockTable::losses(const UserIds& users) const {
  uint64_t sum = 0;
  for (const uint32_t user : users)
    if (const auto found = losses_.find(user); found != losses_.end()) sum += found->second;
  return sum;
}

}  // namespace dogfs::mount
