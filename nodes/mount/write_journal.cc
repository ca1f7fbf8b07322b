#include "nodes/mount/write_journal.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <utility>

#include "core/base/check.h"

namespace dogfs::mount {
namespace {

constexpr size_t kJournalPageBytes = sizeof(JournalPage::bytes);
// Writes leave this many pages to commits that have no accepted changes.
constexpr size_t kJournalReserve = 256;
// Room for the reserve, and for the largest write beyond the budget of dirty bytes.
constexpr size_t kJournalSpareBytes = 4 * limits::kMiB;

using JournaledName = std::optional<std::array<char, limits::kUserNameBytesMax + 1>>;

struct JournaledAttributes {
  JournaledName owner;
  JournaledName group;
  std::optional<uint16_t> mode;
  std::optional<WallTime> modified;
  std::optional<WallTime> accessed;
};

JournaledName journaled_name(const std::optional<std::string>& name) {
  JournaledName out;
  if (name) name->copy(out.emplace().data(), limits::kUserNameBytesMax);
  return out;
}

ByteView memory_of_record(const auto& record) {
  return {reinterpret_cast<const uint8_t*>(&record), sizeof record};
}

template <class Record>
Record record_at_front(const Buffer& bytes) {
  Record record;
  std::memcpy(static_cast<void*>(&record), bytes.slice(0, sizeof record).data(), sizeof record);
  return record;
}

// A process can be killed between any two stores, so the compiler must keep their order.
void order_journal_stores() { std::atomic_signal_fence(std::memory_order_seq_cst); }

}  // namespace

// A batch is a chain of pages that holds a Head, and then entries. Each volatile member changes by
// one store.
struct WriteJournal::Head {
  uint64_t number = 0;  // orders the batches of a file; 0 for a batch that began at its commit
  NodeRecord node;
  uint64_t writer = 0;
  volatile uint64_t length = 0;   // up to the end of the last whole entry
  volatile bool is_sent = false;  // the next four members are valid
  nodes::SentRequest request = {};
  volatile uint64_t changes_before = 0;
  volatile uint64_t contents_before = 0;
  volatile uint64_t length_before = 0;
  volatile bool closes = false;
  volatile bool is_fenced = false;
};

// Precedes `size` bytes: those of a write, JournaledAttributes, or none for a user.
struct WriteJournal::Entry {
  enum Kind : uint8_t { kUser, kWrite, kAppend, kAttributes };
  Kind kind = kUser;
  uint32_t size = 0;
  uint64_t value = 0;  // a uid or an offset
  WallTime time = {};
};

size_t WriteJournal::pages_for(const MountOptions& options) {
  return (options.memory_bytes / 4 + kJournalSpareBytes) / kJournalPageBytes;
}

WriteJournal::WriteJournal(Env& env, Handover& handover)
    : handover_(handover), pages_(handover.journal) {
  // A lock that was being released counts, too: its holder's writes had to precede the release.
  std::set<uint32_t> lockers;
  handover.locks.for_each([&lockers](uint32_t, const LockRecord& lock) {
    lockers.insert(lock.users.begin(), lock.users.end());
  });
  std::multimap<uint64_t, JournalPlace> places;
  handover.batches.for_each([&](uint32_t slot, uint32_t page) {
    places.emplace(head_at(page).number, JournalPlace{slot, {page}, head_at(page).length});
  });
  std::set<uint32_t> taken;
  for (auto& [number, place] : places) {
    Head& head = head_at(place.pages.front());
    const auto batch = std::make_shared<WriteBatch>(env);
    replay(read_entries(place), *batch);
    taken.insert(place.pages.begin(), place.pages.end());
    batch->in_journal = std::move(place);
    batch->closes = head.closes;
    if (handover.has_voided_locks ||
        std::ranges::find_first_of(batch->users, lockers) != batch->users.end())
      head.is_fenced = true;
    InheritedFile& file = inherited_[head.node.file.file];
    file.node = head.node;
    file.writer = head.writer;
    file.is_fenced = file.is_fenced || head.is_fenced;
    file.batches.push_back(batch);
    last_batch_ = number;
    if (!head.is_sent) continue;
    file.sent = head.request;
    file.before.changes = head.changes_before;
    file.before.contents = head.contents_before;
    file.before.length = head.length_before;
  }
  handover.has_voided_locks = false;
  handover.requests.for_each([this](uint32_t slot, const nodes::SentRequest& request) {
    inherited_requests_[slot] = request;
  });
  for (; !taken.empty(); ++used_)
    if (taken.erase(used_) == 0) free_.push_back(used_);
}

WriteJournal::Head& WriteJournal::head_at(uint32_t page) const {
  static_assert(sizeof(Head) + sizeof(JournaledAttributes) < kJournalPageBytes / 2);
  return *std::launder(reinterpret_cast<Head*>(pages_[page].bytes.data()));
}

// Also completes the list of the batch's pages.
Buffer WriteJournal::read_entries(JournalPlace& place) const {
  MutableBuffer all(place.length);
  for (size_t done = 0; done < place.length; done += kJournalPageBytes) {
    if (done > 0) place.pages.push_back(pages_[place.pages.back()].next);
    std::memcpy(all.data() + done, pages_[place.pages.back()].bytes.data(),
                std::min(kJournalPageBytes, place.length - done));
  }
  return std::move(all).freeze().suffix(sizeof(Head));
}

void WriteJournal::replay(Buffer entries, WriteBatch& batch) {
  batch.memory_bytes = entries.size();
  while (!entries.empty()) {
    const auto entry = record_at_front<Entry>(entries);
    Buffer bytes = entries.slice(sizeof entry, entry.size);
    entries = entries.suffix(sizeof entry + entry.size);
    if (entry.kind == Entry::kUser) {
      batch.users.insert(static_cast<uint32_t>(entry.value));
    } else if (entry.kind == Entry::kAttributes) {
      const auto kept = record_at_front<JournaledAttributes>(bytes);
      batch.attributes = {.mode = kept.mode, .modified = kept.modified, .accessed = kept.accessed};
      if (kept.owner) batch.attributes.owner = kept.owner->data();
      if (kept.group) batch.attributes.group = kept.group->data();
      batch.changed = entry.time;
    } else {
      batch.appends = entry.kind == Entry::kAppend;
      batch.bytes.write(entry.value, std::move(bytes));
      batch.attributes.modified = batch.changed = entry.time;
    }
  }
}

bool WriteJournal::has_room(size_t bytes) const {
  return pages_.empty() || (!handover_.batches.is_full() &&
                            free_pages() > kJournalReserve + bytes / kJournalPageBytes);
}

uint32_t WriteJournal::take_page() {
  CHECK(free_pages() > 0, "the journal's {} pages are all in use", pages_.size());
  if (free_.empty()) return used_++;
  const uint32_t page = free_.back();
  free_.pop_back();
  return page;
}

void WriteJournal::begin(const Inode& inode, WriteBatch& batch) {
  const uint32_t page = take_page();
  Head* head = new (pages_[page].bytes.data())
      Head{.number = batch.is_sealed ? 0 : ++last_batch_,
           .node = {inode.file, inode.parent ? inode.parent->file.file.value : 0},
           .writer = inode.open->writer,
           .length = sizeof(Head),
           .closes = batch.closes && !batch.is_awaited};
  inode.name.copy(head->node.name.data(), limits::kNameBytesMax);
  order_journal_stores();
  batch.in_journal = {handover_.batches.add(page).value(), {page}, sizeof(Head)};
}

void WriteJournal::append(JournalPlace& place, ByteView bytes) {
  while (!bytes.empty()) {
    const size_t offset = place.length % kJournalPageBytes;
    if (offset == 0) place.pages.push_back(pages_[place.pages.back()].next = take_page());
    const size_t size = std::min(bytes.size(), kJournalPageBytes - offset);
    std::memcpy(pages_[place.pages.back()].bytes.data() + offset, bytes.data(), size);
    place.length += size;
    bytes = bytes.subspan(size);
  }
}

void WriteJournal::add(const Inode& inode, WriteBatch& batch, Entry entry, ByteView bytes) {
  if (pages_.empty()) return;
  JournalPlace& place = batch.in_journal;
  if (place.pages.empty()) begin(inode, batch);
  entry.size = static_cast<uint32_t>(bytes.size());
  entry.time = batch.changed.value_or(WallTime());
  append(place, memory_of_record(entry));
  append(place, bytes);
  order_journal_stores();
  head_at(place.pages.front()).length = place.length;
}

void WriteJournal::add_write(const Inode& inode, WriteBatch& batch, const std::set<uint32_t>& users,
                             uint64_t offset, ByteView bytes) {
  for (const uint32_t user : users) add(inode, batch, {.value = user}, {});
  add(inode, batch, {.kind = batch.appends ? Entry::kAppend : Entry::kWrite, .value = offset},
      bytes);
}

void WriteJournal::add_attributes(const Inode& inode, WriteBatch& batch, uint32_t user) {
  const metadata::AttributeChange& change = batch.attributes;
  const JournaledAttributes kept{journaled_name(change.owner), journaled_name(change.group),
                                 change.mode, change.modified, change.accessed};
  add(inode, batch, {.value = user}, {});
  add(inode, batch, {.kind = Entry::kAttributes}, memory_of_record(kept));
}

bool WriteJournal::begin_commit(const Inode& inode, WriteBatch& batch) {
  if (pages_.empty()) return true;
  if (batch.in_journal.pages.empty()) {
    if (free_pages() == 0 || handover_.batches.is_full()) return false;
    begin(inode, batch);
  }
  Head& head = head_at(committing_[inode.file.file] = batch.in_journal.pages.front());
  head.is_sent = false;
  head.changes_before = inode.status->changes;
  head.contents_before = inode.status->contents;
  head.length_before = inode.status->length;
  return true;
}

// A record is not overwritten, since a kill could leave the numbers of another client's session.
void WriteJournal::note_request(const nodes::SentRequest& request) {
  if (pages_.empty()) return;
  const auto slot = handover_.requests.add(request);
  if (!slot) return;
  const auto [last, is_first] = last_requests_.try_emplace(request.group, *slot);
  if (!is_first) handover_.requests.remove(std::exchange(last->second, *slot));
}

void WriteJournal::remove_inherited_request(uint32_t slot) {
  inherited_requests_.erase(slot);
  handover_.requests.remove(slot);
}

void WriteJournal::note_commit(InodeId file, const std::optional<nodes::SentRequest>& request) {
  const auto found = committing_.find(file);
  if (found == committing_.end()) return;
  Head& head = head_at(found->second);
  head.is_sent = false;
  if (!request) return;
  order_journal_stores();
  head.request = *request;
  order_journal_stores();
  head.is_sent = true;
}

void WriteJournal::forget_sent(InheritedFile& file) {
  head_at(file.batches.front()->in_journal.pages.front()).is_sent = false;
  file.sent.reset();
}

void WriteJournal::update_flags(const WriteBatch& batch) {
  if (batch.in_journal.pages.empty()) return;
  Head& head = head_at(batch.in_journal.pages.front());
  head.closes = batch.closes && !batch.is_awaited;
  head.is_fenced = batch.is_fenced;
}

void WriteJournal::remove(WriteBatch& batch) {
  const JournalPlace place = std::exchange(batch.in_journal, {});
  if (place.pages.empty()) return;
  const auto sent = committing_.find(head_at(place.pages.front()).node.file.file);
  if (sent != committing_.end() && sent->second == place.pages.front()) committing_.erase(sent);
  handover_.batches.remove(place.slot);
  order_journal_stores();
  free_.insert(free_.end(), place.pages.rbegin(), place.pages.rend());
}

}  // namespace dogfs::mount
