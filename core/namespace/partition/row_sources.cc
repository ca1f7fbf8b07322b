#include "core/namespace/partition/row_sources.h"

#include <algorithm>

#include "core/namespace/partition/row_locks.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

std::optional<std::string_view> row_from_read_set(const RowSources::Participant& participant,
                                                  std::string_view key) {
  const auto found = participant.rows.find(key);
  return found == participant.rows.end() ? std::nullopt : std::optional(found->second);
}

void add_use(Use& sum, const Use& part) {
  for (const auto member : kUseMembers) sum.*member += part.*member;
}

}  // namespace

RowSources::RowSources(const Tables& own, const std::vector<ReadSet>& read_sets, ReadPoint moment)
    : own_(own), moment_(moment) {
  std::map<GroupId, LockSet> claims;  // each metadata group's locks, sorted once after the loop
  const auto append = [](auto& all, const auto& more) {
    all.insert(all.end(), more.begin(), more.end());
  };
  for (const ReadSet& told : read_sets) {
    Participant& participant = participants_[told.slots.group()];
    participant.slots = told.slots;
    participant.since = told.since;
    LockSet& claim = claims[told.slots.group()];
    append(claim.shared.intervals, told.claim.shared.intervals);
    append(claim.exclusive.intervals, told.claim.exclusive.intervals);
    append(claim.sums, told.claim.sums);
    for (const auto& [key, value] : told.rows) participant.rows.emplace(key, value);
    for (size_t i = 0; i < std::min(told.sums.size(), told.claim.sums.size()); ++i)
      participant.sums[told.claim.sums[i]] = told.sum(i);
    for (const ReadSet::Facts& facts : told.facts) participant.facts[facts.file] = facts;
    clock_ = std::max(clock_, told.clock);
    order_ = std::max(order_, told.order);
  }
  for (const auto& [group, claim] : claims) participants_.at(group).claim.add(claim);
}

const RowSources::Participant* RowSources::participant_of(Slot slot) const {
  const auto behind = participants_.upper_bound(GroupId(slot.value));
  if (behind == participants_.begin()) return nullptr;
  const Participant& candidate = std::prev(behind)->second;
  return candidate.slots.contains(slot) ? &candidate : nullptr;
}

bool RowSources::same_group(Slot one, Slot other) const {
  const SlotRange own = own_.local().slots();
  if (one == other || (own.contains(one) && own.contains(other))) return true;
  if (own.contains(one) || own.contains(other)) return false;
  const Participant* known = participant_of(one);
  if (known == nullptr) throw_conflict({.wants = {{.slots = SlotRange::of(one)}}});
  return known->slots.contains(other);
}

std::vector<const RowSources::Participant*> RowSources::participants_overlapping(
    SlotRange slots, std::vector<SlotRange>& unknown) const {
  const SlotRange own = own_.local().slots();
  std::vector<const Participant*> out;
  for (uint32_t next = slots.first; next <= slots.last;) {
    const Slot slot(static_cast<uint16_t>(next));
    if (own.contains(slot)) {
      next = uint32_t{own.last} + 1;
    } else if (const Participant* participant = participant_of(slot)) {
      out.push_back(participant);
      next = uint32_t{participant->slots.last} + 1;
    } else {
      next = uint32_t{slots.last} + 1;
      if (own.first > slot.value) next = std::min<uint32_t>(next, own.first);
      const auto behind = participants_.upper_bound(GroupId(slot.value));
      if (behind != participants_.end()) next = std::min(next, behind->first.value);
      unknown.push_back({slot.value, static_cast<uint16_t>(next - 1)});
    }
  }
  return out;
}

std::optional<RowSources::Found> RowSources::find(const std::string& key, const std::string& mark,
                                                  Slot owner, bool everywhere) const {
  const auto held = own_.unguarded().tree().find(key);
  if (held || everywhere || own_.local().slots().contains(owner)) {
    require_steady(own_, moment_, key);
    return Found{held, mark.empty() ? std::nullopt : own_.unguarded().tree().find(mark)};
  }
  const Participant* owning = participant_of(owner);
  const auto told_by = [&](const Participant& participant) {
    participant.used.push_back(KeyInterval::of(key));
    return Found{row_from_read_set(participant, key), row_from_read_set(participant, mark)};
  };
  if (owning != nullptr && owning->claim.shared.around(key) != nullptr) return told_by(*owning);
  for (const auto& [group, participant] : participants_)
    if (participant.rows.contains(key)) return told_by(participant);
  return std::nullopt;
}

