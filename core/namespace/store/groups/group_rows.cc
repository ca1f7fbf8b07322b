#include "core/namespace/store/groups/group_rows.h"

#include <algorithm>

#include "core/base/coding.h"
#include "core/namespace/store/groups/packing.h"

namespace dogfs::metadata {
namespace {

Encoder group_key(uint64_t id, Tag tag) {
  Encoder out;
  out.key(InodeId(id)).u8(static_cast<uint8_t>(tag));
  return out;
}

uint64_t id_of_group(GroupId group) {
  return compose_id<InodeId>(Slot(static_cast<uint16_t>(group.value)), Incarnation(0), 0).value;
}

std::string transaction_key(GroupId group, Tag tag, const TransactionId& id) {
  Encoder out = group_key(id_of_group(group), tag);
  out.key(id.coordinator).key(id.term).key(LogIndex(id.number));
  return std::move(out).take();
}

template <class Row>
Result<> check_packed(std::string_view value) {
  TRY_VOID(unpack<Row>(value));
  return {};
}

}  // namespace

void KeySet::add(std::vector<KeyInterval> more) {
  std::ranges::move(intervals, std::back_inserter(more));
  std::ranges::sort(more);
  intervals.clear();
  for (KeyInterval& next : more) {
    if (intervals.empty() || intervals.back().end < next.begin)
      intervals.push_back(std::move(next));
    else if (intervals.back().end < next.end)
      intervals.back().end = std::move(next.end);
  }
}

bool KeySet::meets(std::string_view begin, std::string_view end) const {
  const auto first = std::ranges::partition_point(
      intervals, [&](const KeyInterval& interval) { return interval.end <= begin; });
  return first != intervals.end() && first->begin < end;
}

bool KeySet::meets(const KeySet& other) const {
  if (other.intervals.size() > intervals.size()) return other.meets(*this);
  return std::ranges::any_of(other.intervals, [this](const KeyInterval& interval) {
    return meets(interval.begin, interval.end);
  });
}

const KeyInterval* KeySet::around(std::string_view key) const {
  const auto first = std::ranges::partition_point(
      intervals, [&](const KeyInterval& interval) { return interval.end <= key; });
  return first != intervals.end() && first->begin <= key ? &*first : nullptr;
}

void LockSet::add(const LockSet& more) {
  shared.add(more.shared.intervals);
  exclusive.add(more.exclusive.intervals);
  sums.insert(sums.end(), more.sums.begin(), more.sums.end());
  std::ranges::sort(sums);
  sums.erase(std::ranges::unique(sums).begin(), sums.end());
}

// A writer without intent locks, as before kLocalGroupsVersion, may change any usage total.
bool LockSet::may_change_sum(InodeId directory) const {
  const auto intends = [this](InodeId id) {
    const std::string key = key::intent(id);
    const KeyInterval* locked = shared.around(key);
    return locked != nullptr && locked->begin == key;
  };
  return intends(InodeId()) ? intends(directory) : !exclusive.empty();
}

bool LockSet::conflicts_with(const LockSet& other) const {
  const auto disturbs = [](const LockSet& writer, const LockSet& reader) {
    return writer.exclusive.meets(reader.shared) ||
           std::ranges::any_of(reader.sums, [&](InodeId id) { return writer.may_change_sum(id); });
  };
  return disturbs(*this, other) || disturbs(other, *this) || exclusive.meets(other.exclusive);
}

namespace key {

std::string group(GroupId group) { return group_key(id_of_group(group), Tag::kGroup).take(); }

std::string tunables() { return settings() + '\1'; }

std::string shared(InodeId directory) { return group_key(directory.value, Tag::kShared).take(); }

std::string shared(FileHandle file) {
  return std::move(group_key(file.home.value, Tag::kShared).key(file.file)).take();
}

std::string lock(GroupId group, const TransactionId& transaction) {
  return transaction_key(group, Tag::kLock, transaction);
}

std::string decision(const TransactionId& transaction) {
  return transaction_key(transaction.coordinator, Tag::kDecision, transaction);
}

std::string credit(GroupId group, InodeId directory) {
  return std::move(group_key(id_of_group(group), Tag::kCredit).key(directory)).take();
}
std::string intent(InodeId directory) { return std::move(Encoder().key(directory).u8('U')).take(); }

TransactionId transaction_of(std::string_view tail) {
  Decoder in(tail);
  return {
      .coordinator = in.key<GroupId>(), .term = in.key<Term>(), .number = in.key<LogIndex>().value};
}

KeyInterval all_of(uint64_t id, Tag tag, std::string_view prefix) {
  KeyInterval out;
  out.begin = out.end = std::move(group_key(id, tag).raw(prefix)).take();
  ++out.end.back();
  return out;
}

}  // namespace key

Result<> check_group_row(const key::Parsed& key, std::string_view value) {
  if (key.tag == Tag::kGroup) return check_packed<GroupRow>(value);
  if (key.tag == Tag::kCredit) return check_packed<QuotaCredit>(value);
  if (key.tag == Tag::kLock) return check_packed<LockRow>(value);
  if (key.tag == Tag::kDecision) return check_packed<DecisionRow>(value);
  return key.tail.empty() ? check_packed<SharedDirectory>(value) : check_packed<SharedFile>(value);
}

}  // namespace dogfs::metadata