std::optional<std::string> RowSources::first_key(const KeyInterval& keys, SlotRange slots) const {
  std::string_view least = keys.end;
  std::vector<SlotRange> unknown;
  const auto participants = participants_overlapping(slots, unknown);
  const Cursor held = own_.unguarded().tree().seek(keys.begin);
  const bool own_part = own_.local().slots().meets(slots);
  if (own_part && held.valid()) least = std::min(least, held.key());
  for (const Participant* participant : participants)
    if (const auto row = participant->rows.lower_bound(keys.begin); row != participant->rows.end())
      least = std::min(least, row->first);

  // Each metadata group must confirm that it has no key before the smallest key found.
  std::vector<WantedLock> wants;
  wants.reserve(unknown.size());
  for (const SlotRange& range : unknown) wants.push_back({range, WantedLock::Kind::kScan, keys});
  for (const Participant* participant : participants) {
    const KeyInterval* locked = participant->claim.shared.around(keys.begin);
    const std::string& known_below = locked != nullptr ? locked->end : keys.begin;
    if (known_below < least)
      wants.push_back({participant->slots, WantedLock::Kind::kScan, {known_below, keys.end}});
  }
  if (!wants.empty()) throw_conflict({.wants = std::move(wants)});
  for (const Participant* participant : participants) {
    participant->used.push_back({keys.begin, std::string(least)});
    if (least < keys.end && participant->rows.contains(least))
      participant->used.push_back(KeyInterval::of(least));
  }
  if (least == keys.end) {
    if (own_part) require_steady(own_, moment_, keys.begin, keys.end);
    return std::nullopt;
  }
  if (own_part) require_steady(own_, moment_, keys.begin, least);
  return std::string(least);
}

Use RowSources::sum(InodeId directory, SlotRange scope) const {
  Use out;
  std::vector<SlotRange> unknown;
  for (const Participant* participant : participants_overlapping(scope, unknown)) {
    const auto part = participant->sums.find(directory);
    participant->used_sums.insert(directory);
    if (part == participant->sums.end())
      unknown.push_back(participant->slots);
    else
      add_use(out, part->second);
  }
  std::vector<WantedLock> wants;
  wants.reserve(unknown.size());
  for (const SlotRange& range : unknown)
    wants.push_back({range, WantedLock::Kind::kSum, {}, directory});
  if (!wants.empty()) throw_conflict({.wants = std::move(wants)});
  if (!own_.local().slots().meets(scope)) return out;
  require_steady_sum(own_, moment_, directory);
  add_use(out, own_.unguarded().usage().below(directory));
  return out;
}

ReadSet::Facts RowSources::facts(FileHandle file) const {
  const Slot owner = slot_of(file.file);
  const std::string key = key::file(file);
  if (own_.local().slots().contains(owner)) {
    require_steady(own_, moment_, key);
    return facts_of(own_, file);
  }
  const Participant* participant = participant_of(owner);
  if (participant == nullptr || participant->claim.shared.around(key) == nullptr)
    throw_conflict(
        {.wants = {{SlotRange::of(owner), WantedLock::Kind::kRows, KeyInterval::of(key)}}});
  participant->used.push_back(KeyInterval::of(key));
  const auto told = participant->facts.find(file);
  return told == participant->facts.end() ? ReadSet::Facts{file, 0, {}} : told->second;
}

std::vector<ReadSet> RowSources::used() const {
  std::vector<ReadSet> all;
  for (const auto& [group, participant] : participants_) {
    ReadSet& out = all.emplace_back();
    out.slots = participant.slots;
    out.since = participant.since;
    out.clock = clock_;
    out.order = order_;
    out.claim.exclusive = participant.claim.exclusive;
    out.claim.shared.add(participant.used);
    const auto is_used = [&](const std::string& key) {
      return out.claim.shared.around(key) != nullptr;
    };
    for (const auto& [key, value] : participant.rows) {
      const bool is_mark = key::tag_of(key) == Tag::kShared;
      if (is_used(is_mark ? keys_to_lock(std::string(key), {}).front().begin : std::string(key)))
        out.rows.push_back({std::string(key), std::string(value)});
    }
    std::vector<Use> sums;
    for (const auto& [directory, sum] : participant.sums) {
      if (!participant.used_sums.contains(directory)) continue;
      out.claim.sums.push_back(directory);
      sums.push_back(sum);
    }
    out.set_sums(own_, sums);
    for (const auto& [file, facts] : participant.facts)
      if (is_used(key::file(file))) out.facts.push_back(facts);
  }
  return all;
}

}  // namespace dogfs::metadata
